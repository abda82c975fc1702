package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/seedbed-sim/seedbed/cli"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/cache"
)

// Real programs need a runtime for WebAssembly, and campaigns a server, which few users of models want to compile. So other programs have
// them, and do everything else as well: this one becomes one of them where a command line is about that.
var (
	guests    = other{"seedbed-guest", "real programs need"}
	campaigns = other{"seedbed-campaign", "campaigns need"}
)

var others = []cli.Command{
	{Name: "build", Short: "Compile a program of yours for simulated nodes.", Run: guests.run},
	{Name: "try", Short: "Run a program of yours on one node, and say what works.", Run: guests.run},
	{Name: "test", Short: "Run the tests of packages of yours, once per seed.", Run: guests.run},
	{Name: "cache", Short: cache.Summary, Run: cache.Run},
	{Name: "campaign", Short: "Sweep seeds on many machines, for as long as you like.", Run: campaigns.run},
	{Name: "worker", Short: "Run seeds for a campaign.", Run: campaigns.run},
}

// other is a program that has more than this one.
type other struct {
	name string
	why  string // somebody would want it
}

func (o other) run([]string, io.Writer, io.Writer) (int, error) { return 2, o.become() }

func openWorld(string, io.Writer) (*harness.Scenario, error) { return nil, guests.become() }

// become runs the other program in place of this one. It returns only if that cannot be.
func (o other) become() error {
	file, err := o.find()
	if err != nil {
		return err
	}
	if err := syscall.Exec(file, os.Args, os.Environ()); !errors.Is(err, errors.ErrUnsupported) && !errors.Is(err, syscall.ENOSYS) {
		return fmt.Errorf("%s: %w", file, err)
	}
	c := exec.Command(file, os.Args[1:]...) // where a process cannot become another
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	err = c.Run()
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		os.Exit(exit.ExitCode())
	} else if err == nil {
		os.Exit(0)
	}
	return err
}

// find looks for the program beside this one, and where shells look.
func (o other) find() (string, error) {
	if me, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(me), o.name+filepath.Ext(me))
		if info, err := os.Stat(beside); err == nil && !info.IsDir() {
			return beside, nil
		}
	}
	if file, err := exec.LookPath(o.name); err == nil {
		return file, nil
	}
	version := "latest"
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasPrefix(info.Main.Version, "v") && !strings.Contains(info.Main.Version, "+dirty") {
		version = info.Main.Version
	}
	return "", fmt.Errorf("%s %s, which is not installed: go install github.com/seedbed-sim/seedbed/cmd/%s@%s", o.why, o.name, o.name, version)
}
