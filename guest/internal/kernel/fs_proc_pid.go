package kernel

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// readStatus asks the back end. Without Exec.Tasks, a process is one running thread that leads its own session.
func (p *Process) readStatus() Status {
	if p.exec.Tasks != nil {
		return p.exec.Tasks.Status()
	}
	return Status{State: 'R', Parent: 1, Group: p.pid, Session: p.pid, Threads: []int{p.pid}, Running: p.pid}
}

func (p *Process) isAlive() bool { return slices.Contains(p.processes, p) }

// addProcDirectory adds a directory that shows the process's present state at each lookup, and is empty after its end.
func (p *Process) addProcDirectory(parent *vfs.Node, name string, permissions uint32, populate func(*vfs.Node)) {
	dir := parent.Add(name, linux.S_IFDIR|permissions, "")
	dir.UID, dir.GID = p.fileOwner()
	dir.Volatile = true
	dir.Populate = func(dir *vfs.Node) {
		if p.isAlive() {
			populate(dir)
			dir.GiveProvidedFiles(p.fileOwner())
		}
	}
}

// liveFile is a file that is empty after the end of the process, when its memory and its tasks must not be used any more.
func (p *Process) liveFile(name string, generate func() string) virtualFile {
	return virtualFile{name, func() string {
		if !p.isAlive() {
			return ""
		}
		return generate()
	}}
}

// populateProcPID fills /proc/PID.
func (p *Process) populateProcPID(dir *vfs.Node) {
	p.populateProcThread(dir, p.pid)
	if p.exec.Tasks == nil {
		return
	}
	p.addProcDirectory(dir, "task", 0o555, func(tasks *vfs.Node) {
		for _, tid := range p.readStatus().Threads {
			p.addProcDirectory(tasks, strconv.Itoa(tid), 0o555, func(dir *vfs.Node) { p.populateProcThread(dir, tid) })
		}
	})
}

// populateProcThread adds the files that a process and each of its threads have. They differ only in the thread's ID.
func (p *Process) populateProcThread(dir *vfs.Node, tid int) {
	dir.Add("exe", symlinkMode, p.executable)
	dir.Add("root", symlinkMode, "/")
	dir.Add("cwd", symlinkMode, describePath(p.cwd)).Jump = p.cwd
	p.addProcDirectory(dir, "fd", 0o500, p.populateProcDescriptors)
	addVirtualFiles(dir, []virtualFile{
		constantFile("cgroup", "0::/\n"),
		p.liveFile("cmdline", func() string { return joinTerminated(p.exec.Args) }),
		constantFile("comm", p.commandName()+"\n"),
		p.liveFile("environ", func() string { return joinTerminated(p.exec.Env) }),
		p.liveFile("limits", p.formatLimits),
		constantFile("mountinfo", mountInfo),
		constantFile("mounts", mountTable),
		constantFile("oom_score_adj", "0\n"),
		p.liveFile("stat", func() string { return p.formatStat(tid) }),
		p.liveFile("statm", func() string { return fmt.Sprintf("%d %[1]d 0 0 0 %[1]d 0\n", p.memory.Size()/linux.PageSize) }),
		p.liveFile("status", func() string { return p.formatStatus(tid) }),
	})
	if p.exec.Tasks != nil {
		addVirtualFiles(dir, []virtualFile{constantFile("coredump_filter", "00000033\n"), p.liveFile("maps", p.exec.Tasks.FormatMaps)})
	}
}

// populateProcDescriptors fills /proc/PID/fd. Each link leads to the open file itself, even if that has no name.
func (p *Process) populateProcDescriptors(dir *vfs.Node) {
	for number, d := range p.descriptors {
		if d.file == nil {
			continue
		}
		n := p.nodeOf(int32(number))
		target := "anon_inode:[unknown]"
		switch {
		case !isStandIn(n):
			target = describePath(n)
		case n.Type() == linux.S_IFIFO:
			target = fmt.Sprintf("pipe:[%d]", d.file.stat().Ino)
		case n.Type() == linux.S_IFSOCK:
			target = fmt.Sprintf("socket:[%d]", d.file.stat().Ino)
		case n.Type() == linux.S_IFCHR:
			target = "/dev/null"
		}
		dir.Add(strconv.Itoa(number), linux.S_IFLNK|0o700, target).Jump = n
	}
}

