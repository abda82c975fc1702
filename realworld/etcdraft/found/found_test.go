package main

import (
	"flag"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

var all = flag.Bool("all", false, "replay the plan of every bug, not only the first")

// An old version still builds from the module proxy, and a saved plan still reproduces its bug there, but not with the fix.
func TestPlansReproduceTheirBugs(t *testing.T) {
	t.Chdir("..")
	dir := t.TempDir()
	for i := range bugs {
		if i > 0 && !*all {
			break
		}
		b := &bugs[i]
		t.Run(b.Name, func(t *testing.T) {
			broken, err := b.In.build(t.Context(), dir)
			require.NoError(t, err)
			out, err := broken.command(t.Context(), "run", "--plan", b.plan())
			require.NoError(t, err)
			require.Contains(t, string(out.text), "invalid "+b.Property, b.plan())
			if b.Fixed == (version{}) {
				return
			}
			fixed, err := b.Fixed.build(t.Context(), dir)
			require.NoError(t, err)
			out, err = fixed.command(t.Context(), "run", "--plan", b.plan())
			require.NoError(t, err)
			require.NotContains(t, string(out.text), b.Property, b.plan())
		})
	}
}

// Two bugs violate the same property in one version. Each saved plan shows its own bug, and not the other.
func TestSimilarBugsAreDistinguished(t *testing.T) {
	t.Chdir("..")
	p, err := v311.build(t.Context(), t.TempDir())
	require.NoError(t, err)
	similar := slices.DeleteFunc(slices.Clone(bugs), func(b bug) bool { return b.Terms == 0 })
	require.Len(t, similar, 2)
	for _, b := range similar {
		for _, other := range similar {
			shown, err := b.isShownBy(t.Context(), p, other.plan())
			require.NoError(t, err)
			require.Equal(t, b.Name == other.Name, shown, "%s by the plan of %s", b.Name, other.Name)
		}
	}
}

func TestThePageShowsTheResults(t *testing.T) {
	t.Chdir("..")
	r, err := readResults()
	require.NoError(t, err)
	page, err := os.ReadFile(pageFile)
	require.NoError(t, err)
	require.Equal(t, r.page(), string(page), "go run ./found -only ^$ writes it anew")
}
