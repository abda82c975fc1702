// Package sweep has the commands sweep and merge: their progress, summaries and reports. Package harness runs the seeds.
package sweep

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/findings"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/report"
)

// defaultSeeds is the number of seeds that a sweep runs per scenario: enough for every "sometimes" property and median to
// be meaningful. The whole catalogue then takes several minutes on two cores.
const defaultSeeds = 3000

func Command(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "sweep [SCENARIO…] [--seeds A-B,C | --for TIME] [--seed-from COMMIT] [--part K/N] [--first[=REGEXP]] [--nodes N] [--against REV] [--workers N] [--findings DIR] [--tally FILE] [--junit FILE] [--coverprofile FILE [--coverpkg PATTERNS]] [-v] [--json]",
		Short: "Run scenarios with many seeds and summarize the results.",
		Long: a.Fill(fmt.Sprintf(`Run the named scenarios, or all of them, with many seeds on all cores, and summarize the results. A name selects a
scenario or a family: "raft" selects raft/kv, raft/log and so on. Suffixes change the size or the fault mix:
"raft/kv@operations=10x@clients=8" runs ten times the operations with eight clients. The other suffixes are nodes,
duration, fixed, all, aimed and blind.{specs}

By default each scenario runs seeds 1 to %[1]d; --seeds selects others. --for runs consecutive seeds for a given time, which
the scenarios share equally. --seed-from derives the first seed from a commit hash, so that each commit gets its own
seeds, and the same ones on every machine. --first stops each scenario at its first failing seed, or at the first whose
signature or message matches a regular expression, and reports that seed. All earlier seeds are run and later ones are
ignored, so the result does not depend on the number of workers.

To split a sweep across machines, give each a --part, such as 3/16, and a --tally file, and combine the files with merge.
Parts never share a seed, even with --for.

Failures with the same signature (the violated property, and the kind of anomaly, panic site or error line) form one
finding. Its smallest seed is rerun, printed, and saved in the --findings directory with its plan, its trace, an HTML
report and the commands that reproduce it. The directory is removed if it stays empty. To verify determinism, each
scenario's first seed is rerun after all the others and must produce the same run.

Coverage counts the declared events that occurred: types of facts, operations and their outcomes, and the scenario's own
coverage points. Sweeps of 200 seeds or more list unreached coverage points, and warn about run statistics whose median
is below the scenario's floor.

--coverprofile measures code coverage: after the sweep, its seeds are repeated on instrumented builds, which doubles its
time. The summary names the largest unreached functions. For models, run the command in their module's directory.

A sweep of more than %[2]d scenarios from several families prints one row per family and only counts those warnings; -v
prints the tables for every scenario. Ctrl-C stops a sweep and summarizes the results so far.`, defaultSeeds, maxDetailedScenarios)),
		Example: a.Examples(
			"sweep --for 45s", "every scenario, for 45 seconds in all",
			"sweep {scenario} --seeds 1-10000,77777", "",
			"sweep {scenario} --first", "until something fails",
			"sweep --for 10m --seed-from $(git rev-parse HEAD)", "fresh seeds for each commit, in CI",
			"sweep --junit junit.xml --json > sweep.json", "reports for CI and for scripts"),
		ValidArgsFunction: a.CompleteScenarios,
	}
	ranges := flags.New(c, "seeds", "A-B,C", "run these seeds (1 or more)", flags.Seeds)
	spent := flags.New(c, "for", "TIME", "sweep for this long, such as 10m", flags.Duration)
	from := flags.New(c, "seed-from", "COMMIT", "derive the first seed from this commit hash", flags.CommitID)
	until := flags.New(c, "first", "REGEXP", "stop each scenario at its first failure, or the first whose signature or message matches", flags.Regexp)
	c.Flags().Lookup(until.Name).NoOptDefVal = "." // any
	sized := flags.NewNodes(c)
	workers := flags.NewWorkers(c)
	share := flags.New(c, "part", "K/N", "run the K-th of N parts of the seeds", parsePart)
	output := newOutputFlags(c)
	coverage := newCodeCoverage(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := flags.Exclude(c, "seeds", "for", "both limit the sweep"); err != nil {
			return err
		}
		if err := flags.Exclude(c, "seeds", "seed-from", "both choose the seeds"); err != nil {
			return err
		}
		for _, other := range []string{"part", "tally"} {
			if err := flags.Exclude(c, "first", other, "seeds after a failure are ignored, so the results could not be merged"); err != nil {
				return err
			}
		}
		if len(args) == 0 && c.Flags().Changed("nodes") {
			return errors.New("--nodes needs scenario names, since not every scenario supports every cluster size")
		}
		list, err := a.Registry.Match(sized(args)...)
		switch {
		case err != nil:
			return err
		case len(list) == 0:
			return fmt.Errorf("there are no scenarios to sweep")
		}
		for _, one := range list {
			if err := one.Check(one.Plan(1)); err != nil { // of a size that was asked for
				return fmt.Errorf("%s: %w", one.Name, err)
			}
		}
		s := sweep{App: a, list: list, spent: spent.Value, first: 1, until: until.Value, workers: runtime.GOMAXPROCS(0)}
		switch {
		case ranges.Given:
			s.seeds = ranges.Value
		case from.Given:
			s.first = firstSeed(from.Value)
		}
		if s.seeds == nil && !spent.Given {
			s.seeds = seeds.Ranges{{First: s.first, Last: s.first + defaultSeeds - 1}}
		}
		whole := s.describeWhole(share.Value.n)
		if share.Given {
			if err := s.selectPart(share.Value); err != nil {
				return err
			}
		}
		if workers.Given {
			s.workers = workers.Value
		}
		if err := output.prepare(&s); err != nil {
			return err
		}
		defer coverage.close()
		if err := coverage.prepare(&s, output.tally, output.junit); err != nil {
			return err
		}
		if err := s.run(); err != nil {
			return err
		}
		return cmp.Or(coverage.measure(&s), output.report(&s, nil, whole))
	}
	return c
}

