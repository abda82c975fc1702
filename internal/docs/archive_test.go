package docs

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var archive = flag.String("archive", "", "follow the README and the tutorials in this release archive")

// buildLine is skipped by readers who have the command installed.
const buildLine = "$ go build -o /tmp/bin/ ./cmd/seedbed && PATH=/tmp/bin:$PATH\n"

// TestReleaseArchive follows the README and each tutorial with nothing but an unpacked archive: its pages, files and binaries.
func TestReleaseArchive(t *testing.T) {
	if *archive == "" {
		t.Skip("needs -archive FILE; see make archive")
	}
	dir := t.TempDir()
	runIn(t, ".", "tar", "-xzf", *archive, "-C", dir)
	t.Chdir(filepath.Join(dir, "seedbed", "internal", "docs")) // root is now that of the archive
	bin := filepath.Join(dir, "seedbed", "bin")
	require.FileExists(t, filepath.Join(bin, "seedbed"))
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))

	t.Run("links", TestReferences)
	for _, name := range documents {
		if name != "README.md" && !strings.HasPrefix(name, "docs/tutorials/") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			doc, mine := strings.ReplaceAll(read(t, name), buildLine, ""), filepath.Join(dir, "mine")
			skipWithoutRedis(t, doc)
			require.NotContains(t, doc, "-o /tmp/bin", "the page would not use the archive's binary")
			require.NoError(t, os.RemoveAll(mine))
			createModuleAsWritten(t, mine, doc)
			fetch(t, doc)
			out := session(t, doc, mine, t.TempDir())
			holdToFailures(t, out)
			if out != doc && !ofAnotherRelease(doc) {
				t.Fatal(difference(doc, out))
			}
		})
	}
}

// createModuleAsWritten creates the reader's module with the page's own commands, if it has any, and saves the listings in it.
func createModuleAsWritten(t *testing.T, mine, doc string) {
	created := false
	for _, b := range blocks(doc) {
		switch {
		case b.kind == "sh" && strings.HasPrefix(b.text, "mkdir ../mine"):
			runIn(t, root, "sh", "-ec", b.text)
			created = true
		case (b.kind == "go" || b.kind == "yaml") && b.name != "" && !strings.Contains(b.name, "/"):
			require.NoError(t, os.WriteFile(filepath.Join(mine, b.name), []byte(b.text), 0o666))
		}
	}
	if created {
		runIn(t, mine, "go", "mod", "tidy")
	}
}

func runIn(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), name, args...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	require.NoError(t, err, "%s\n%s", c, out)
}
