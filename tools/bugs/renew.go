package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// The search proceeds in batches. Between them it checks its budget and saves its progress.
const (
	schedulesPerBatch = 20
	seedsPerBatch     = 40
	shrinkRuns        = 100
)

// errRejected marks a plan that has run, but is no evidence of the bug. Any other error ends the search.
var errRejected = errors.New("it does not show the bug")

// A renewal is the search for one plan's replacement. It writes only below renewalsDirectory until a candidate has passed all checks.
type renewal struct {
	*runner
	bug  bug
	file string
	old  planSummary
	// isAmbiguous means that another bug of the project has the same failure.
	isAmbiguous bool
	progress    progress
}

// renewPlans replaces those plans of b that no longer show it. all is the whole list.
func (r *runner) renewPlans(b bug, all []bug) (string, error) {
	if b.isEtcdRaft() {
		return r.renewEtcdRaft(b)
	}
	isAmbiguous := slices.ContainsFunc(all, func(other bug) bool {
		return other.Name != b.Name && other.Project == b.Project && other.Failure == b.Failure
	})
	var results []string
	var misses []error
	for _, file := range b.listPlans() {
		n := renewal{runner: r, bug: b, file: file, isAmbiguous: isAmbiguous}
		result, err := n.renewPlan()
		if err != nil {
			misses = append(misses, fmt.Errorf("%s: %w", file, err))
		}
		results = append(results, result)
	}
	return strings.Join(results, "; "), errors.Join(misses...)
}

// renewEtcdRaft delegates to the program that builds the releases of etcd's Raft. It also shrinks, and sweeps the fixed release.
func (r *runner) renewEtcdRaft(b bug) (string, error) {
	if result, err := r.replayPlans(b); err == nil {
		return result, nil
	}
	if o := r.execute("go", "-C", "realworld/etcdraft", "run", "./found", "-only", "^"+b.Name+"$"); o.code != 0 {
		return "", o.describeFailure()
	}
	if _, err := r.replayPlans(b); err != nil {
		return "", err
	}
	bugs, err := loadBugs() // with the new figures
	if err != nil {
		return "", err
	}
	return "renewed", writePages(bugs)
}

func (n *renewal) renewPlan() (_ string, err error) {
	if n.old, err = summarizePlan(n.file); err != nil {
		return "", err
	}
	stale := n.checkSymptoms(n.file)
	if !errors.Is(stale, errRejected) {
		return "reproduced", stale
	}
	n.logf("%v", stale)
	if err := n.loadProgress(); err != nil {
		return "", err
	}
	p := &n.progress
	for p.HasCandidate || p.NearbyCPU+p.SweepCPU < n.budget {
		replacement, err := n.advanceSearch()
		if err != nil {
			return "", err
		}
		if replacement != "" {
			return n.installPlan(replacement)
		}
		if err := n.saveProgress(); err != nil {
			return "", err
		}
	}
	return "", fmt.Errorf("not found in %d batches of nearby schedules, %d seeds and %.0f CPU s; %d rejected candidates are in %s; a larger -budget continues",
		p.Batches, p.Seeds, (p.NearbyCPU + p.SweepCPU).Seconds(), p.Rejected, n.workFile(""))
}

// advanceSearch runs one batch or examines its candidate, and returns the file of an accepted plan, or "". Nearby schedules get
// half of the budget, and all of it for a variant, which stands for a particular way to the bug.
func (n *renewal) advanceSearch() (replacement string, err error) {
	p := &n.progress
	if !p.HasCandidate {
		isVariant := n.file != n.bug.listPlans()[0]
		p.IsSweeping = !isVariant && p.NearbyCPU >= n.budget/2
	}
	search, spent := n.searchNearby, &p.NearbyCPU
	if p.IsSweeping {
		search, spent = n.sweepSeeds, &p.SweepCPU
	}
	defer func(start time.Duration) { *spent += n.cpu - start }(n.cpu)
	if !p.HasCandidate {
		p.HasCandidate, err = search()
		return "", err
	}
	replacement, err = n.examineCandidate()
	if !errors.Is(err, errRejected) {
		return replacement, err
	}
	p.HasCandidate = false
	p.Rejected++
	kept := n.workFile(fmt.Sprintf("rejected-%d.json", p.Rejected))
	n.logf("%s: %v", kept, err)
	return "", copyAtomically(kept, n.workFile(candidateFile))
}

