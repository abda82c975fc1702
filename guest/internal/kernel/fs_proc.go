package kernel

import (
	"cmp"
	"fmt"
	"path"
	"slices"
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
		addVirtualFiles(dir, fs.withNativeFiles([]virtualFile{
			constantFile("devices/system/cpu/online", "0\n"),
			constantFile("devices/system/cpu/possible", "0\n"),
			constantFile("devices/system/cpu/present", "0\n"),
			constantFile("fs/cgroup/cgroup.controllers", "cpu memory\n"),
			constantFile("fs/cgroup/cpu.max", "max 100000\n"),
			{"fs/cgroup/memory.current", func() string { return fmt.Sprintln(fs.machine.current.memory.Size()) }},
			constantFile("fs/cgroup/memory.max", "max\n"),
			constantFile("kernel/mm/transparent_hugepage/enabled", "always madvise [never]\n"),
		}, nativeSysFiles))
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

// populateProc fills /proc as the process sees it.
func (p *Process) populateProc(dir *vfs.Node) {
	self := strconv.Itoa(p.pid)
	dir.Add("self", symlinkMode, self)
	if p.exec.Tasks != nil {
		self += "/task/" + strconv.Itoa(p.readStatus().Running)
	}
	dir.Add("thread-self", symlinkMode, self)
	for _, other := range p.processes {
		other.addProcDirectory(dir, strconv.Itoa(other.pid), 0o555, other.populateProcPID)
	}
	addVirtualFiles(dir, p.fs.withNativeFiles(p.listMachineFiles(), nativeProcFiles))
}

// Files that C libraries and native runtimes look for. A machine without Config.Root runs neither, and lacks them.
var (
	nativeProcFiles = []virtualFile{
		constantFile("cgroups", "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpu\t0\t1\t1\nmemory\t0\t1\t1\n"),
		constantFile("sys/kernel/cap_last_cap", fmt.Sprintln(linux.CAP_LAST_CAP)),
		constantFile("sys/kernel/ngroups_max", fmt.Sprintln(linux.NGROUPS_MAX)),
	}
	nativeSysFiles = []virtualFile{
		// With "tsc", programs would prefer rdtsc to the vDSO, and each one traps.
		constantFile("devices/system/clocksource/clocksource0/current_clocksource", "kvm-clock\n"),
		constantFile("fs/cgroup/memory.high", "max\n"),
		constantFile("kernel/mm/transparent_hugepage/hpage_pmd_size", "2097152\n"),
	}
)

func (fs *fileSystem) withNativeFiles(files, native []virtualFile) []virtualFile {
	if fs.HasLayer() {
		files = append(files, native...)
		slices.SortFunc(files, func(a, b virtualFile) int { return strings.Compare(a.path, b.path) })
	}
	return files
}

// listMachineFiles returns the files of /proc that belong to no process. An open one may outlive its opener, so figures of memory and
// CPU time are the reader's.
func (m *Machine) listMachineFiles() []virtualFile {
	return []virtualFile{
		constantFile("cpuinfo", "processor\t: 0\nvendor_id\t: seedbed\ncpu family\t: 6\nmodel\t\t: 1\nmodel name\t: Simulated CPU\n"+
			"cpu MHz\t\t: 2000.000\nphysical id\t: 0\nsiblings\t: 1\ncore id\t\t: 0\ncpu cores\t: 1\nflags\t\t: fpu\n\n"),
		constantFile("filesystems", "\text4\nnodev\tproc\nnodev\tsysfs\nnodev\ttmpfs\nnodev\tcgroup2\n"),
		constantFile("loadavg", fmt.Sprintf("0.00 0.00 0.00 1/%d %d\n", len(m.processes), m.lastPID)),
		{"meminfo", m.formatMemoryInfo},
		constantFile("mounts", mountTable),
		{"stat", m.formatMachineStat},
		constantFile("sys/fs/file-max", "9223372036854775807\n"),
		constantFile("sys/fs/inotify/max_queued_events", fmt.Sprintln(maxInotifyEvents)),
		constantFile("sys/fs/inotify/max_user_instances", "128\n"),
		constantFile("sys/fs/inotify/max_user_watches", "65536\n"),
		constantFile("sys/fs/nr_open", fmt.Sprintln(maxOpenFiles)),
		constantFile("sys/fs/pipe-max-size", "1048576\n"),
		constantFile("sys/kernel/hostname", m.config.Name+"\n"),
		constantFile("sys/kernel/osrelease", kernelRelease+"\n"),
		constantFile("sys/kernel/ostype", "Linux\n"),
		constantFile("sys/kernel/pid_max", "4194304\n"),
		{"sys/kernel/random/boot_id", m.fs.readBootID},
		{"sys/kernel/random/uuid", m.drawUUID},
		constantFile("sys/net/core/somaxconn", "4096\n"),
		constantFile("sys/net/ipv4/ip_local_port_range", "32768\t60999\n"),
		constantFile("sys/vm/max_map_count", "65530\n"),
		constantFile("sys/vm/overcommit_memory", "0\n"),
		{"uptime", func() string { return formatSeconds(m.Monotonic()) + " " + formatSeconds(m.current.idleTime()) + "\n" }},
		constantFile("version", "Linux version "+kernelRelease+" (seedbed) #1\n"),
	}
}

func describePath(n *vfs.Node) string {
	if n.IsRemoved() {
		return "/" + n.Path() + " (deleted)"
	}
	return "/" + n.Path()
}

const maxCommandNameBytes = 15

func (p *Process) commandName() string {
	name := cmp.Or(p.settings.name, path.Base(p.executable))
	return name[:min(len(name), maxCommandNameBytes)]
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
	b[6] = b[6]&0x0f | 0x40 // version 4
	b[8] = b[8]&0x3f | 0x80 // the variant of RFC 4122
	return fmt.Sprintf("%x-%x-%x-%x-%x\n", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

func (fs *fileSystem) readBootID() string {
	if fs.bootID == "" {
		fs.bootID = fs.machine.drawUUID()
	}
	return fs.bootID
}

func (m *Machine) formatMemoryInfo() string {
	memory := m.current.memory
	total := memory.Limit() >> 10
	free := total - min(memory.Size()>>10, total)
	return fmt.Sprintf("MemTotal:       %8d kB\nMemFree:        %8d kB\nMemAvailable:   %8[2]d kB\n", total, free) +
		"Buffers:               0 kB\nCached:                0 kB\nSwapTotal:             0 kB\nSwapFree:              0 kB\n"
}

func (m *Machine) formatMachineStat() string {
	p := m.current
	times := fmt.Sprintf("%d 0 0 %d 0 0 0 0 0 0", clockTicks(p.cpu), clockTicks(p.idleTime()))
	booted := (p.Realtime() - int64(p.Monotonic())) / int64(time.Second)
	return fmt.Sprintf("cpu  %s\ncpu0 %[1]s\nintr 0\nctxt 0\nbtime %d\nprocesses %d\nprocs_running 1\nprocs_blocked 0\n",
		times, booted, m.lastPID)
}
