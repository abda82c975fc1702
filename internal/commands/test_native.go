package commands

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/guest/world"
)

func (t *testCommand) defineNativeFlags(f *pflag.FlagSet) {
	f.BoolVar(&t.build.Native, "native", false, "run the tests as a Linux executable, with cgo and subprocesses")
	f.BoolVar(&t.build.Race, "race", false, "report data races; implies --native")
}

func (t *testCommand) isNative() bool { return t.build.Native || t.build.Race }

// checkHost fails before anything is compiled if native tests could not run.
func (t *testCommand) checkHost() (err error) {
	if t.isNative() {
		_, err = guest.OpenCommand("test")
	}
	return err
}

func (t *testCommand) openProgram(s *suite.Suite, file string) (err error) {
	if t.isNative() {
		return s.OpenNative(file)
	}
	s.Program, err = guest.Open(file, world.Cache())
	return err
}

// omitKnownRaces keeps a pair of places from having its stacks printed twice.
func (p *packageResult) omitKnownRaces(f suite.Failure) suite.Failure {
	for _, race := range f.Races {
		if slices.Contains(p.Races, race.Summary) {
			f.Report = strings.Replace(f.Report, "\n"+race.Report, ", as reported above\n", 1)
		}
	}
	return f
}

// addRaces records the races of a failure, and reports whether one is new.
func (p *packageResult) addRaces(f suite.Failure) (hasNew bool) {
	for _, race := range f.Races {
		if !slices.Contains(p.Races, race.Summary) {
			p.Races = append(p.Races, race.Summary)
			hasNew = true
		}
	}
	return hasNew
}
