package guest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const conformance = "github.com/seedbed-sim/seedbed/guest/testdata/conformance"

// TestConformance runs one suite as a guest and, on Linux, natively. Both must pass every test.
func TestConformance(t *testing.T) {
	testtier.Long(t)
	built, err := build.Build(t.Context(), build.Options{Package: conformance, Tests: true, Stderr: os.Stderr})
	require.NoError(t, err)
	program, err := guest.Open(built.File, world.Cache())
	require.NoError(t, err)
	defer program.Close()
	dir, err := filepath.Abs("testdata/conformance")
	require.NoError(t, err)
	files, err := suite.Files(conformance, dir, "")
	require.NoError(t, err)
	s := &suite.Suite{Program: program, Name: "conformance.test", Folder: suite.Home(conformance), Files: files, Timeout: time.Hour}

	outcomes := map[string]string{}
	for seed := range uint64(3) {
		run := s.Run(seed)
		for _, test := range run.Tests {
			outcomes[test.Name] = test.Outcome
			assert.Equal(t, "PASS", test.Outcome, "%s with seed %d:\n%s", test.Name, seed, strings.Join(test.Lines, "\n"))
		}
		assert.Zero(t, run.End, "seed %d", seed)
	}
	require.NotEmpty(t, outcomes)

	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("the guest passes; only linux/amd64 can confirm the suite")
	}
	out, err := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-v", conformance).CombinedOutput()
	require.NoError(t, err, "%s", out)
	native := map[string]string{}
	for _, match := range regexp.MustCompile(`(?m)^\s*--- (\w+): (\S+)`).FindAllStringSubmatch(string(out), -1) {
		native[match[2]] = match[1]
	}
	for name, outcome := range native {
		if outcome == "SKIP" { // the host lacks something, such as IPv6 or a feature of its file system
			t.Logf("%s is not confirmed on this host", name)
			native[name] = outcomes[name]
		}
	}
	assert.Equal(t, native, outcomes)
}
