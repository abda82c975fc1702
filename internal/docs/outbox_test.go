package docs

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// TestOutboxTutorial follows the page in a copy of the example. Its output depends on the host's PostgreSQL, so the page has no
// console blocks, and only the rows that explain the bug are compared.
func TestOutboxTutorial(t *testing.T) {
	testtier.Nightly(t)
	installed, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if runtime.GOARCH != "amd64" || len(installed) == 0 {
		t.Skip("it needs native programs and Debian's postgresql")
	}
	doc := read(t, "docs/tutorials/outbox.md")
	bin, dir := t.TempDir(), t.TempDir()
	runIn(t, root, "go", "build", "-o", bin, "./cmd/seedbed")
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, "realworld/outbox"))))
	runIn(t, dir, "go", "mod", "download")

	script := ""
	for _, b := range blocks(doc) {
		switch b.kind {
		case "sh":
			script += b.text
		case "yaml":
			script += "cat >> seedbed.yaml <<'END'\n" + b.text + "END\n"
		}
	}
	printed, _ := command(dir, "sh", "-c", script).CombinedOutput() // the commands report a violation
	const story = `(?s)every record takes effect.*txn \d+: insert into outbox.*txn \d+: select \* from outbox where id > \d+.*later\s+write`
	require.Regexp(t, story, doc)
	require.Regexp(t, story, string(printed))
}
