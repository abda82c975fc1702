package kernel

import (
	"cmp"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// virtualFile is a file of /proc or /sys, by its path in a directory.
type virtualFile struct {
	path     string
	generate func() string
}

func constantFile(path, text string) virtualFile {
	return virtualFile{path, func() string { return text }}
}

// addVirtualFiles adds files to a directory. Those in one subdirectory must be adjacent, and are added when it is looked into.
func addVirtualFiles(dir *vfs.Node, files []virtualFile) {
	for len(files) > 0 {
		name, _, nested := strings.Cut(files[0].path, "/")
		if !nested {
			dir.Add(name, linux.S_IFREG|0o444, "").Generate = files[0].generate
			files = files[1:]
			continue
		}
		var inner []virtualFile
		for ; len(files) > 0 && strings.HasPrefix(files[0].path, name+"/"); files = files[1:] {
			inner = append(inner, virtualFile{files[0].path[len(name)+1:], files[0].generate})
		}
		dir.Add(name, linux.S_IFDIR|0o555, "").Populate = func(dir *vfs.Node) { addVirtualFiles(dir, inner) }
	}
}

func (fs *fileSystem) mountSys() {
	sys := fs.NewMount(vfs.Virtual, 0o555)
	fs.Root.Attach("sys", sys)
	sys.Populate = func(dir *vfs.Node) {
		addVirtualFiles(dir, []virtualFile{
			constantFile("devices/system/cpu/online", "0\n"),
			constantFile("devices/system/cpu/possible", "0\n"),
			constantFile("devices/system/cpu/present", "0\n"),
			constantFile("fs/cgroup/cgroup.controllers", "cpu memory\n"),
			constantFile("fs/cgroup/cpu.max", "max 100000\n"),
			{"fs/cgroup/memory.current", func() string { return fmt.Sprintln(fs.machine.current.memory.Size()) }},
			constantFile("fs/cgroup/memory.max", "max\n"),
			constantFile("kernel/mm/transparent_hugepage/enabled", "always madvise [never]\n"),
		})
	}
}

func (fs *fileSystem) mountProc() {
	proc := fs.NewMount(vfs.Virtual, 0o555)
	fs.Root.Attach("proc", proc)
	proc.Volatile = true // processes come and go
	proc.Populate = func(dir *vfs.Node) {
		if p := fs.machine.current; p != nil {
			p.populateProc(dir)
		}
	}
}

const mountTable = `/dev/sda1 / ext4 rw,relatime 0 0
proc /proc proc rw,relatime 0 0
sysfs /sys sysfs ro,relatime 0 0
cgroup2 /sys/fs/cgroup cgroup2 ro,relatime 0 0
tmpfs /dev tmpfs rw,relatime 0 0
shm /dev/shm tmpfs rw,relatime 0 0
`

const mountInfo = `1 0 8:1 / / rw,relatime - ext4 /dev/sda1 rw
2 1 0:21 / /proc rw,relatime - proc proc rw
3 1 0:22 / /sys ro,relatime - sysfs sysfs ro
4 3 0:22 / /sys/fs/cgroup ro,relatime - cgroup2 cgroup2 rw
5 1 0:20 / /dev rw,relatime - tmpfs tmpfs rw
6 5 0:23 / /dev/shm rw,relatime - tmpfs shm rw
`

func (p *Process) populateProc(dir *vfs.Node) {
	pid := strconv.Itoa(p.pid)
	dir.Add("self", symlinkMode, pid)
	dir.Add("thread-self", symlinkMode, pid)
	dir.Add(pid, linux.S_IFDIR|0o555, "").Populate = p.populateProcSelf
	addVirtualFiles(dir, []virtualFile{
		constantFile("cpuinfo", "processor\t: 0\nvendor_id\t: seedbed\ncpu family\t: 6\nmodel\t\t: 1\nmodel name\t: Simulated CPU\n"+
			"cpu MHz\t\t: 2000.000\nphysical id\t: 0\nsiblings\t: 1\ncore id\t\t: 0\ncpu cores\t: 1\nflags\t\t: fpu\n\n"),
		constantFile("filesystems", "\text4\nnodev\tproc\nnodev\tsysfs\nnodev\ttmpfs\nnodev\tcgroup2\n"),
		constantFile("loadavg", "0.00 0.00 0.00 1/1 "+pid+"\n"),
		{"meminfo", p.formatMemoryInfo},
		constantFile("mounts", mountTable),
		{"stat", p.formatMachineStat},
		constantFile("sys/fs/file-max", "9223372036854775807\n"),
		constantFile("sys/fs/inotify/max_queued_events", fmt.Sprintln(mostInotifyEvents)),
		constantFile("sys/fs/inotify/max_user_instances", "128\n"),
		constantFile("sys/fs/inotify/max_user_watches", "65536\n"),
		constantFile("sys/fs/nr_open", fmt.Sprintln(maxOpenFiles)),
		constantFile("sys/fs/pipe-max-size", "1048576\n"),
		constantFile("sys/kernel/hostname", p.config.Name+"\n"),
		constantFile("sys/kernel/osrelease", kernelRelease+"\n"),
		constantFile("sys/kernel/ostype", "Linux\n"),
		constantFile("sys/kernel/pid_max", "4194304\n"),
		{"sys/kernel/random/boot_id", p.fs.readBootID},
		{"sys/kernel/random/uuid", p.drawUUID},
		constantFile("sys/net/core/somaxconn", "4096\n"),
		constantFile("sys/net/ipv4/ip_local_port_range", "32768\t60999\n"),
		constantFile("sys/vm/max_map_count", "65530\n"),
		constantFile("sys/vm/overcommit_memory", "0\n"),
		{"uptime", func() string { return formatSeconds(p.Monotonic()) + " " + formatSeconds(p.idleTime()) + "\n" }},
		constantFile("version", "Linux version "+kernelRelease+" (seedbed) #1\n"),
	})
}

func (p *Process) populateProcSelf(dir *vfs.Node) {
	dir.Add("exe", symlinkMode, p.executable)
	dir.Add("root", symlinkMode, "/")
	dir.Add("cwd", symlinkMode, describePath(p.cwd)).Jump = p.cwd
	descriptors := dir.Add("fd", linux.S_IFDIR|0o500, "")
	descriptors.Populate, descriptors.Volatile = p.populateProcDescriptors, true
	addVirtualFiles(dir, []virtualFile{
		constantFile("cgroup", "0::/\n"),
		{"cmdline", func() string { return joinTerminated(p.exec.Args) }},
		constantFile("comm", p.commandName()+"\n"),
		{"environ", func() string { return joinTerminated(p.exec.Env) }},
		{"limits", p.formatLimits},
		constantFile("mountinfo", mountInfo),
		constantFile("mounts", mountTable),
		constantFile("oom_score_adj", "0\n"),
		{"stat", p.formatStat},
		{"statm", func() string { return fmt.Sprintf("%d %[1]d 0 0 0 %[1]d 0\n", p.memory.Size()/linux.PageSize) }},
		{"status", p.formatStatus},
	})
}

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

func describePath(n *vfs.Node) string {
	if n.IsRemoved() {
		return "/" + n.Path() + " (deleted)"
	}
	return "/" + n.Path()
}

func joinTerminated(list []string) string {
	var b strings.Builder
	for _, s := range list {
		b.WriteString(s + "\x00")
	}
	return b.String()
}

const longestCommandName = 15

func (p *Process) commandName() string {
	name := cmp.Or(p.settings.name, path.Base(p.executable))
	return name[:min(len(name), longestCommandName)]
}

func (p *Process) idleTime() time.Duration { return max(p.Monotonic()-p.cpu, 0) }

// clockTicks converts to the unit of USER_HZ.
func clockTicks(d time.Duration) int64 { return int64(d / (10 * time.Millisecond)) }

func formatSeconds(d time.Duration) string {
	return fmt.Sprintf("%d.%02d", clockTicks(d)/100, clockTicks(d)%100)
}

func (m *Machine) drawUUID() string {
	var b [16]byte
	m.FillRandom(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x\n", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

func (fs *fileSystem) readBootID() string {
	if fs.bootID == "" {
		fs.bootID = fs.machine.drawUUID()
	}
	return fs.bootID
}

func (p *Process) formatMemoryInfo() string {
	total, free := p.memory.Limit()>>10, (p.memory.Limit()-p.memory.Size())>>10
	return fmt.Sprintf("MemTotal:       %8d kB\nMemFree:        %8d kB\nMemAvailable:   %8[2]d kB\n", total, free) +
		"Buffers:               0 kB\nCached:                0 kB\nSwapTotal:             0 kB\nSwapFree:              0 kB\n"
}

func (p *Process) formatMachineStat() string {
	times := fmt.Sprintf("%d 0 0 %d 0 0 0 0 0 0", clockTicks(p.cpu), clockTicks(p.idleTime()))
	booted := (p.Realtime() - int64(p.Monotonic())) / int64(time.Second)
	return fmt.Sprintf("cpu  %s\ncpu0 %[1]s\nintr 0\nctxt 0\nbtime %d\nprocesses %d\nprocs_running 1\nprocs_blocked 0\n", times, booted, p.pid)
}

func (p *Process) formatStat() string {
	const zerosAtEnd = 27 // of 52 fields
	return fmt.Sprintf("%d (%s) R 1 %[1]d %[1]d 0 -1 4194304 0 0 0 0 %[3]d 0 0 0 20 0 1 0 %d %d %d %d%s\n", p.pid, p.commandName(),
		clockTicks(p.cpu), clockTicks(p.started), p.memory.Size(), p.memory.Size()/linux.PageSize, uint64(unlimited), strings.Repeat(" 0", zerosAtEnd))
}

func (p *Process) formatStatus() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Name:\t%s\nUmask:\t%04o\nState:\tR (running)\nTgid:\t%d\nPid:\t%[3]d\nPPid:\t1\nTracerPid:\t0\n", p.commandName(), p.umask, p.pid)
	fmt.Fprintf(&b, "Uid:\t0\t0\t0\t0\nGid:\t0\t0\t0\t0\nFDSize:\t%d\nGroups:\t\n", max(len(p.descriptors), 64))
	for _, name := range [...]string{"VmPeak", "VmSize", "VmHWM", "VmRSS", "VmData"} {
		fmt.Fprintf(&b, "%s:\t%8d kB\n", name, p.memory.Size()>>10)
	}
	b.WriteString("VmSwap:\t       0 kB\nThreads:\t1\nCapEff:\t000001ffffffffff\nCpus_allowed:\t1\nCpus_allowed_list:\t0\n")
	return b.String()
}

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
	for i, resource := range [resources][2]string{
		{"cpu time", "seconds"}, {"file size", "bytes"}, {"data size", "bytes"}, {"stack size", "bytes"}, {"core file size", "bytes"},
		{"resident set", "bytes"}, {"processes", "processes"}, {"open files", "files"}, {"locked memory", "bytes"}, {"address space", "bytes"},
		{"file locks", "locks"}, {"pending signals", "signals"}, {"msgqueue size", "bytes"}, {"nice priority", ""}, {"realtime priority", ""},
		{"realtime timeout", "us"},
	} {
		fmt.Fprintf(&b, row, "Max "+resource[0], format(p.limits[i].soft), format(p.limits[i].hard), resource[1])
	}
	return b.String()
}
