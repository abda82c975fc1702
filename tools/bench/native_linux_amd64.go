package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
)

// A server is a program of Debian. It has a directory of its name in realworld, and one in programsDir with a spec, server.sh and
// client.sh. These scripts run both in the simulation and on the host.
type server struct {
	name, title string
	operation   string
	count       int            // of operations in a measurement
	hasSetup    bool           // setup.sh
	stop        syscall.Signal // on which it reaps its children, so that their CPU time counts
}

var (
	redis    = server{name: "redis", title: "Redis", operation: "request", count: 10_000, stop: syscall.SIGTERM}
	postgres = server{name: "postgres", title: "PostgreSQL", operation: "transaction", count: 1000, hasSetup: true, stop: syscall.SIGQUIT}

	nativeTopics = []topic{nativeCostTopic(redis, postgres), nativeSweepTopic(redis, postgres), outboxTopic}
)

const (
	baseCount = 2 // the operations of the run that is subtracted, to exclude start-up
	loopback  = "127.0.0.1"
	nobody    = 65534 // a UID and a GID
	readyLine = "ready to accept connections"
)

// nativeCostTopic compares the CPU time of an operation in the simulation with that on the host. Both sides count the server and
// the client, run on one core, and do not sync.
func nativeCostTopic(servers ...server) topic {
	t := topic{name: "native"}
	for _, s := range servers {
		t.probes = append(t.probes, s.prepareCost)
		t.figures = append(t.figures, figure{name: s.title + ", one " + s.operation, metric: s.name + " simulated",
			unit: unit{"CPU µs", 1e3}, baseline: baseline{"the host", s.name + " host"}})
	}
	return t
}

type costProbe struct {
	server
	seedbed string
	plan    string // a file that each run overwrites
	core    string
}

func (s server) prepareCost(ctx context.Context, b *bench) (turn func(sample) error, err error) {
	p := costProbe{server: s, plan: filepath.Join(b.dir, s.name+".json")}
	if p.seedbed, err = b.buildCommand(ctx); err != nil {
		return nil, err
	}
	if p.core, err = chooseCore(); err != nil {
		return nil, err
	}
	_, err = p.runSimulated(ctx, baseCount) // fills the cache
	return func(into sample) (err error) {
		if into[s.name+" simulated"], err = p.measureOperation(ctx, p.runSimulated); err != nil {
			return err
		}
		into[s.name+" host"], err = p.measureOperation(ctx, p.runOnHost)
		return err
	}, err
}

// chooseCore returns the first core on which this process may run.
func chooseCore() (string, error) {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return "", err
	}
	_, allowed, _ := strings.Cut(string(status), "Cpus_allowed_list:")
	var core int
	if _, err := fmt.Sscanf(allowed, "%d", &core); err != nil {
		return "", fmt.Errorf("reading Cpus_allowed_list in /proc/self/status: %w", err)
	}
	return strconv.Itoa(core), nil
}

// measureOperation returns the nanoseconds of CPU time that one more operation costs.
func (p *costProbe) measureOperation(ctx context.Context, run func(context.Context, int) (time.Duration, error)) (float64, error) {
	few, err := run(ctx, baseCount)
	if err != nil {
		return 0, err
	}
	many, err := run(ctx, baseCount+p.count)
	if err == nil && many <= few {
		err = fmt.Errorf("%s: %d more operations took no longer", p.title, p.count)
	}
	return float64(many-few) / float64(p.count), err
}

// runSimulated fails unless the client exits with 0. seedbed reaps the host processes of its nodes, so their CPU time counts.
func (p *costProbe) runSimulated(ctx context.Context, count int) (time.Duration, error) {
	link := netsim.Link{Latency: netsim.Latency{Shape: netsim.Constant, Min: 50 * time.Microsecond}}
	plan, err := json.Marshal(nemesis.Plan{
		Scenario: "seedbed.yaml", Seed: 1, Nodes: 1, Duration: time.Second, Link: link, ClientLink: link,
		Settings: map[string]string{"count": strconv.Itoa(count)},
	})
	if err != nil {
		return 0, err
	}
	if err := os.WriteFile(p.plan, plan, 0o600); err != nil {
		return 0, err
	}
	w := workspace{dir: filepath.Join(programsDir, p.name)}
	_, cost, err := w.measureCommand(ctx, "taskset", "-c", p.core, p.seedbed, "run", "seedbed.yaml", "--plan", p.plan)
	return cost.cpu, err
}

func (p *costProbe) runOnHost(ctx context.Context, count int) (time.Duration, error) {
	dir, err := os.MkdirTemp("", "bench-"+p.name)
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	if err := p.setUpDirectory(ctx, dir); err != nil {
		return 0, err
	}
	port, err := findFreePort()
	if err != nil {
		return 0, err
	}
	serving, stopServer := context.WithCancel(ctx)
	defer stopServer()
	daemon := p.newCommand(serving, dir, "./server.sh", loopback, port)
	daemon.Cancel = func() error { return daemon.Process.Signal(p.stop) }
	if err := startServer(daemon); err != nil {
		return 0, err
	}
	client := p.newCommand(ctx, dir, "./client.sh", loopback, port, strconv.Itoa(count))
	err = runQuietly(client)
	stopServer()
	_ = daemon.Wait() // reports the cancellation
	if err != nil {
		return 0, err
	}
	return sumCPUTime(daemon.ProcessState) + sumCPUTime(client.ProcessState), nil
}

func (p *costProbe) setUpDirectory(ctx context.Context, dir string) error {
	err := os.CopyFS(dir, os.DirFS(filepath.Join(programsDir, p.name)))
	if err == nil && os.Geteuid() == 0 {
		err = os.Chown(dir, nobody, nobody)
	}
	if err != nil || !p.hasSetup {
		return err
	}
	return runQuietly(p.newCommand(ctx, dir, "./setup.sh"))
}

// newCommand returns a command that is pinned to the core, and does not run as root, which PostgreSQL refuses.
func (p *costProbe) newCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "taskset", append([]string{"-c", p.core}, args...)...)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=" + dir}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

func findFreePort() (string, error) {
	listener, err := net.Listen("tcp", loopback+":0")
	if err != nil {
		return "", err
	}
	defer listener.Close()
	_, port, err := net.SplitHostPort(listener.Addr().String())
	return port, err
}

// startServer waits for the server's own word that it listens: an open port could belong to another program.
func startServer(cmd *exec.Cmd) error {
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return err
	}
	var printed strings.Builder
	for lines := bufio.NewScanner(io.TeeReader(pipe, &printed)); lines.Scan(); {
		if strings.Contains(strings.ToLower(lines.Text()), readyLine) {
			go func() { _, _ = io.Copy(io.Discard, pipe) }() // until Wait closes the pipe
			return nil
		}
	}
	_ = cmd.Wait() // ProcessState has the result
	return fmt.Errorf("%s: %s before it was ready; .ci/tools installs the packages\n%s", cmd, cmd.ProcessState, &printed)
}

func runQuietly(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