// firstSeed derives a seed from a text: the first 48 bits of its SHA-256 hash, plus 1. So sweeps of different commits have
// practically never a seed in common, and seeds stay short enough to be typed.
func firstSeed(text string) uint64 {
	h := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(h[:])>>16 + 1
}

// sweep is one sweep over some scenarios.
type sweep struct {
	*app.App
	list    []*harness.Scenario
	seeds   seeds.Ranges    // nil: as many as there is time for
	spent   time.Duration   // for all scenarios, if seeds is nil
	first   uint64          // seed, if seeds is nil
	until   *regexp.Regexp  // ends a scenario with the first run whose failure it matches; nil ends none
	match   *harness.Result // the latest such run
	workers int
	dir     string
	verbose bool // prints tables by scenario, however many there are

	merged      []string // tally files; none if it was run here
	folder      *findings.Dir
	parts       []*part // what was swept
	interrupted bool
	coverage    *coverageReport // nil without --coverprofile
}

// part is what came of one scenario.
type part struct {
	*harness.Tally
	seeds      seeds.Ranges // that were run
	wall       time.Duration
	findings   []*found         // of the Tally, in that order
	drift      *harness.Failure // the first seed's failure to repeat itself; nil if it did, or was not asked to
	divergence string           // where one seed gave two runs, as drift tells or another sweep has told; empty: nowhere
}

// found is a finding whose smallest seed was run again.
type found struct {
	harness.Finding
	file    *replay.Finding
	failure *harness.Failure // nil for the anomaly of a demonstration, as are the paths
	path    string           // of the file
	trace   string           // of the trace
	page    string           // of the page
}

func (s *sweep) run() (err error) {
	if s.folder, err = findings.OpenDir(s.dir); err != nil {
		return err
	}
	defer s.folder.Close()
	ctx, stop := app.InterruptContext()
	defer stop()
	dog := harness.ExitWatchdog(s.Stderr)
	p := s.startProgress()
	defer p.stop()
	budget := timeBudget{total: s.spent, scenarios: len(s.list)}
	for _, scenario := range s.list {
		start := time.Now()
		part, err := s.sweepOne(ctx, scenario, budget.nextShare(), dog, p)
		if err != nil {
			return err
		}
		budget.charge(time.Since(start))
		if part.Seeds > 0 {
			s.parts = append(s.parts, part)
		}
		if ctx.Err() != nil {
			s.interrupted = true
			break
		}
	}
	s.judge()
	return nil
}

