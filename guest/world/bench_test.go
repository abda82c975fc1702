package world

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	raftServers = "../../realworld/raftkv/seedbed.yaml"
	natsServers = "../../realworld/nats/seedbed.yaml"
)

func scenario(b *testing.B, file string) *harness.Scenario {
	w, err := Read(file)
	require.NoError(b, err)
	s, err := w.Scenario(context.Background(), os.Stderr)
	require.NoError(b, err)
	s.RunSeed(1, harness.Options{}) // the first run makes snapshots
	return s
}

// processorTime is that of this process, or of its children.
func processorTime(who int) time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(who, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// BenchmarkRun measures runs of three servers with all faults.
func BenchmarkRun(b *testing.B) {
	for _, file := range []string{raftServers, natsServers} {
		b.Run(filepath.Base(filepath.Dir(file)), func(b *testing.B) {
			s := scenario(b, file)
			began := processorTime(syscall.RUSAGE_SELF)
			for seed := uint64(1); b.Loop(); seed++ {
				s.RunSeed(1+seed%20, harness.Options{})
			}
			b.ReportMetric((processorTime(syscall.RUSAGE_SELF)-began).Seconds()/float64(b.N), "s/run")
		})
	}
}

// BenchmarkMemory measures what one more node takes, late in a run: more and more runs stand still there at once. The nodes' disks and
// whatever else a run has count, too.
func BenchmarkMemory(b *testing.B) {
	for _, c := range []struct {
		file     string
		programs int
	}{{raftServers, 3}, {natsServers, 4}} { // the client of NATS is a program
		b.Run(filepath.Base(filepath.Dir(c.file)), func(b *testing.B) {
			const more = 4
			s := scenario(b, c.file)
			end := make(chan struct{})
			var runs sync.WaitGroup
			hold := func() {
				there := make(chan struct{})
				runs.Go(func() {
					s.RunSeed(1, harness.Options{Started: func(w *sim.World) {
						w.At(clock.Time(s.Plan(1).Duration), func() { close(there); <-end })
					}})
				})
				<-there
			}
			hold()
			one := ownMemory(b)
			for range more {
				hold()
			}
			each := (ownMemory(b) - one) / float64(more*c.programs)
			close(end)
			runs.Wait()
			for b.Loop() {
				b.ReportMetric(each/1e6, "MB/node")
			}
		})
	}
}

// ownMemory is how many bytes this process has that no file has.
func ownMemory(b *testing.B) float64 {
	debug.FreeOSMemory()
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		b.Skip("only Linux tells: ", err)
	}
	_, line, _ := strings.Cut(string(status), "RssAnon:")
	var kibibytes float64
	_, err = fmt.Sscan(line, &kibibytes)
	require.NoError(b, err)
	return kibibytes * 1024
}

// BenchmarkWorkers measures how much more two workers get done than one. There are so many runs that the last one, which leaves a worker
// idle, hardly counts.
func BenchmarkWorkers(b *testing.B) {
	s := scenario(b, raftServers)
	sweep := func(workers int) time.Duration {
		began, seed := time.Now(), uint64(0)
		s.Sweep(context.Background(), harness.SweepOptions{Workers: workers, Seeds: func() (uint64, bool) { seed++; return seed, seed <= 60 }})
		return time.Since(began)
	}
	sweep(2) // makes snapshots
	for b.Loop() {
		b.ReportMetric(sweep(1).Seconds()/sweep(2).Seconds(), "×one")
	}
}

// BenchmarkNative measures the same three servers on this machine's loopback, without faults, for 30 seconds.
func BenchmarkNative(b *testing.B) {
	binary := filepath.Join(b.TempDir(), "raftkv")
	build := exec.Command("go", "build", "-o", binary, ".")
	build.Dir = filepath.Dir(raftServers)
	out, err := build.CombinedOutput()
	require.NoError(b, err, string(out))
	runtime.GC()
	for b.Loop() {
		began := processorTime(syscall.RUSAGE_CHILDREN)
		runNative(b, binary)
		b.ReportMetric((processorTime(syscall.RUSAGE_CHILDREN) - began).Seconds(), "s/run")
	}
}

func runNative(b *testing.B, binary string) {
	const firstRaft, firstHTTP = 17000, 18000
	var list []string
	for i := range 3 {
		list = append(list, fmt.Sprintf("n%d=127.0.0.1:%d", i, firstRaft+i))
	}
	var servers []*exec.Cmd
	for i := range 3 {
		server := exec.Command(binary, "-id", fmt.Sprintf("n%d", i), "-raft", fmt.Sprintf("127.0.0.1:%d", firstRaft+i),
			"-http", fmt.Sprintf("127.0.0.1:%d", firstHTTP+i), "-data", b.TempDir(), "-servers", strings.Join(list, ","))
		require.NoError(b, server.Start())
		servers = append(servers, server)
	}
	client := &http.Client{Timeout: time.Second}
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		for i := range 3 { // one of them leads
			r, err := http.NewRequest("PUT", fmt.Sprintf("http://127.0.0.1:%d/keys/a", firstHTTP+i), strings.NewReader("v"))
			require.NoError(b, err)
			if response, err := client.Do(r); err == nil {
				response.Body.Close()
			}
		}
	}
	for _, server := range servers {
		require.NoError(b, server.Process.Signal(syscall.SIGTERM))
	}
	for _, server := range servers {
		_ = server.Wait()
	}
}
