//go:build linux && amd64

package native

import (
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// allowedHostSkips are the conformance tests that a host may be unable to confirm. A node may skip none.
var allowedHostSkips = []string{
	"TestFlagsThatExt4Refuses", "TestUnnamedFileGetsAName", "TestExtendedAttributesAreStored", // without ext4
	"TestTCPMappedAddresses",                                                     // without IPv6
	"TestChangesOfIDs", "TestPermissionsOfFiles", "TestPermissionsOfDirectories", // without root
	"TestAnotherUserIsKeptOut", "TestCapabilitiesCanOutliveRoot", // likewise
}

// needCountedInstructions selects the tests that native programs fail by design: computing between two calls takes no time.
const needCountedInstructions = "TestComputingUsesCPUTime|TestBusyGoroutinesSeeATimer/large_frame"

func TestConformance(t *testing.T) {
	testtier.Long(t)
	for _, name := range []string{"conformance", "conformance/native"} {
		t.Run(name, func(t *testing.T) {
			s := buildGoSuite(t, "../../testdata/"+name)
			args := []string{"-test.v", "-test.skip=" + needCountedInstructions}
			output := s.runOnHost(t, args...)
			require.Regexp(t, `(?m)^PASS$`, output, "the host fails")
			skipped := listTests(output, "SKIP")
			assert.Subset(t, allowedHostSkips, skipped)
			all := slices.Concat(listTests(output, "PASS"), skipped)
			require.NotEmpty(t, all)
			for seed := range uint64(3) {
				node := s.simulate(args...)
				node.seed = seed
				assert.ElementsMatch(t, all, listTests(node.succeed(t), "PASS"))
				assert.Empty(t, node.unsupported)
			}
		})
	}
}

func listTests(output, outcome string) (names []string) {
	for _, match := range regexp.MustCompile(`--- `+outcome+`: (\S+)`).FindAllStringSubmatch(output, -1) {
		names = append(names, match[1])
	}
	return names
}
