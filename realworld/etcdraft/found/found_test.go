package main

import (
	"flag"
	"os"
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
		broken, err := b.In.build(t.Context(), dir)
		require.NoError(t, err)
		out, err := broken.command(t.Context(), "run", "--plan", b.plan())
		require.NoError(t, err)
		require.Contains(t, string(out.text), "invalid "+b.Property, b.plan())
		if b.Fixed == (version{}) {
			continue
		}
		fixed, err := b.Fixed.build(t.Context(), dir)
		require.NoError(t, err)
		out, err = fixed.command(t.Context(), "run", "--plan", b.plan())
		require.NoError(t, err)
		require.NotContains(t, string(out.text), b.Property, b.plan())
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