// timeBudget divides the time of a sweep among scenarios that run one after another. Each exceeds its share, since it finishes
// the seeds that it has started and then reruns some. Dividing only the remaining time would charge all of that to the last ones.
type timeBudget struct {
	total     time.Duration
	scenarios int

	finished int           // scenarios
	spent    time.Duration // by those
	overrun  time.Duration // the part of spent that exceeded their shares
}

// nextShare returns how long the next scenario may start seeds. It reserves the mean overrun for each remaining scenario, but
// grants at least half of an equal share, even if the sweep then ends late.
func (b *timeBudget) nextShare() time.Duration {
	available := (b.total - b.spent) / time.Duration(b.scenarios-b.finished)
	reserve := b.overrun / time.Duration(max(b.finished, 1))
	equal := b.total / time.Duration(b.scenarios)
	return max(available-reserve, equal/2)
}

// charge records the time that the next scenario has used.
func (b *timeBudget) charge(used time.Duration) {
	b.overrun += max(used-b.nextShare(), 0)
	b.spent += used
	b.finished++
}

// sweepOne sweeps one scenario, and confirms what was found.
func (s *sweep) sweepOne(ctx context.Context, scenario *harness.Scenario, share time.Duration, dog *harness.Watchdog, p *progress) (*part, error) {
	first, source := s.source(share)
	ran := uint64(0) // seeds, in the order of the source
	next := func() (seed uint64, ok bool) {
		if seed, ok = source(); ok {
			ran++
		}
		return seed, ok
	}
	var one *harness.Result // of the first seed
	p.begin(scenario.Name)
	start := time.Now()
	options := harness.SweepOptions{
		Seeds: next, Workers: s.workers, Watchdog: dog,
		Done: func(r *harness.Result) {
			p.done.Add(1)
			if r.Seed == first {
				one = r
			}
			if !r.Expected && r.Err == nil {
				p.failed.Add(1)
				s.folder.Found(s.App, r)
			}
		},
	}
	if s.until != nil {
		options.Until = s.stopAtMatch
	}
	tally := scenario.Sweep(ctx, options)
	if tally.Err != nil {
		return nil, tally.Err
	}
	part := &part{Tally: tally, wall: time.Since(start), seeds: s.seeds.Head(ran)}
	if s.seeds == nil {
		part.seeds = seeds.Ranges{{First: first, Last: first + ran - 1}}
	}
	for _, f := range tally.Findings {
		again, err := s.confirm(scenario, f)
		if err != nil {
			return nil, err
		}
		part.findings = append(part.findings, again)
	}
	if one != nil && one.Expected {
		drift, err := s.checkDeterminism(scenario, one)
		if err != nil {
			return nil, err
		}
		if drift != nil {
			part.drift, part.divergence = drift, drift.Divergence.String()
		}
	}
	return part, nil
}

// checkDeterminism repeats a run twice, and returns a failure with a Divergence if the runs differ. Recording traces can take
// longer than a scenario's whole share of a timed sweep, so there they are recorded only to locate a difference.
func (s *sweep) checkDeterminism(scenario *harness.Scenario, first *harness.Result) (*harness.Failure, error) {
	var untraced *harness.Divergence
	if s.seeds == nil {
		second := scenario.Run(first.Plan, harness.Options{Deep: true})
		third := scenario.Run(first.Plan, harness.Options{Deep: true})
		if err := cmp.Or(second.Err, third.Err); err != nil {
			return nil, err
		}
		if second.Hash == first.Hash && third.Hash == first.Hash && second.DeepHash == third.DeepHash {
			return nil, nil
		}
		untraced = &harness.Divergence{Why: "replays of its plan had different hashes, but the difference did not recur with tracing"}
	}
	failure, err := scenario.Confirm(first)
	if err != nil {
		return nil, err
	}
	failure.Divergence = cmp.Or(failure.Divergence, untraced)
	if failure.Divergence == nil {
		return nil, nil
	}
	return failure, nil
}