// verification is the part of verify's JSON that a renewal needs.
type verification struct {
	Example     *struct{}       // a run with the failure
	Searches    []struct{}      // empty if the plan's schedules had the failure
	FailingPlan json.RawMessage `json:"failing_plan"`
	Others      []struct {
		Method    string
		Schedules int
	}
}

func (n *renewal) verifyPlan(file string, flags ...string) (v verification, err error) {
	// verify matches the failure's line together with its stack, so $ must match at the end of a line.
	args := []string{"verify", file, "--json", "--regression", "--match=(?m)" + n.bug.Failure, "--schedules", strconv.Itoa(schedulesPerBatch)}
	err = n.runSeedbed(append(args, flags...)...).decodeJSON(&v)
	return v, err
}

// searchNearby tries other schedules and variants of the old plan. They derive from its root seed, so each batch has another one.
func (n *renewal) searchNearby() (found bool, err error) {
	start := n.workFile("reseeded.json")
	if err := reseedPlan(start, n.file, n.old.Seed+uint64(n.progress.Batches)); err != nil {
		return false, err
	}
	v, err := n.verifyPlan(start)
	n.progress.Batches++
	if err != nil || v.Example == nil {
		return false, err
	}
	return true, writeAtomically(n.workFile(candidateFile), v.FailingPlan)
}

func (n *renewal) sweepSeeds() (found bool, err error) {
	findings := filepath.Join(n.scratch, "findings")
	defer os.RemoveAll(findings) // traces are large
	p := &n.progress
	seeds := fmt.Sprintf("%d-%d", p.Seeds+1, p.Seeds+seedsPerBatch)
	var sweep struct {
		Findings []struct {
			Property, Detail string
			Seed             uint64 `json:",string"`
		}
	}
	o := n.runSeedbed("sweep", n.old.Scenario, "--json", "--first="+n.bug.Failure, "--seeds", seeds, "--findings", findings)
	if err := o.decodeJSON(&sweep); err != nil {
		return false, err
	}
	for _, f := range sweep.Findings {
		if n.bug.matchesFailure(f.Property, f.Detail) {
			p.Seeds = f.Seed
			return true, n.runToSuccess("plan", n.old.Scenario, "--seed", strconv.FormatUint(f.Seed, 10), "--out", n.workFile(candidateFile))
		}
	}
	p.Seeds += seedsPerBatch
	return false, nil
}

// examineCandidate returns the file of the candidate's smallest form that shows the bug, with its rate of failure.
func (n *renewal) examineCandidate() (string, error) {
	candidate, result := n.workFile(candidateFile), n.workFile("result.json")
	if err := n.checkFailure(candidate); err != nil {
		return "", err
	}
	if err := n.runToSuccess("shrink", candidate, "--runs", strconv.Itoa(shrinkRuns), "--out", result); err != nil {
		return "", err
	}
	err := n.checkSymptoms(result)
	if errors.Is(err, errRejected) && n.checkSymptoms(candidate) == nil { // shrinking has drifted to another bug
		if _, err := n.verifyPlan(candidate, "--out", result); err != nil {
			return "", err
		}
		err = n.checkSymptoms(result)
	}
	if err := cmp.Or(n.ctx.Err(), err); err != nil {
		return "", err
	}
	if err := n.checkFaults(result); err != nil {
		return "", err
	}
	return result, n.checkFixedVersion(result)
}

// checkSymptoms demands the bug's failure, and its cause in the story if the entry has a pattern for that.
func (n *renewal) checkSymptoms(file string) error {
	if err := n.checkFailure(file); err != nil || n.bug.Cause == "" {
		return err
	}
	o := n.runSeedbed("explain", file, "--branches", "0")
	if o.code != exitFailure {
		return o.describeFailure()
	}
	if story := strings.Join(strings.Fields(string(o.stdout)), " "); !regexp.MustCompile(n.bug.Cause).MatchString(story) {
		return fmt.Errorf("%w: its story lacks the cause %s", errRejected, n.bug.Cause)
	}
	return nil
}

