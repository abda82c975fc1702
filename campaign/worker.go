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
	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/results"
	"github.com/seedbed-sim/seedbed/internal/seeds"
)

const workerHelp = `Run seeds for a campaign, wherever it is coordinated. Workers come and go: whatever one has not finished is given to another. All must be of
the build that the campaign is of.

A campaign's own server is verified by the token in SEEDBED_TOKEN, any other certificate by --ca or the system's roots.

Usage:
  seedbed worker --nats URL [--name CAMPAIGN] [--workers N] [--creds FILE] [--ca FILE]

Examples:
  seedbed worker --nats tls://10.0.0.7:4222                            on each machine that is to help
  seedbed worker --nats tls://nats.example.com:4222 --creds team.creds

Flags:
`

// Work is the command worker.
func Work(registry *harness.Registry, args []string, stdout, stderr io.Writer) (code int, err error) {
	var a address
	name, slots, attached := "", 0, false
	more, err := parse(args, workerHelp, stdout, func(f *pflag.FlagSet) {
		a.flags(f)
		f.StringVar(&name, "name", defaultName, "help the `CAMPAIGN` of this name")
		f.IntVar(&slots, "workers", runtime.GOMAXPROCS(0), "run `N` jobs at once, each in a process of its own")
		f.BoolVar(&a.tokenTLS, tokenTLSFlag, false, "verify the server by its token, whatever other certificate it has")
		_ = f.MarkHidden(tokenTLSFlag)
		f.BoolVar(&attached, "attached", false, "end with the process that has started this one")
		_ = f.MarkHidden("attached")
	})
	switch {
	case err != nil || more == nil:
		return 2, err
	case len(more) > 0:
		return 2, fmt.Errorf("a worker runs what the campaign says, so %q is too much", more[0])
	case a.url == "":
		return 2, errors.New("say where the campaign is, with --nats URL")
	case slots < 1:
		return 2, fmt.Errorf("--workers: %d is no number of workers; write one from 1 on", slots)
	}
	if err := named(name); err != nil {
		return 2, err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if attached {
		go func() { // the other end is closed when that process ends, however it does
			_, _ = io.Copy(io.Discard, os.Stdin)
			stop()
		}()
	}
	c, err := a.connect("seedbed worker", stderr)
	if err != nil {
		return 2, err
	}
	defer c.Close()
	q, err := openQueue(ctx, c, name, stderr)
	if err != nil {
		return 2, err
	}
	if !attached { // else who has started it says so
		fmt.Fprint(stderr, a.plaintextWarning(c))
		fmt.Fprint(stderr, q.offBy(time.Now()))
	}
	if slots > 1 {
		return 0, keepWorkers(ctx, slots, &a, name, stderr)
	}
	host, _ := os.Hostname()
	w := &worker{queue: q, registry: registry, name: fmt.Sprintf("%s/%d", host, os.Getpid()), known: map[string]bool{}, dog: harness.ExitWatchdog(stderr)}
	w.sweep = w.sweepJob
	return 0, w.work(ctx)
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

func (w *worker) work(ctx context.Context) error {
	for ctx.Err() == nil {
		m, err := w.jobs.Next(jetstream.FetchMaxWait(5 * time.Second))
		switch {
		case errors.Is(err, nats.ErrTimeout):
			continue
		case w.closed() != nil:
			return w.closed()
		case err != nil: // the server is away, as the connection has said
			pause(ctx, time.Second)
			continue
		}
		if err := w.do(ctx, m); err != nil {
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

// do runs a job. The answer is stored before the job is gone, so that one of them is always there.
func (w *worker) do(ctx context.Context, m jetstream.Msg) error {
	var j job
	if err := w.read(ctx, m, &j); isPermanent(err) {
		return m.Term()
	} else if err != nil {
		return nil // the job is delivered again
	}
	a := answer{Job: j, Worker: w.name}
	if meta, err := m.Metadata(); err != nil || meta.NumDelivered <= trials {
		defer w.atIt(m)()
		part, err := w.sweep(ctx, &j)
		switch {
		case err != nil:
			w.handBack(m, &j)
			return err
		case ctx.Err() != nil:
			w.handBack(m, &j)
			return nil
		}
		if err := a.fill(part); err != nil {
			return err
		}
	}
	err := w.put(ctx, "answers", &j, a)
	if isPermanent(err) { // another worker would fail alike, so the coordinator must stop
		err = w.put(ctx, "answers", &j, answer{Job: j, Worker: w.name, Error: err.Error()})
	}
	if err == nil {
		w.acknowledge(ctx, m)
	} else if isPermanent(err) {
		return err
	}
	return nil
}

// fill sets the results of an answer, or the error of a misconfigured scenario, which ends the campaign as it ends a sweep.
func (a *answer) fill(part *results.Part) (err error) {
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

// handBack leaves a job to somebody else, as one that nobody has tried.
func (w *worker) handBack(m jetstream.Msg, j *job) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if w.put(ctx, "jobs", j, j) == nil { // else it is given to somebody else in a while
		_ = m.Ack()
	}
}

// atIt keeps a job from being given to somebody else.
func (w *worker) atIt(m jetstream.Msg) (stop func()) {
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
		return nil, fmt.Errorf("this worker is of another build than the campaign, which is of %s: this is %s", j.Build, thisBuild())
	}
	s, err := w.registry.Find(j.Scenario)
	if err != nil {
		return nil, fmt.Errorf("this worker is of another build than the campaign: %w", err)
	}
	if s.Digest != j.Digest {
		return nil, fmt.Errorf("this worker has another version of %s than the campaign (%s, not %s): "+
			"the program, its files and the release of Go must be the same", s.Name, s.Digest, j.Digest)
	}
	if !w.known[j.Scenario] {
		if r := s.Watched(s.Plan(j.Seed), harness.Options{}, w.dog); r.Hash != j.Hash {
			return nil, fmt.Errorf("this worker is of another build than the campaign: seed %d of %s is another run here, with hash %016x and not %016x", j.Seed, s.Name, r.Hash, j.Hash)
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
