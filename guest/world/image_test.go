package world

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// imageFile is a directory if its name ends in a slash.
type imageFile struct {
	name, content string
	mode          int64
	owner         int
}

func (d *specDirectory) packFiles(files ...imageFile) string {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range files {
		require.NoError(d, w.WriteHeader(&tar.Header{Name: f.name, Mode: f.mode, Uid: f.owner, Gid: f.owner, Size: int64(len(f.content))}))
		_, err := w.Write([]byte(f.content))
		require.NoError(d, err)
	}
	require.NoError(d, w.Close())
	return b.String()
}

// saveImage writes an archive as "docker save" does, and returns the image's ID.
func (d *specDirectory) saveImage(name string, config v1.Config, files ...imageFile) string {
	layer := d.packFiles(files...)
	digest, _, err := v1.SHA256(strings.NewReader(layer))
	require.NoError(d, err)
	text, err := json.Marshal(v1.ConfigFile{OS: "linux", Architecture: "amd64", Config: config, RootFS: v1.RootFS{DiffIDs: []v1.Hash{digest}}})
	require.NoError(d, err)
	d.write(name, d.packFiles(imageFile{name: "layer.tar", content: layer}, imageFile{name: "config.json", content: string(text)},
		imageFile{name: "manifest.json", content: `[{"Config": "config.json", "Layers": ["layer.tar"]}]`}))
	return fmt.Sprintf("sha256:%x", sha256.Sum256(text))
}

func (d *specDirectory) saveChoresImage(name string, config v1.Config) string {
	return d.saveImage(name, config,
		imageFile{"opt/chores", string(choresExecutable), 0o755, 0},
		imageFile{"etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:70:70::/home/app:/bin/sh\n", 0o644, 0},
		imageFile{"srv/own", "of " + name, 0o600, 70},
		imageFile{"srv/secret", "of root", 0o600, 0},
		imageFile{"data/", "", 0o700, 70})
}

var choresConfig = v1.Config{
	Entrypoint: []string{"chores", "identify={name}"}, Cmd: []string{"cat=./own", "idle"},
	Env: []string{"PATH=/opt", "HOME=/{name}"}, User: "app", WorkingDir: "/srv", StopSignal: "SIGINT",
}

func TestImagesHaveDockersDefaults(t *testing.T) {
	d := newChoresDirectory(t)
	id := d.saveChoresImage("app.tar", choresConfig)
	d.saveChoresImage("bare.tar", v1.Config{})
	d.write("own", "of the host")
	d.write("extra", "of the host")
	assert.ElementsMatch(t, []string{
		"unset 70 /srv /{name} a1 {name}", "./own: of app.tar",
		"unset 70 /srv /b1 b1 {name}", "./own: of app.tar", "./extra: of the host",
		"unset 0 /data /{name} c1 command", "[s] *** the sidecar starts", "[s] unset 0 /data /{name} c1 sidecar",
		"unset 0 / /root d1 args",
		"unset 70 /srv /{name} workload {name}", "/srv/own: of app.tar",
	}, d.mustPass(`
command: not-inherited
groups:
  a: {image: ./app.tar}
  b: {image: ./app.tar, args: cat=./own cat=./extra idle, env: {HOME: '/{name}'}}
  c: {image: ./app.tar, command: chores identify=command idle, user: root, workdir: /data, sidecars: {s: chores identify=sidecar idle}}
  d: {nodes: {d1: {image: ./bare.tar, args: /opt/chores identify=args idle}}}
workload: {image: ./app.tar, args: cat=/srv/own}`).lines)

	before := d.mustOpen("image: ./app.tar")
	assert.Equal(t, id, before.Programs[0].Digest)

	for spec, want := range map[string]string{
		"image: ./bare.tar":                         "image: ./bare.tar has neither ENTRYPOINT nor CMD",
		"image: ./none.tar":                         "image: ./none.tar: ",
		"image: ./app.tar\nroot: .":                 "takes the place of root",
		"image: ./app.tar\nuser: redis":             "user: ",
		"image: ./app.tar\nupgrade: v2":             "is not built",
		"image: './{v}.tar'\nsettings: {v: [a, b]}": "cannot use the setting",
	} {
		_, err := d.open(spec)
		assert.ErrorContains(t, err, want)
	}
	d.saveChoresImage("app.tar", v1.Config{Cmd: []string{"/opt/chores", "idle"}})
	assert.NotEqual(t, before.Digest, d.mustOpen("image: ./app.tar").Digest)
}

func TestImagesKeepTheirOwnersAndVolumes(t *testing.T) {
	d := newChoresDirectory(t)
	d.saveChoresImage("app.tar", choresConfig)
	d.saveChoresImage("next.tar", choresConfig)
	_, err := d.open("image: ./app.tar\nsetup: chores cat=secret")
	assert.ErrorContains(t, err, "permission denied", "the working directory is not given to the user")

	r := d.mustPass(`
image: ./app.tar
workdir: /data
setup: chores copy=/srv/own
command: chores cat=copy cat=/srv/own idle
upgrade: {image: ./next.tar}`, Upgrade{Node: 1, Version: 2})
	assert.Equal(t, []string{"copy: of app.tar", "/srv/own: of app.tar", "copy: of app.tar", "/srv/own: of next.tar"}, r.lines)
}

