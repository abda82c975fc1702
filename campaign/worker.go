package campaign

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

const workerHelp = `Run seeds for a campaign that is coordinated elsewhere. Workers may join and leave at any time: unfinished jobs are
reassigned. Every worker must be the same build as the coordinator.

A campaign's own server is verified by the token in SEEDBED_TOKEN, any other certificate by --ca or the system's roots.`

// workerOptions are those of the command worker.
type workerOptions struct {
	address
	name     string
	slots    int
	attached bool
}

// Work is the command worker.
func Work(registry *harness.Registry, args []string, stdout, stderr io.Writer) (code int, err error) {
	var o workerOptions
	c := &cobra.Command{
		Use: "worker --nats URL [--name CAMPAIGN] [--workers N] [--creds FILE] [--ca FILE]", Long: workerHelp,
		Example: cmdline.Examples(
			"worker --nats tls://10.0.0.7:4222", "on each additional machine",
			"worker --nats tls://nats.example.com:4222 --creds team.creds", ""),
		RunE: func(_ *cobra.Command, args []string) error { return o.runWorker(registry, args, stderr) },
	}
	f := c.Flags()
	o.defineFlags(f)
	f.StringVar(&o.name, "name", defaultName, "join this `CAMPAIGN`")
	f.IntVar(&o.slots, "workers", runtime.GOMAXPROCS(0), "run `N` jobs at once, each in its own process")
	f.BoolVar(&o.tokenTLS, tokenTLSFlag, false, "verify the server by its token, even if it has another certificate")
	_ = f.MarkHidden(tokenTLSFlag)
	f.BoolVar(&o.attached, "attached", false, "exit when the parent process does")
	_ = f.MarkHidden("attached")
	if err := cmdline.Execute(c, args, stdout, stderr); err != nil {
		return 2, err
	}
	return 0, nil
}

func (o *workerOptions) runWorker(registry *harness.Registry, args []string, stderr io.Writer) error {
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q: the campaign chooses a worker's scenarios", args[0])
	case o.url == "":
		return errors.New("--nats is missing: give the URL of the campaign's server")
	case o.slots < 1:
		return fmt.Errorf("--workers: must be at least 1, not %d", o.slots)
	}
	if err := checkName(o.name); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if o.attached {
		shortage.ReportToParent()
		go func() { // the other end is closed when that process ends, however it does
			_, _ = io.Copy(io.Discard, os.Stdin)
			stop()
		}()
	}
	c, err := o.connect("seedbed worker", stderr)
	if err != nil {
		return err
	}
	defer c.Close()
	q, err := openQueue(ctx, c, o.name, stderr)
	if err != nil {
		return err
	}
	if !o.attached { // otherwise the parent has printed these
		fmt.Fprint(stderr, o.plaintextWarning(c))
		fmt.Fprint(stderr, q.clockSkewWarning(time.Now()))
	}
	if o.slots > 1 {
		return keepWorkers(ctx, o.slots, &o.address, o.name, stderr)
	}
	host, _ := os.Hostname()
	w := &worker{queue: q, registry: registry, name: fmt.Sprintf("%s/%d", host, os.Getpid()), known: map[string]bool{}, dog: harness.ExitWatchdog(stderr)}
	w.sweep = w.sweepJob
	return w.processJobs(ctx)
}

// worker runs one job after the other.
type worker struct {
	*queue
	registry *harness.Registry
	name     string
	sweep    func(ctx context.Context, j *job) (*results.Part, error)
	known    map[string]bool // scenarios that were found to be the campaign's
	dog      *harness.Watchdog
}

