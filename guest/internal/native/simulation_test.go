//go:build linux && amd64

package native

import (
	"cmp"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	guestPath = "/app/guest"
	onlyNode  = sim.NodeID(1)
)

var errStillRunning = errors.New("it has not ended")

// simulation runs a command at each boot of one machine.
type simulation struct {
	Command
	seed    uint64
	root    *rootfs.Root
	timeout time.Duration // virtual; a minute by default

	world       *sim.World
	system      *System
	end         error // of Start, or else of the program
	output      strings.Builder
	unsupported []string
	crashes     []Crash
}

// simulateFile prepares to run an executable of the host.
func simulateFile(t testing.TB, hostPath string, args ...string) *simulation {
	root, err := rootfs.System().With(guestPath, hostPath)
	require.NoError(t, err)
	exec := kernel.Exec{Args: append([]string{guestPath}, args...), Env: []string{"PWD=/tmp"}}
	return &simulation{root: root, Command: Command{Path: guestPath, Exec: exec}}
}

func simulateBytes(t testing.TB, content []byte) *simulation {
	name := t.TempDir() + "/guest"
	require.NoError(t, os.WriteFile(name, content, 0o755))
	return simulateFile(t, name)
}

// boot creates the world, in which main runs at each boot.
func (s *simulation) boot(main func()) {
	s.Stdout, s.Stderr = &s.output, &s.output
	s.Crashed = func(c Crash) { s.crashes = append(s.crashes, c) }
	disk := disksim.Config{Crash: []disksim.Mode{disksim.LoseAll}}
	s.world = sim.New(sim.Config{
		Seed: s.seed, Network: netsim.New(s.seed, netsim.Config{}),
		Disk: func(id sim.NodeID) sim.Storage { return disksim.New(s.seed, id, disk) },
	})
	config := kernel.Config{
		Name: "n1", Hosts: map[string]sim.NodeID{"n1": onlyNode}, Root: s.root,
		Unsupported: func(call string) { s.unsupported = append(s.unsupported, call) },
	}
	s.end = errStillRunning
	s.world.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			s.system = NewSystem(kernel.Boot(p, config))
			defer s.system.Close()
			main()
			s.system.machine.IdleFor(sim.Forever)
		})
	})
}

func (s *simulation) runCommand() {
	program, err := s.system.Start(s.Command)
	if err == nil {
		s.system.machine.RunUntil(func() bool { return program.End() != nil })
		err = program.End()
	}
	s.end = err
}

// advance lets the timeout pass.
func (s *simulation) advance(t testing.TB) {
	s.world.RunUntil(s.world.Now().Add(cmp.Or(s.timeout, time.Minute)))
	require.Nil(t, s.world.Violation())
}

func (s *simulation) run(t testing.TB) *simulation {
	s.boot(s.runCommand)
	defer s.world.Close()
	s.advance(t)
	return s
}

// succeed runs the command, which must exit with 0, and returns its output.
func (s *simulation) succeed(t testing.TB) string {
	t.Helper()
	s.run(t)
	require.Equal(t, &kernel.Exit{}, s.end, "seed %d: %s", s.seed, &s.output)
	return s.output.String()
}

// inspect loads the command, and passes its thread to f in place of running it.
func (s *simulation) inspect(t testing.TB, f func(*thread)) {
	s.boot(func() {
		defer s.system.Close()
		_, s.end = s.system.Start(s.Command)
		if s.end == nil {
			s.system.current = s.system.threads[0]
			f(s.system.current)
		}
	})
	defer s.world.Close()
	s.advance(t)
}
