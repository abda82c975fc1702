//go:build linux && amd64

package native

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"
)

var groupCalls = handlers{
	unix.SYS_GETPGRP: func(t *thread) (int64, error) { return int64(t.process.group), nil },
	unix.SYS_GETPGID: onProcess(func(_ *thread, p *process) (int64, error) { return int64(p.group), nil }),
	unix.SYS_GETSID:  onProcess(func(_ *thread, p *process) (int64, error) { return int64(p.session), nil }),
	unix.SYS_SETPGID: onProcess((*thread).setGroup),
	unix.SYS_SETSID:  (*thread).createSession,
}

// onProcess makes a handler of a call whose first argument is a pid, or 0 for the caller.
func onProcess(h func(*thread, *process) (int64, error)) handler {
	return func(t *thread) (int64, error) {
		p := t.system.findProcess(cmp.Or(t.int(0), t.process.pid))
		if p == nil {
			return 0, unix.ESRCH
		}
		return h(t, p)
	}
}

func (t *thread) setGroup(target *process) (int64, error) {
	group := cmp.Or(t.int(1), target.pid)
	caller := t.process
	exists := slices.ContainsFunc(t.system.processes, func(p *process) bool { return p.group == group && p.session == caller.session })
	switch {
	case group < 0:
		return 0, unix.EINVAL
	case target != caller && target.parent != caller:
		return 0, unix.ESRCH
	case target != caller && target.hasExecuted:
		return 0, unix.EACCES
	case target.session != caller.session, target.session == target.pid, group != target.pid && !exists:
		return 0, unix.EPERM
	}
	target.group = group
	return 0, nil
}

func (t *thread) createSession() (int64, error) {
	caller := t.process
	if slices.ContainsFunc(t.system.processes, func(p *process) bool { return p.group == caller.pid }) {
		return 0, unix.EPERM
	}
	caller.group = caller.pid
	caller.session = caller.pid
	return int64(caller.pid), nil
}

// isGroupOrphaned reports whether no shell could continue the process after a stop.
func (p *process) isGroupOrphaned() bool {
	return !slices.ContainsFunc(p.system.processes, func(member *process) bool {
		parent := member.parent
		return member.group == p.group && parent != nil && parent.group != p.group && parent.session == p.session
	})
}
