package compose

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"

	"github.com/seedbed-sim/seedbed/guest/world"
)

var rewrite = flag.Bool("rewrite", false, "write the expected translations anew")

func writeFile(t *testing.T, name, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o777))
	require.NoError(t, os.WriteFile(name, []byte(text), 0o666))
}

// translateArchive returns the notes and the spec, which must be valid.
func translateArchive(t *testing.T, archive *txtar.Archive, newline string) string {
	dir := t.TempDir()
	for _, f := range archive.Files {
		writeFile(t, filepath.Join(dir, f.Name), strings.ReplaceAll(string(f.Data), "\n", newline))
	}
	spec, err := Read(dir, FindFiles(dir))
	require.NoError(t, err)
	file := filepath.Join(dir, "seedbed.yaml")
	writeFile(t, file, spec.Format())
	_, err = world.Read(file)
	assert.NoError(t, err)
	return strings.Join(spec.Notes, "\n") + "\n" + spec.Format()
}

func TestTranslations(t *testing.T) {
	for _, name := range []string{"outbox", "backing", "development"} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join("testdata", name+".txtar")
			archive, err := txtar.ParseFile(file)
			require.NoError(t, err)
			want := &archive.Files[len(archive.Files)-1]
			got := translateArchive(t, archive, "\n")
			if *rewrite {
				want.Data = []byte(got)
				writeFile(t, file, string(txtar.Format(archive)))
			}
			assert.Equal(t, string(want.Data), got)
			assert.Equal(t, got, translateArchive(t, archive, "\r\n"))
		})
	}
}

func TestABrokenFileGetsOneErrorWithItsLine(t *testing.T) {
	t.Chdir(t.TempDir())
	const head = "services:\n  db:\n    image: postgres\n"
	for text, want := range map[string]string{
		"":                                      ": a compose file is a mapping",
		head + "    ports: a: b":                ":4: invalid YAML",
		head + "   user: a\n  app: {}":          ":4: invalid YAML",
		head + "    image: redis":               ":4: .*already defined",
		head + "    enviroment: {}":             ":4: services.db.enviroment is an unknown field",
		head + "    ports: 5432":                ":4: services.db.ports must be",
		head + "    ports: ['1:x']":             ":4: .*Port",
		head + "    depends_on: [cache]":        `:4: .*undefined service "cache"`,
		head + "    volumes: ['data:/data']":    ":4: .*undefined volume data",
		head + "    user: ${SHOP_USER:?set it}": ":4: .*SHOP_USER.*set it",
		head + "  app: {}":                      ":4: .*neither an image nor a build",
		head + "    profiles: [b, a]":           ": .*COMPOSE_PROFILES to some of a,b",
	} {
		writeFile(t, "compose.yaml", text)
		_, err := Read(".", FindFiles("."))
		assert.Regexp(t, "^compose.yaml"+want+".*$", err, text)
	}
	writeFile(t, "compose.yaml", head)
	writeFile(t, "compose.override.yml", "services:\n  db:\n    port: 1")
	_, err := Read(".", FindFiles("."))
	assert.ErrorContains(t, err, "compose.override.yml:3: ")
}

func TestRedisConfigKeepsItsQuoting(t *testing.T) {
	got := translateArchive(t, txtar.Parse([]byte(`-- compose.yaml --
services:
  app: {image: app}
  cache: {image: redis, command: redis-server /r.conf, volumes: ["./r.conf:/r.conf"]}
-- r.conf --
# it's a comment
requirepass a$b;c
proc-title-template "{title} {port}"
rename-command FLUSHALL ""
rename-command KEYS ''
client-output-buffer-limit normal 0 0 0
client-output-buffer-limit pubsub 1 1 1
`)), "\n")
	for _, want := range []string{"password: a$b;c", `'"{title} {port}"'`, `FLUSHALL ""`, `KEYS "" is left out`, "normal 0 0 0 pubsub 1 1 1"} {
		assert.Contains(t, got, want)
	}
}

func TestAnEmptyVolumeIsNotTheCurrentDirectory(t *testing.T) {
	s := newStage("")
	s.files["/data"] = ""
	assert.Empty(t, s.findOnHost("/data"))
}

func TestAMountReplacesAFileCopiedToTheRoot(t *testing.T) {
	for range 20 { // maps have no order
		c := &container{stage: newStage(""), program: &invocation{goBuild: goBuild{dir: "/"}}, commands: []command{nil}}
		c.files = map[string]string{"/": "testdata", "/outbox.txtar": "/mounted"}
		g := &Group{Files: map[string]string{}}
		(&translator{Spec: &Spec{dir: "/"}}).setProgram(g, c)
		require.Equal(t, "./mounted", g.Files["/outbox.txtar"])
	}
}
