package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// The test is the program where this is set: so it has processes to kill.
const asProgram = "SEEDBED_TEST_IS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
	}
	os.Exit(m.Run())
}

// process is the program, in a folder of the test's.
type process struct {
	*exec.Cmd
	t        *testing.T
	out, err bytes.Buffer
}

func start(t *testing.T, dir string, args ...string) *process {
	p := &process{Cmd: exec.Command(os.Args[0], args...), t: t}
	p.Dir, p.Env, p.Stdout, p.Stderr = dir, append(os.Environ(), asProgram+"=1"), &p.out, &p.err
	p.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, p.Start())
	t.Cleanup(func() { _ = syscall.Kill(-p.Process.Pid, syscall.SIGKILL) })
	return p
}

// kill ends it as a crash does.
func (p *process) kill() {
	require.NoError(p.t, p.Process.Kill())
	_ = p.Wait()
}

func (p *process) end() string {
	_ = p.Wait()
	require.Zero(p.t, p.ProcessState.ExitCode(), "%s\n%s", p.err.String(), p.out.String())
	return p.out.String()
}

func TestACampaignRunsItsSeeds(t *testing.T) {
	out := start(t, t.TempDir(), "campaign", "arithmetic/active", "--seeds", "1-20", "--workers", "1").end()
	require.Regexp(t, `arithmetic/active +20 .*as expected`, out)
}

// times are what two sweeps of the same seeds differ in.
var times = regexp.MustCompile(`(?m)^in .*\n|( +[\d.]+[kMG]?){2}(  +(-|\d+/\d+) |$)`)

// Workers, the server and the coordinator may each end at any moment: the sum is that of one sweep.
func TestTheSumIsThatOfOneSweep(t *testing.T) {
	testtier.Long(t)
	dir := t.TempDir()
	server := func() *process {
		return start(t, dir, "campaign", "arithmetic", "--dir", "server", "--workers", "0", "--name", "host")
	}
	s := server()
	address := ""
	require.Eventually(t, func() bool {
		data, _ := os.ReadFile(filepath.Join(dir, "server", "address"))
		address = strings.TrimSpace(string(data))
		return address != ""
	}, 20*time.Second, 20*time.Millisecond)

	sweep := []string{"disk/naive-torn-write", "raft/deposed", "raft/election", "--seeds", "1-1500,7001-7100"}
	coordinator := func() *process {
		return start(t, dir, append([]string{"campaign", "--nats", "nats://" + address, "--workers", "0"}, sweep...)...)
	}
	worker := func() *process { return start(t, dir, "worker", "--nats", "nats://"+address, "--workers", "1") }
	c, one, two := coordinator(), worker(), worker()
	time.Sleep(1500 * time.Millisecond)
	one.kill()
	worker()
	time.Sleep(500 * time.Millisecond)
	s.kill()
	time.Sleep(500 * time.Millisecond)
	server()
	time.Sleep(1500 * time.Millisecond)
	require.Eventually(t, func() bool { // on a busy machine, the coordinator may have nothing to resume from yet
		status := start(t, dir, "campaign", "status", "--nats", "nats://"+address)
		return status.Wait() == nil && !strings.HasPrefix(status.out.String(), "0 seeds")
	}, 2*time.Minute, 200*time.Millisecond)
	c.kill()
	two.kill()
	worker()

	c = coordinator()
	merged := c.end()
	require.Contains(t, c.err.String(), "resuming after ")
	whole := start(t, dir, append([]string{"sweep"}, sweep...)...).end()
	require.Equal(t, times.ReplaceAllString(whole, " …$2"), times.ReplaceAllString(merged, " …$2"))
}
