package guest

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/internal/provision"
)

// Check returns the reason why a node with these options could not start the program, such as an unknown user, a damaged executable
// or a missing library. It tries a command on a scratch machine, and Mentions then searches its executable. No world may be
// running the program.
func (p *Program) Check(o Options) error {
	if p.command == "" && o.User == "" {
		return nil
	}
	return o.runScratchMachine(func(m *kernel.Machine) error {
		if p.command == "" {
			return nil
		}
		hostPath, err := provision.TryCommand(m, o.describeCommand(m, p.command, o.Args))
		if err == nil && hostPath != "" && p.image.data == nil {
			p.image.data, err = os.ReadFile(hostPath)
		}
		return err
	})
}

// runScratchMachine calls use on a machine outside any run, if that has the user.
func (o *Options) runScratchMachine(use func(m *kernel.Machine) error) error {
	err := provision.RunMachine(o.describeMachine(), func(m *kernel.Machine) error {
		if _, err := m.LookUpUser(o.User); err != nil {
			return &provision.UserError{Cause: err}
		}
		return use(m)
	})
	if o.Root != nil {
		return cmp.Or(o.Root.files.Err(), err)
	}
	return err
}

// describeMachine returns the part of a machine's configuration that does not belong to one run.
func (o *Options) describeMachine() kernel.Config {
	limits := o.Limits.withDefaults()
	config := kernel.Config{
		Name: o.Name, Hosts: o.Hosts, Aliases: o.Aliases, Files: o.Files, DiskLimit: limits.Disk, SharedMemoryLimit: limits.SharedMemory,
		StartTime: o.StartTime,
	}
	if o.Root != nil {
		config.Root = o.Root.files
	}
	if o.Image != nil {
		config.Image = o.Image.content
	}
	return config
}

// describeCommand returns a command for a scratch machine.
func (o *Options) describeCommand(m *kernel.Machine, path string, args []string) native.Command {
	exec := kernel.Exec{Args: args, Env: o.completeEnv(m), User: o.User}
	return native.Command{Exec: exec, Path: path, MemoryLimit: uint64(o.Memory)}
}

const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// completeEnv returns Env with the variables that a container runtime sets, unless Env has them.
func (o *Options) completeEnv(m *kernel.Machine) []string {
	user, _ := m.LookUpUser(o.User) // an unknown user starts nothing
	env := slices.Clip(o.Env)
	addDefault := func(name, value string) {
		if !slices.ContainsFunc(o.Env, func(variable string) bool { return strings.HasPrefix(variable, name+"=") }) {
			env = append(env, name+"="+value)
		}
	}
	addDefault("HOME", user.Home)
	addDefault("HOSTNAME", cmp.Or(o.Name, m.ID().String()))
	addDefault("PATH", o.Root.formatSearchPath())
	return env
}

// formatSearchPath puts the newest of Debian's PostgreSQL directories before /usr/bin, which lacks the server, and whose psql is a Perl
// script that needs the host's configuration. r may be nil.
func (r *Root) formatSearchPath() string {
	const postgres = "/usr/lib/postgresql"
	if r == nil {
		return defaultPath
	}
	versions := slices.Clone(r.files.List(postgres))
	slices.SortStableFunc(versions, func(a, b string) int { return parseMajorVersion(b) - parseMajorVersion(a) })
	var added strings.Builder
	for _, version := range versions {
		if directory := postgres + "/" + version + "/bin"; len(r.files.List(directory)) > 0 {
			added.WriteString(":" + directory)
		}
	}
	return strings.Replace(defaultPath, ":/usr/sbin", added.String()+":/usr/sbin", 1)
}

func parseMajorVersion(version string) (major int) {
	_, _ = fmt.Sscanf(version, "%d", &major) // other names sort last
	return major
}
