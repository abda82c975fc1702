//go:build unix

package clustertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// userModule is a copy of testdata/ledger that requires only the sdk.
type userModule struct {
	t   *testing.T
	dir string
	bin string // holds the command; outside the module, like an installed one
}

func newUserModule(t *testing.T) userModule {
	m := userModule{t: t, dir: t.TempDir(), bin: t.TempDir()}
	sdkDir, err := filepath.Abs("..")
	must(t, err)
	m.write("go.mod", fmt.Sprintf("module example.com/ledger\n\ngo 1.21\n\nrequire %s v0.0.0\n\nreplace %[1]s => %q\n",
		"github.com/seedbed-sim/seedbed/sdk", sdkDir))
	for _, name := range []string{"main.go", "cluster_test.go", "seedbed.yaml"} {
		content, err := os.ReadFile(filepath.Join("testdata/ledger", name))
		must(t, err)
		m.write(name, string(content))
	}
	return m
}

// write backdates the file, since go test caches no result that depends on a recent one.
func (m userModule) write(name, content string) {
	file := filepath.Join(m.dir, name)
	writeFile(m.t, file, content)
	past := time.Now().Add(-time.Hour)
	must(m.t, os.Chtimes(file, past, past))
}

func (m userModule) edit(name, before, after string) {
	content, err := os.ReadFile(filepath.Join(m.dir, name))
	must(m.t, err)
	m.write(name, strings.Replace(string(content), before, after, 1))
}

func (m userModule) expect(passes bool, line, pattern string) string {
	m.t.Helper()
	cmd := exec.Command("/bin/sh", "-c", line)
	cmd.Dir = m.dir
	cmd.Env = append(newEnvironment(m.bin), "GOWORK=off")
	return expectOutput(m.t, cmd, passes, pattern)
}

// The go command does not document the behaviour that disableResultCache relies on, so this test guards it for each Go release.
func TestResultIsNotCached(t *testing.T) {
	m := newUserModule(t)
	writeFile(t, filepath.Join(m.bin, "seedbed"), "#!/bin/sh\n"+printSweep(20, ""))
	m.expect(true, "go test -vet=off .", "ok")
	writeFile(t, filepath.Join(m.bin, "seedbed"), "#!/bin/sh\nexit 2")
	m.expect(false, "go test -vet=off .", "too old")
}

func TestFindShrinkAndKeep(t *testing.T) {
	if _, err := os.Stat("../../go.mod"); err != nil || testing.Short() {
		t.Skip("builds the seedbed command, which takes long and needs the whole repository")
	}
	m := newUserModule(t)
	expectOutput(t, exec.Command("go", "-C", "../..", "build", "-o", m.bin, "./cmd/seedbed"), true, "")
	const (
		explained = `invalid at step \d+: always "each receipt has a payment".*main\.appendRecord.*again: `
		saved     = "testdata/seedbed/TestCluster/lost.json"
	)
	findAgain := func(out string) string { return regexp.MustCompile(`again: (.*)`).FindStringSubmatch(out)[1] }

	out := m.expect(false, "SEEDBED_SHRINK=40 go test .", `FAIL: TestCluster/seed=.*`+explained+`.*shrunk in.*"baseline"`)
	m.expect(false, "SEEDBED_SHRINK=0 "+findAgain(out), explained)
	m.expect(true, "SEEDBED_STEP=2 "+findAgain(out), "no violation so far")

	// The plan is as if made in another directory.
	m.write(saved, regexp.MustCompile(`(?s)\{\n\s+"format".*?\n\s+\}\n`).FindString(out))
	m.edit(saved, "seedbed.yaml", "ledger/seedbed.yaml")
	m.expect(false, "SEEDBED_SCHEDULES=0 go test . -run /plan=", explained)

	// An edit moves the bug beyond the plan's own schedule, but not beyond its variants.
	m.edit("main.go", "\tfor {", "\ttime.Sleep(1500 * time.Millisecond)\n\tfor {")
	m.expect(true, "SEEDBED_SCHEDULES=0 go test . -run /plan=", "ok")
	out = m.expect(false, "go test . -run /plan=", `FAIL: TestCluster/plan=lost.json.*`+explained)
	m.expect(false, findAgain(out), explained)

	m.edit("main.go", "syncLedger = false", "syncLedger = true")
	m.expect(true, "go test -v .", `as expected under \d+ other schedules.*PASS: TestCluster/seed=20`)

	// Two nodes that never communicate violate nothing.
	m.edit("seedbed.yaml", "nodes: 1", "nodes: 2")
	m.expect(false, "go test -short . -run /seed=", `not a pass: .*again: SEEDBED_SEEDS=1-3 `)
}
