package campaign

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
	"github.com/seedbed-sim/seedbed/scenarios"
)

const serverFolder = "SEEDBED_TEST_SERVER" // in which the test is a server, and nothing else

func TestMain(m *testing.M) {
	if dir := os.Getenv(serverFolder); dir != "" {
		if _, err := startServer(dir, "", nil, &address{}, os.Stderr); err != nil {
			panic(err)
		}
		select {}
	}
	os.Exit(m.Run())
}

// BenchmarkThousandWorkers has that many stubs: they take jobs, wait for as long as the seeds would take, and answer with results of the
// right size. It measures the server's process alone.
func BenchmarkThousandWorkers(b *testing.B) {
	dir := b.TempDir()
	server := exec.Command(os.Args[0])
	server.Env = append(os.Environ(), serverFolder+"="+dir)
	require.NoError(b, server.Start())
	defer func() { _ = server.Process.Kill(); _ = server.Wait() }()
	o := options{name: "load", dir: dir}
	require.Eventually(b, func() bool {
		data, _ := os.ReadFile(filepath.Join(dir, "address"))
		o.url = "nats://" + strings.TrimSpace(string(data))
		return len(data) > 0
	}, 10*time.Second, 10*time.Millisecond)
	q, leave, err := o.joinQueue(b.Context(), io.Discard)
	require.NoError(b, err)
	defer leave()

	s, err := scenarios.Catalogue().Find("raft/kv")
	require.NoError(b, err)
	c := &coordinator{queue: q, say: io.Discard, crew: map[string]*crewMember{}, began: time.Now(), goals: []*goal{newGoal(s, seeds.Ranges{{First: 1, Last: 1 << 40}})}}
	require.NoError(b, c.resumeCampaign(b.Context()))
	l, err := openLedger(b.Context(), "", q.js)
	require.NoError(b, err)
	c.cases, err = openCasebook(b.Context(), l, c.id, io.Discard)
	require.NoError(b, err)

	ctx, cancel := context.WithCancel(b.Context())
	var crew sync.WaitGroup
	crew.Go(func() { _ = c.runUntilDone(ctx, func(*Status) {}) })
	next := uint64(0)
	swept := s.Sweep(ctx, harness.SweepOptions{Workers: 1, Seeds: func() (uint64, bool) { next++; return next, next <= 2000 }})
	for i := range 1000 {
		crew.Go(func() {
			conn, err := o.connect("stub", io.Discard)
			if err != nil {
				return
			}
			defer conn.Close()
			q, err := openQueue(ctx, conn, o.name, io.Discard)
			if err != nil {
				return
			}
			stub := &worker{queue: q, name: fmt.Sprintf("stub/%d", i)}
			stub.sweep = func(ctx context.Context, j *job) (*results.Part, error) {
				n := j.Last - j.First + 1
				wall := time.Duration(n) * 2 * time.Millisecond
				pause(ctx, wall)
				t := harness.NewTally(s)
				t.Merge(swept)
				t.Seeds = int64(n)
				return &results.Part{Scenario: s, Seeds: seeds.Ranges{{First: j.First, Last: j.Last}}, Tally: t, Wall: wall}, nil
			}
			_ = stub.processJobs(ctx)
		})
	}
	time.Sleep(30 * time.Second) // until jobs have their length
	began, before := time.Now(), processorTime(b, server.Process.Pid)
	time.Sleep(30 * time.Second)
	b.ReportMetric((processorTime(b, server.Process.Pid)-before).Seconds()/time.Since(began).Seconds(), "server-cores")
	b.ReportMetric(0, "ns/op")
	cancel()
	crew.Wait()
	b.ReportMetric(float64(len(c.crew)), "workers")
}

// processorTime is what a process has had so far.
func processorTime(b *testing.B, pid int) time.Duration {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		b.Skip("only Linux tells what a process has cost: ", err)
	}
	fields := strings.Fields(string(data[strings.LastIndexByte(string(data), ')')+2:]))
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}
