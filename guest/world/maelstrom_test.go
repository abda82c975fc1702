package world

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
)

func TestCountedMaelstromNodesBeginWithN0(t *testing.T) {
	for spec, want := range map[string][]string{
		"nodes: 2\nmaelstrom: echo":                {"n0", "n1"},
		"maelstrom: echo\nnodes: 2":                {"n0", "n1"},
		"nodes: {n1: {}, n2: {}}\nmaelstrom: echo": {"n1", "n2"},
		"nodes: 2": {"n1", "n2"},
	} {
		file := filepath.Join(t.TempDir(), "seedbed.yaml")
		require.NoError(t, os.WriteFile(file, []byte("program: .\n"+spec), 0o644))
		w, err := Read(file)
		require.NoError(t, err)
		assert.Equal(t, want, names(mustResolve(w).cluster.Nodes, func(n *cluster.Node) string { return n.Name }), spec)
	}
}
