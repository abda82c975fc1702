package suite

import (
	"debug/buildinfo"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/assertions"
	"github.com/seedbed-sim/seedbed/guest/internal/racelog"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/sim"
)

// OpenNative sets Program to tests that were built with build.Options.Native. They see the host's system directories. Name must
// be set.
func (s *Suite) OpenNative(file string) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	hostPath, err := cache.PinExecutable(content)
	if err != nil {
		return err
	}
	info, err := buildinfo.ReadFile(hostPath)
	if err != nil {
		return err
	}
	s.detectsRaces = slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
	s.nativeSDKs = assertions.CountExecutableSDKs(content)
	s.Name = path.Join("/usr/local/bin", s.Name) // tests start os.Args[0] as a helper process
	mounts := map[string]string{s.Name: hostPath}
	s.root, err = guest.OpenRoot("", mounts)
	if err != nil {
		return err
	}
	s.Program, err = guest.OpenCommand(s.Name)
	return err
}

func (s *Suite) configureNative(o *guest.Options) {
	o.Root = s.root
	if s.Leaks && s.Program.IsNative() {
		o.Env = append(o.Env, reportLeaksVariable)
	}
}

// favourOverlap makes most schedules switch at calls, and half of them often. Locks around two accesses hide their race unless
// the goroutines overlap, as they would on several CPUs. schedule may be nil.
func favourOverlap(schedule *preemptplan.Schedule, seed uint64) *preemptplan.Schedule {
	draws := sim.NewStream(seed, "overlap")
	if draws.Below(2) == 0 {
		return &preemptplan.Schedule{Strategy: preemptplan.Random, Period: 2, Calls: true, Releases: draws.Below(2) == 0}
	}
	if schedule != nil && draws.Below(2) == 0 {
		schedule.Calls = true
	}
	return schedule
}

// Race is a data race.
type Race struct {
	Summary string // names the two places, and is the same in all runs
	Report  string // the part of Failure.Report that has both stacks
}

// handleRace takes the report that the program has just printed. As with "go test", it fails the test that runs, or ran last.
func (r *Run) handleRace(found racelog.Race) {
	report := strings.ReplaceAll(found.Report, "\n\n", "\n")
	race := Race{Summary: found.String(), Report: indentLines(strings.Split(report, "\n"))}
	t := r.current
	if t != nil {
		t.Lines = cutRaceReport(t.Lines)
	} else if len(r.Tests) > 0 {
		t = r.Tests[len(r.Tests)-1]
	}
	r.violated = true
	if t == nil {
		r.orphaned = true
		r.earlyRaces = append(r.earlyRaces, race.Summary)
		return
	}
	if !slices.Contains(t.violations, race.Summary) { // the detector reports a pair of places once for each pair of stacks
		t.recordViolation(race.Summary)
		t.races = append(t.races, race)
	}
}

func cutRaceReport(lines []string) []string {
	for i, line := range slices.Backward(lines) {
		if line == racelog.Headline && i > 0 && lines[i-1] == racelog.Separator {
			return lines[:i-1]
		}
	}
	return lines
}

func (f *Failure) addRaces(races []Race) {
	for _, race := range races {
		f.Report += "    " + race.Summary + "\n"
		if !slices.ContainsFunc(f.Races, func(other Race) bool { return other.Summary == race.Summary }) {
			f.Report += race.Report
			f.Races = append(f.Races, race)
		}
	}
}