// source hands out the seeds of one scenario.
func (s *sweep) source(share time.Duration) (first uint64, next func() (uint64, bool)) {
	if s.seeds == nil {
		end, seed := time.Now().Add(share), s.first
		return s.first, func() (uint64, bool) {
			seed++
			return seed - 1, seed-1 == s.first || time.Now().Before(end)
		}
	}
	i, seed := 0, s.seeds[0].First
	return seed, func() (uint64, bool) {
		if i == len(s.seeds) {
			return 0, false
		}
		this := seed
		if seed++; this == s.seeds[i].Last {
			if i++; i < len(s.seeds) {
				seed = s.seeds[i].First
			}
		}
		return this, true
	}
}

// confirm runs a finding's smallest seed again, and completes its files if it is one to keep.
func (s *sweep) confirm(scenario *harness.Scenario, f harness.Finding) (*found, error) {
	again := &found{Finding: f}
	if f.Expected {
		r := scenario.RunSeed(s.selectSeed(scenario, f), harness.Options{})
		again.file = findings.New(s.App, &r, "")
		again.complete()
		return again, nil
	}
	kept := s.folder.Kept[findings.Key{Scenario: scenario.Name, Signature: f.Signature}]
	var err error
	if again.failure, err = scenario.Confirm(kept.Run); err != nil {
		return nil, err
	}
	again.path, again.trace, again.page = kept.Base+".json", kept.Base+".trace", kept.Base+".html"
	again.file = findings.New(s.App, kept.Run, kept.Base)
	again.file.RootFiles = replay.ListRootFiles(scenario, kept.Run.Plan)
	again.file.Note = again.failure.Note
	again.file.Commands.Trace = fmt.Sprintf("%s trace %s", s.Again, cmdline.Quote(again.trace))
	again.complete()
	s.folder.Write(again.path, again.file)
	s.folder.WriteFile(again.trace, again.failure.Trace)
	linear, err := scenario.LinearPage(&again.failure.Again, again.failure.Trace)
	if err != nil {
		return nil, err
	}
	beside, links := report.Linear(again.page, linear)
	page, err := story.Page(again.failure.Trace, nil, report.About{Commands: again.pageCommands(s.Again), Links: links})
	if err != nil {
		return nil, err
	}
	if linear != nil {
		s.folder.WriteFile(beside, linear)
	}
	s.folder.WriteFile(again.page, page)
	return again, nil
}

// complete tells the file what is known once the sweep is over.
func (f *found) complete() {
	f.file.Runs = f.Runs
	for _, seed := range f.Seeds {
		f.file.Seeds = append(f.file.Seeds, strconv.FormatUint(seed, 10))
	}
	if f.failure != nil {
		same := f.failure.Divergence == nil
		if f.file.Deterministic = &same; !same {
			f.file.Divergence = f.failure.Divergence.String()
		}
		f.file.DeepHash = replay.FormatHash(f.failure.Again.DeepHash)
	}
}

// diverged tells whether runs of one plan were different.
func (p *part) diverged() bool {
	return p.divergence != "" || slices.ContainsFunc(p.findings, func(f *found) bool {
		return f.failure != nil && f.failure.Divergence != nil
	})
}

// unexpected returns the findings that the scenario does not expect.
func (p *part) unexpected() []*found {
	return slices.DeleteFunc(slices.Clone(p.findings), func(f *found) bool { return f.Expected })
}

// judge sets the exit code.
func (s *sweep) judge() {
	for _, p := range s.parts {
		if !p.AsExpected() {
			s.Escalate(app.ExitViolated)
		}
		if p.diverged() {
			s.Escalate(app.ExitNondeterministic)
		}
	}
	if s.interrupted && s.Code == app.ExitExpected {
		s.Code = app.ExitInterrupted
	}
}

// pageCommands are the commands on the page of a finding; again calls the program.
func (f *found) pageCommands(again string) []report.Command {
	c := f.file.Commands
	list := []report.Command{{For: "reproduce with this build", Line: c.Seed}, {For: "reproduce with any build", Line: c.Plan}}
	list = append(list, app.ExplainCommands(again, "--plan "+cmdline.Quote(f.path), f.file.Plan)...)
	return append(list, app.TraceCommands(again, f.trace)...)
}
