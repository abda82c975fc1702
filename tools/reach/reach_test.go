package main

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestThePageShowsTheResults(t *testing.T) {
	t.Chdir("../..")
	r, err := readResults()
	require.NoError(t, err)
	page, err := os.ReadFile(pageFile)
	require.NoError(t, err)
	require.Equal(t, r.page(), string(page), "go run ./tools/reach -only '^$' writes it anew")
	for name := range r {
		assert.DirExists(t, "tools/reach/_programs/"+name)
	}
}

// TestMain is also what the command starts for each program.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "-one" {
		os.Exit(m.Run())
	}
	if os.Args[2] == "redcon" {
		fmt.Fprintln(os.Stderr, "no module proxy")
		os.Exit(1)
	}
	fmt.Println(`{"version": "v2.0.0", "bytes": 5000000, "cpu_s": 1.2}`)
	switch os.Args[2] {
	case "bbolt":
		fmt.Println(`{"version": "v2.0.0", "bytes": 5000000, "cpu_s": 3.4, "works": "it keeps a value"}`)
	case "goleveldb":
		os.Exit(2)
	case "tidwall-wal":
		time.Sleep(time.Minute)
	}
}

// One program that fails, takes too long or cannot be had stops none of the others, and what was not tried stays.
func TestProgramsAreTriedApart(t *testing.T) {
	testtier.Long(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("docs/reference", 0o755))
	require.NoError(t, os.MkdirAll("tools/reach", 0o755))
	require.NoError(t, results{"redcon": {Version: "v1.0.0", Lacks: "os_x"}, "hashicorp-raft": {Version: "v1.0.0", Works: "it leads"}}.write())
	assert.ErrorContains(t, run(t.Context(), "^(redcon|goleveldb|tidwall-wal|bbolt)$", 2*time.Second), "redcon: exit status 1")
	page, err := os.ReadFile(pageFile)
	require.NoError(t, err)
	assert.Equal(t, head+`| `+"`go.etcd.io/bbolt`"+` | v2.0.0 | works: it keeps a value | 5 | 3 |
| `+"`github.com/syndtr/goleveldb`"+` | v2.0.0 | **does not work**: ends the simulation: exit status 2 | 5 | 1 |
| `+"`github.com/tidwall/wal`"+` | v2.0.0 | **does not work**: is not compiled for the processor within 2s | 5 | 1 |
| `+"`github.com/hashicorp/raft`"+` | v1.0.0 | works: it leads | - | - |
| `+"`github.com/tidwall/redcon`"+` | v1.0.0 | **does not work**: os\_x | - | - |
`, string(page))
}