// formatStat returns the 52 fields of proc_pid_stat(5). All CPU time counts as user time, and all memory as resident.
func (p *Process) formatStat(tid int) string {
	const (
		terminalAndFlags = "0 -1 4194304"
		pageFaults       = "0 0 0 0"
		otherTimes       = "0 0 0"
		priorityAndNice  = "20 0"
		intervalTimer    = 0
		zerosAtEnd       = 27
	)
	s := p.readStatus()
	return fmt.Sprintf("%d (%s) %c %d %d %d ", tid, p.commandName(), s.State, s.Parent, s.Group, s.Session) +
		fmt.Sprintf("%s %s %d %s %s ", terminalAndFlags, pageFaults, clockTicks(p.cpu), otherTimes, priorityAndNice) +
		fmt.Sprintf("%d %d %d ", len(s.Threads), intervalTimer, clockTicks(p.started)) +
		fmt.Sprintf("%d %d %d", p.memory.Size(), p.memory.Size()/linux.PageSize, uint64(unlimited)) +
		strings.Repeat(" 0", zerosAtEnd) + "\n"
}

var stateNames = map[byte]string{'R': "running", 'S': "sleeping", 'T': "stopped"}

// formatStatus returns the lines of proc_pid_status(5) that programs commonly parse.
func (p *Process) formatStatus(tid int) string {
	const minTableSize = 64
	s := p.readStatus()
	var b strings.Builder
	fmt.Fprintf(&b, "Name:\t%s\nUmask:\t%04o\nState:\t%c (%s)\n", p.commandName(), p.umask, s.State, stateNames[s.State])
	fmt.Fprintf(&b, "Tgid:\t%d\nPid:\t%d\nPPid:\t%d\nTracerPid:\t0\n", p.pid, tid, s.Parent)
	for kind, label := range [idKinds]string{userIDs: "Uid", groupIDs: "Gid"} {
		ids := p.credentials.ids[kind]
		fmt.Fprintf(&b, "%s:\t%d\t%d\t%d\t%d\n", label, ids.real, ids.effective, ids.saved, ids.file)
	}
	fmt.Fprintf(&b, "FDSize:\t%d\nGroups:\t", max(len(p.descriptors), minTableSize))
	for _, gid := range p.credentials.groups {
		fmt.Fprintf(&b, "%d ", gid)
	}
	b.WriteString("\n")
	for _, name := range [...]string{"VmPeak", "VmSize", "VmHWM", "VmRSS", "VmData"} {
		fmt.Fprintf(&b, "%s:\t%8d kB\n", name, p.memory.Size()>>10)
	}
	fmt.Fprintf(&b, "VmSwap:\t       0 kB\nThreads:\t%d\nCapEff:\t%016x\n", len(s.Threads), p.credentials.capabilities().Effective)
	if p.exec.Tasks != nil {
		fmt.Fprintf(&b, "SigIgn:\t%016x\nSigCgt:\t%016x\n", s.IgnoredSignals, s.CaughtSignals)
	}
	b.WriteString("Cpus_allowed:\t1\nCpus_allowed_list:\t0\n")
	return b.String()
}

// formatLimits returns the table of resource limits, in the order of their numbers.
func (p *Process) formatLimits() string {
	const row = "%-25s %-20s %-20s %-10s\n"
	format := func(value uint64) string {
		if value == unlimited {
			return "unlimited"
		}
		return strconv.FormatUint(value, 10)
	}
	var b strings.Builder
	fmt.Fprintf(&b, row, "Limit", "Soft Limit", "Hard Limit", "Units")
	for i, resource := range [resources]struct{ name, unit string }{
		{"cpu time", "seconds"}, {"file size", "bytes"}, {"data size", "bytes"}, {"stack size", "bytes"}, {"core file size", "bytes"},
		{"resident set", "bytes"}, {"processes", "processes"}, {"open files", "files"}, {"locked memory", "bytes"}, {"address space", "bytes"},
		{"file locks", "locks"}, {"pending signals", "signals"}, {"msgqueue size", "bytes"}, {"nice priority", ""}, {"realtime priority", ""},
		{"realtime timeout", "us"},
	} {
		fmt.Fprintf(&b, row, "Max "+resource.name, format(p.limits[i].soft), format(p.limits[i].hard), resource.unit)
	}
	return b.String()
}

func joinTerminated(list []string) string {
	var b strings.Builder
	for _, s := range list {
		b.WriteString(s + "\x00")
	}
	return b.String()
}