func (n *renewal) checkFailure(file string) error {
	var run struct{ Verdict, Property, Detail string }
	o := n.runSeedbed("run", file, "--json")
	if err := o.decodeJSON(&run); err != nil {
		return err
	}
	switch {
	case run.Verdict != "invalid":
		return fmt.Errorf("%w: its verdict is %s", errRejected, run.Verdict)
	case !n.bug.matchesFailure(run.Property, run.Detail):
		return fmt.Errorf("%w: it has another failure, %s: %.200s", errRejected, run.Property, run.Detail)
	}
	return nil
}

// checkFaults guards against a swept seed that has the same failure for another reason. Without a cause or a fixed version to
// decide that, the plan may need only the old plan's kinds of faults.
func (n *renewal) checkFaults(file string) error {
	if !n.progress.IsSweeping || n.bug.Cause != "" || n.bug.FixedIn != "" {
		return nil
	}
	if n.isAmbiguous {
		return fmt.Errorf("%w for certain: another bug has the same failure, so the entry needs a cause", errRejected)
	}
	plan, err := summarizePlan(file)
	if err != nil {
		return err
	}
	for _, e := range plan.Faults {
		if !slices.Contains(n.old.Faults, e) {
			return fmt.Errorf("%w for certain: unlike the old plan, it has the fault %s", errRejected, e.Fault.Kind)
		}
	}
	return nil
}

// checkFixedVersion runs many schedules, since another build has other runs, and so one of them may pass by chance. It ignores
// the variants that verify tries next: their other faults may reach a later bug with the same failure.
func (n *renewal) checkFixedVersion(file string) error {
	if n.bug.FixedIn == "" {
		return nil
	}
	fixed := n.bug.fixedScenario()
	v, err := n.verifyPlan(file, "--scenario", fixed)
	if err != nil {
		return fmt.Errorf("running %s on the fixed version: %w", file, err)
	}
	if v.Example != nil && len(v.Searches) == 0 {
		return fmt.Errorf("%w: it also fails on %s", errRejected, fixed)
	}
	masked := 0
	for _, other := range v.Others {
		if other.Method == "schedules" {
			masked += other.Schedules
		}
	}
	if masked > schedulesPerBatch/2 {
		return fmt.Errorf("%w for certain: other failures end %d schedules on %s", errRejected, masked, fixed)
	}
	return nil
}

// installPlan replaces the old plan, and describes the evidence for the new one.
func (n *renewal) installPlan(replacement string) (string, error) {
	if err := copyAtomically(n.file, replacement); err != nil {
		return "", err
	}
	p := &n.progress
	origin := "a nearby schedule"
	if p.IsSweeping {
		origin = fmt.Sprintf("seed %d", p.Seeds)
	}
	result := fmt.Sprintf("renewed from %s in %.0f CPU s, with the same failure", origin, (p.NearbyCPU + p.SweepCPU).Seconds())
	if n.bug.Cause != "" {
		result += " and cause"
	}
	if n.bug.FixedIn != "" {
		result += ", which " + n.bug.fixedScenario() + " does not have"
	}
	if pages := listQuotingPages(n.file); len(pages) > 0 {
		result += "; the old run is quoted in " + strings.Join(pages, ", ")
	}
	n.logf("replaced")
	return result, os.RemoveAll(n.workFile(""))
}

// listQuotingPages returns the pages that show the output of a command for a plan.
func listQuotingPages(plan string) []string {
	command := regexp.MustCompile(`(?m)^\$ .*` + regexp.QuoteMeta(plan))
	pages, _ := filepath.Glob("docs/*/*.md")
	reports, _ := filepath.Glob("docs/bugs/open/*.md")
	return collect.Filter(slices.Concat(pages, reports), func(page string) bool {
		text, err := os.ReadFile(page)
		return err == nil && command.Match(text)
	})
}

func (n *renewal) logf(format string, args ...any) {
	fmt.Fprintf(n.log, "      %s: %s\n", filepath.Base(n.file), fmt.Sprintf(format, args...))
}