func TestImagesChooseTheirStopSignal(t *testing.T) {
	d := newChoresDirectory(t)
	d.saveChoresImage("app.tar", choresConfig)
	d.saveChoresImage("bare.tar", v1.Config{})
	stop := Stop{Target: nemesis.Target{Node: 1}}
	const spec = "image: ./app.tar\ncommand: /opt/chores await\nupgrade: {image: ./bare.tar}"
	assert.Equal(t, []string{"interrupt"}, d.mustPass(spec, stop).lines)
	upgrade := Upgrade{Node: 1, Version: 2}
	r := d.mustPass(spec, upgrade, upgrade, stop) // the second does nothing, and leaves time for the restart
	assert.Equal(t, []string{"interrupt", "terminated"}, r.lines)
}

var libraryPath = regexp.MustCompile(`(/\S+) \(0x`)

// copyInstalledFiles returns executables of the host with their libraries, and the files below some directories.
func (d *specDirectory) copyInstalledFiles(executables []string, directories ...string) (files []imageFile) {
	linked, err := exec.Command("ldd", executables...).Output()
	require.NoError(d, err)
	names := slices.Clone(executables)
	for _, match := range libraryPath.FindAllStringSubmatch(string(linked), -1) {
		names = append(names, match[1])
	}
	for _, dir := range directories {
		require.NoError(d, filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				names = append(names, name)
			}
			return err
		}))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		content, err := os.ReadFile(name)
		require.NoError(d, err)
		files = append(files, imageFile{name, string(content), 0o755, 0})
	}
	return files
}

func (d *specDirectory) savePostgresImage(name string) {
	servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(servers) == 0 {
		d.Skip("needs Debian's package postgresql")
	}
	home := filepath.Dir(filepath.Dir(servers[0]))
	executables := []string{"/bin/sh"}
	for tool := range strings.FieldsSeq("bash chmod chown env find getent id locale mkdir setpriv sleep sync") {
		executables = append(executables, "/usr/bin/"+tool)
	}
	for file := range strings.FieldsSeq("bin/postgres bin/initdb bin/pg_ctl bin/psql lib/plpgsql.so lib/dict_snowball.so") {
		executables = append(executables, filepath.Join(home, file))
	}
	entrypoint, err := os.ReadFile("testdata/images/postgres-entrypoint.sh")
	require.NoError(d, err)
	const data = "/var/lib/postgresql/data"
	config := v1.Config{
		Entrypoint: []string{"entrypoint.sh"}, Cmd: []string{"postgres"}, StopSignal: "SIGINT", Volumes: map[string]struct{}{data: {}},
		Env: []string{"PATH=/usr/local/bin:/usr/bin:/bin:" + home + "/bin", "PGDATA=" + data},
	}
	d.saveImage(name, config, append(d.copyInstalledFiles(executables, "/usr/share/postgresql/"+filepath.Base(home), "/usr/share/zoneinfo"),
		imageFile{"usr/local/bin/entrypoint.sh", string(entrypoint), 0o755, 0},
		imageFile{"etc/passwd", "root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n", 0o644, 0},
		imageFile{"etc/group", "root:x:0:\npostgres:x:999:\n", 0o644, 0})...)
}

func TestPostgresImageInitializesItself(t *testing.T) {
	testtier.Long(t)
	d := useDirectory(t, t.TempDir())
	d.savePostgresImage("postgres.tar")
	d.write("init/1.sql", "create table orders as select 'first order' as item;")
	w, err := readText(t, `
image: ./postgres.tar
nodes: {db: {}}
args: -c shared_buffers=8MB
env: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret}
files: {/docker-entrypoint-initdb.d: init}
faults: {time: 120s, blind: true}
workload:
  image: ./postgres.tar
  args: [sh, -c, 'sleep 110; psql -Atc "table orders" postgres://shop:secret@db']`)
	require.NoError(t, err)
	w.Folder = d.path
	s, err := w.Scenario(t.Context(), nil)
	require.NoError(t, err)
	plan, db := planOf(s), nemesis.Target{Node: 1}
	plan.Duration = w.Faults.Time
	plan.Faults = []nemesis.Event{
		{At: 60 * time.Second, Until: 65 * time.Second, Fault: Stop{Target: db}},
		{At: 70 * time.Second, Until: 71 * time.Second, Fault: nemesis.Crash{Target: db}},
	}
	r := new(loggedRun)
	r.Result = s.Run(plan, harness.Options{Observer: r})
	output := strings.Join(r.lines, "\n")
	require.Equal(t, checkers.Valid, r.Verdict, "%s\n%s", r.Detail, output)
	assert.Regexp(t, `(?s)\ninitialized\n.*fast shutdown request.*automatic recovery.*first order`, output)
	assert.Equal(t, 1, strings.Count(output, "\ninitialized\n"))
}
