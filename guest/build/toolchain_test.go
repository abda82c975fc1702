package build

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestUntestedReleaseGetsAWarning(t *testing.T) {
	for release, warns := range map[string]bool{
		"go1.26.8": false, recommendedToolchain: false, "go1.26.8 X:nogreenteagc": false, "go1.27.0-X:jsonv2": false,
		"go1.28.0": true, "go1.28rc1": true, "devel go1.29-0a1b2c": true,
	} {
		var stderr strings.Builder
		tools := toolchain{release: release, stderr: &stderr}
		tools.warnOfUntestedRelease()
		assert.Equal(t, warns, strings.Contains(stderr.String(), "not with "+release), release)
		assert.Equal(t, stderr.String(), tools.warnings, "a cached build repeats the warning")
	}
}
