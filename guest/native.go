package guest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// OpenCommand returns a program that is a Linux executable or script among the files of its node, as a rule those of Options.Root.
// A name without a slash is looked up in the PATH of Options.Env. It fails unless the host is linux/amd64 with seccomp.
func OpenCommand(name string) (*Program, error) {
	if name == "" {
		return nil, errors.New("the command is empty")
	}
	if err := native.CheckHost(); err != nil {
		return nil, err
	}
	shortage.WatchMemory()
	return &Program{command: name, image: new(image)}, nil
}

// Root is a tree of the host's files that nodes see below their disks. They cannot change it: their writes go to their disks.
type Root struct{ files *rootfs.Root }

// OpenRoot returns the files of a directory, or the host's system directories if that is "". mounts adds files or directories of the
// host, by their path on the node.
func OpenRoot(directory string, mounts map[string]string) (*Root, error) {
	files := rootfs.System()
	var err error
	if directory != "" {
		files, err = rootfs.Directory(directory)
	}
	for _, nodePath := range slices.Sorted(maps.Keys(mounts)) {
		if err == nil {
			files, err = files.With(nodePath, mounts[nodePath])
		}
	}
	if err != nil {
		return nil, err
	}
	return &Root{files}, nil
}

// cannotExecute is the exit code with which a shell reports a command that it cannot start.
const cannotExecute = 127

// runCommand runs a native program until it exits. console may be nil.
func (n *node) runCommand(e *execution, console Console) ending {
	program, err := n.startCommand(e, console)
	if err != nil {
		return ending{Ended: Ended{Code: cannotExecute, Why: err.Error()}}
	}
	n.machine.RunUntil(func() bool {
		e.finishTurn()
		n.checkRoot()
		return program.End() != nil
	})
	e.output.flush()
	return e.describeNativeExit(program.End())
}

func (n *node) openSystem() {
	if n.system == nil {
		n.system = native.NewSystem(n.machine)
	}
}

func (n *node) startCommand(e *execution, console Console) (*native.Program, error) {
	n.openSystem()
	if _, err := n.machine.LookUpUser(e.options.User); err != nil { // a program or a fault may have changed /etc/passwd
		return nil, err
	}
	e.env = e.options.completeEnv(n.machine)
	command := native.Command{Exec: e.connectStreams(n.machine, console), Path: e.program.command, MemoryLimit: uint64(e.options.Memory)}
	command.Sidecar = e.sidecar != ""
	n.watchCommand(e, &command)
	program, err := n.system.Start(command)
	if err != nil {
		return nil, err
	}
	e.kernel = program.Process()
	return program, nil
}

// finishTurn is called whenever the threads of a native program may have run.
func (e *execution) finishTurn() {
	e.printed = 0 // a turn is short, so only the limit of the whole run applies
	e.reportAssertOpens()
}

// checkRoot ends seedbed if a file of the host could not be read: the program's reaction must not become a verdict.
func (n *node) checkRoot() {
	if root := n.root; root != nil && root.files.Err() != nil {
		shortage.Exit(root.files.Err())
	}
}

func (n *node) closeSystem() {
	if n.system == nil {
		return
	}
	defer n.system.Close()
	if n.hooks != nil {
		n.hooks.LastThreads(false)
	}
}

func (e *execution) describeNativeExit(reason error) ending {
	switch reason := reason.(type) { //nolint:errorlint // never wrapped
	case *kernel.Overflow:
		return e.describeNativeExit(e.options.Limits.describeOverflow(reason))
	case *exhausted:
		return reason.describeKill("")
	case *native.LimitError:
		used := exhausted{reason.Resource, reason.Error(), countSymptom + reason.Resource}
		if reason.Resource == "memory" {
			used.symptom = memorySymptom
		}
		return used.describeKill("")
	case *native.BusyError:
		shortage.Exit(fmt.Errorf("%s, seed %d: %w", cmp.Or(e.options.Name, e.kernel.ID().String()), engineOf(e.kernel.Env).RootSeed(), reason))
	case *kernel.Exit:
		return e.describeStatus(reason)
	}
	panic(reason) // it came from a callback of Options
}