func (w *worker) processJobs(ctx context.Context) error {
	for ctx.Err() == nil {
		m, err := w.jobs.Next(jetstream.FetchMaxWait(5 * time.Second))
		switch {
		case errors.Is(err, nats.ErrTimeout):
			continue
		case w.closedError() != nil:
			return w.closedError()
		case err != nil: // the server is away, as the connection has said
			pause(ctx, time.Second)
			continue
		}
		if err := w.runJob(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// runJob runs a job. The answer is stored before the job is gone, so that one of them is always there.
func (w *worker) runJob(ctx context.Context, m jetstream.Msg) error {
	var j job
	if err := w.decodeMessage(ctx, m, &j); isPermanent(err) {
		return m.Term()
	} else if err != nil {
		return nil // the job is delivered again
	}
	a := answer{Job: j, Worker: w.name}
	if meta, err := m.Metadata(); err != nil || meta.NumDelivered <= trials {
		defer w.keepJobAlive(m)()
		// A job whose workers keep dying is blamed on its seeds, so a shortage must not count as a delivery.
		cancel := shortage.BeforeExit(func() { w.requeueJob(m, &j) })
		part, err := w.sweep(ctx, &j)
		cancel()
		switch {
		case err != nil:
			w.requeueJob(m, &j)
			return err
		case ctx.Err() != nil:
			w.requeueJob(m, &j)
			return nil
		}
		if err := a.setResults(part); err != nil {
			return err
		}
	}
	err := w.publishMessage(ctx, "answers", &j, a)
	if isPermanent(err) { // another worker would fail alike, so the coordinator must stop
		err = w.publishMessage(ctx, "answers", &j, answer{Job: j, Worker: w.name, Error: err.Error()})
	}
	if err == nil {
		w.acknowledge(ctx, m)
	} else if isPermanent(err) {
		return err
	}
	return nil
}

// setResults sets the results of an answer, or the error of a misconfigured scenario, which ends the campaign as it ends a sweep.
func (a *answer) setResults(part *results.Part) (err error) {
	if part.Tally.Err != nil {
		a.Error = part.Tally.Err.Error()
		return nil
	}
	r := results.Results{Build: harness.ThisBuild()}
	if err = r.Add(part); err == nil {
		a.Results, err = r.JSON()
	}
	return err
}

// requeueJob leaves a job to somebody else, as one that nobody has tried.
func (w *worker) requeueJob(m jetstream.Msg, j *job) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if w.publishMessage(ctx, "jobs", j, j) == nil { // else it is given to somebody else in a while
		_ = m.Ack()
	}
}

// keepJobAlive keeps a job from being given to somebody else.
func (w *worker) keepJobAlive(m jetstream.Msg) (stop func()) {
	done := make(chan struct{})
	go func() {
		for tick := time.NewTicker(patience / 3); ; {
			select {
			case <-tick.C:
				_ = m.InProgress()
			case <-done:
				tick.Stop()
				return
			}
		}
	}()
	return func() { close(done) }
}

// sweepJob runs the seeds of a job. An error says that this worker is none of the campaign's.
func (w *worker) sweepJob(ctx context.Context, j *job) (*results.Part, error) {
	if j.Build != thisBuild() {
		return nil, fmt.Errorf("this worker's build differs from the campaign's: the campaign has %s, the worker %s", j.Build, thisBuild())
	}
	s, err := w.registry.Find(j.Scenario)
	if lack := shortage.Find(err); lack != nil {
		shortage.Exit(lack)
	}
	if err != nil {
		return nil, fmt.Errorf("this worker's build differs from the campaign's: %w", err)
	}
	if s.Digest != j.Digest {
		return nil, fmt.Errorf("this worker has a different version of %s than the campaign (%s, not %s): "+
			"the program, its files and the Go release must be the same", s.Name, s.Digest, j.Digest)
	}
	if !w.known[j.Scenario] {
		if r := s.Watched(s.Plan(j.Seed), harness.Options{}, w.dog); r.Hash != j.Hash {
			return nil, fmt.Errorf("this worker's build differs from the campaign's: seed %d of %s has the hash %016x here, not %016x", j.Seed, s.Name, r.Hash, j.Hash)
		}
		w.known[j.Scenario] = true
	}
	ran := seeds.Ranges{{First: j.First, Last: j.Last}}
	next, stop := iter.Pull(ran.All())
	defer stop()
	start := time.Now()
	tally := s.Sweep(ctx, harness.SweepOptions{Seeds: next, Workers: 1, Watchdog: w.dog})
	part := &results.Part{Scenario: s, Seeds: ran, Tally: tally, Wall: time.Since(start)}
	return part, nil
}
