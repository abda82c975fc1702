package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/campaign"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// A real program, named by a relative path, is found wrong, fixed and broken again.
func TestTheFindingOfAProgramFollowsItsEdits(t *testing.T) {
	testtier.Long(t)
	dir := t.TempDir()
	write := func(name, text string) {
		file := filepath.Join(dir, "app", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}
	write("go.mod", "module app\n\ngo 1.26\n")
	write("seedbed.yaml", "program: ./server\nnodes: 1\nworkload: {program: ./client}\n")
	write("server/main.go", `package main

import "net"

func main() {
	listener, _ := net.Listen("tcp", ":80")
	for {
		listener.Accept()
	}
}
`)
	const ledger = "--ledger=sqlite:ledger.db"
	dials := 0
	sweep := func(exitCode int) (notices []campaign.Notice) {
		t.Helper()
		write("client/main.go", fmt.Sprintf(`package main

import (
	"net"
	"os"
	"time"
)

func main() {
	for i := range %d {
		time.Sleep(time.Duration(i) * time.Second)
		net.DialTimeout("tcp", "n1:80", time.Second)
	}
	println("wrong value")
	os.Exit(%d)
}
`, dials, exitCode))
		p := start(t, dir, "campaign", "app/seedbed.yaml", "--seeds", "1-2", "--workers", "1", ledger, "--notify", "cat >>told")
		_ = p.Wait()
		require.Equal(t, exitCode, p.ProcessState.ExitCode(), "%s\n%s", p.err.String(), p.out.String())
		require.NotContains(t, p.err.String(), "resuming after", "the results of another version are void")
		told, _ := os.ReadFile(filepath.Join(dir, "told"))
		for d := json.NewDecoder(strings.NewReader(string(told))); d.More(); {
			notices = append(notices, campaign.Notice{})
			require.NoError(t, d.Decode(&notices[len(notices)-1]))
		}
		return notices
	}
	findings := func() string { return start(t, dir, "campaign", "findings", "--dir", "nowhere", ledger).end() }

	notices := sweep(1)
	require.Len(t, notices, 1)
	assert.Contains(t, notices[0].Text, `"scenario": "app/seedbed.yaml"`, "it has a plan")
	assert.Contains(t, notices[0].Finding.About, "the workload gets right answers")
	assert.NotContains(t, notices[0].Text, filepath.Join(os.TempDir(), "seedbed"))
	assert.Regexp(t, ` new +2 `, findings())

	assert.Len(t, sweep(0), 1)
	assert.Regexp(t, ` known +2 `, findings(), "a workload that reaches no node shows no fix")

	dials = 6
	assert.Len(t, sweep(0), 1)
	assert.Regexp(t, ` fixed +2 `, findings())
	assert.Regexp(t, ` fixed +2 `, start(t, dir, "campaign", "status").end())

	assert.Len(t, sweep(1), 2)
	assert.Regexp(t, ` back +4 `, findings())
}
