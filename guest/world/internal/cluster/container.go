package cluster

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/world/internal/ociimage"
	"github.com/seedbed-sim/seedbed/internal/host/namedfiles"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// container is a command's image. Its arguments and variables stay apart from the spec's, since they have no placeholders.
type container struct {
	*ociimage.Image
	args []string // between argv[0] and Command.Args
}

// applyImage completes a command with the files and defaults of its image, if it has one.
func (in *installer) applyImage(ctx context.Context, m *machine, cmd *Command) error {
	if cmd.Image == "" || cmd.container != nil {
		return nil
	}
	image, err := in.builder.OpenImage(ctx, m.expand(cmd.Image))
	if err != nil {
		return in.ErrorAt(cmd.FindField("image"), "%v", err)
	}
	cmd.container = &container{Image: image}
	cmd.Root = image.Dir
	cmd.User = cmp.Or(cmd.User, image.User)
	cmd.Workdir = cmp.Or(cmd.Workdir, m.expand(cmd.Env["PWD"]), image.Workdir)
	if cmd.Source.Command != "" {
		cmd.Source.ImageID = image.ID
	}
	if !cmd.RunsEntrypoint {
		return nil
	}
	argv := image.Entrypoint
	switch {
	case len(cmd.Args) == 0:
		argv = slices.Concat(argv, image.Cmd)
	case len(argv) == 0:
		argv = []string{m.expand(cmd.Args[0])}
		cmd.Args = cmd.Args[1:]
	}
	if len(argv) == 0 {
		return in.ErrorAt(cmd.FindField("image"), "%s has neither ENTRYPOINT nor CMD; add a command", cmd.Image)
	}
	cmd.Source.Command = argv[0]
	cmd.container.args = argv[1:]
	return nil
}

// findNamedFiles returns the host's files that a command line names. They replace none of an image: the directory of the spec is
// often the one that the image was built from.
func (in *installer) findNamedFiles(cmd *Command, args []string) map[string]string {
	mounts := namedfiles.Find(args, in.builder.Dir, cmp.Or(cmd.Workdir, cmd.Env["PWD"]))
	if c := cmd.container; c != nil {
		maps.DeleteFunc(mounts, func(nodePath, _ string) bool { return c.Files.Has(nodePath) })
	}
	return mounts
}

// listWrittenArgs returns the command line without the words of the image, which must not reach files of the host.
func (cmd *Command) listWrittenArgs(argv []string) []string {
	if !cmd.RunsEntrypoint || len(cmd.container.Entrypoint) == 0 && !slices.Equal(argv, cmd.container.Cmd) {
		return argv
	}
	return slices.Concat([]string{""}, argv[1+len(cmd.container.args):])
}

// stopSignal returns the signal that asks the program to shut down. An image's does not apply to a Go program of the spec.
func (cmd *Command) stopSignal() int {
	if cmd.container == nil || cmd.Source.Command == "" {
		return sigterm
	}
	return cmd.container.StopSignal
}

// stopSignalQuery asks the roster, through the scene's operator, for the stop signal of a node's program.
type stopSignalQuery struct {
	Stop
	signal *int
}

// findSignal returns SIGTERM for a machine that is no node of a cluster.
func (f Stop) findSignal(on *nemesis.Scene, id sim.NodeID) int {
	signal := sigterm
	if on.Operator != nil {
		on.Operator(stopSignalQuery{f, &signal}, on, id)
	}
	return signal
}

// stopSignal returns that of the version that was started last.
func (n *nodeState) stopSignal() int { return n.Versions[n.started].stopSignal() }
