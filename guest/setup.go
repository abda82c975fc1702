package guest

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/internal/provision"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// DiskImage is the synced content of a disk, for Options.Image. Any number of nodes and runs can share it.
type DiskImage struct {
	content   *volume.Image
	readFiles []string // of the root; a run depends on them as on those that it reads itself
}

// RunSetup runs native commands in order on a simulated machine with these options, which need a Root, and returns its disk. The
// machine has a fixed seed, no faults and no peers. The result stays in seedbed's cache until one of its inputs changes. progress,
// which may be nil, gets a line if the commands have to run.
func RunSetup(o Options, commands [][]string, progress io.Writer) (*DiskImage, error) {
	if err := native.CheckHost(); err != nil {
		return nil, err
	}
	if o.Root == nil || slices.ContainsFunc(commands, func(args []string) bool { return len(args) == 0 }) {
		return nil, errors.New("a setup needs Options.Root, and commands that are not empty")
	}
	setup := provision.Setup{Machine: o.describeMachine(), Root: o.Root.files}
	err := o.runScratchMachine(func(m *kernel.Machine) error {
		for _, args := range commands {
			setup.Commands = append(setup.Commands, o.describeCommand(m, args[0], args))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	result, err := setup.Load(func() {
		if progress != nil {
			fmt.Fprintf(progress, "running the setup of %s, once for all seeds\n", o.Name)
		}
	})
	if err != nil {
		return nil, err
	}
	return &DiskImage{content: result.Image, readFiles: result.Inputs.ListReadFiles()}, nil
}

// reportReadFiles takes a kernel.Config.ReadRootFile. Both may be nil.
func (d *DiskImage) reportReadFiles(report func(path string)) {
	if d == nil || report == nil {
		return
	}
	for _, path := range d.readFiles {
		report(path)
	}
}
