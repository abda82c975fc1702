package kernel

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

var processCalls = handlers{
	"exit":                   exitProcess,
	"exit_group":             exitProcess,
	"getpid":                 getPID,
	"gettid":                 getPID,
	"getpgrp":                getPID,
	"getpgid":                getPID,
	"getsid":                 getPID,
	"getppid":                func(*call) (int64, error) { return 1, nil },
	"setpgid":                returnZero,
	"setpriority":            setPriority,
	"getpriority":            getPriority,
	"ioprio_set":             setIOPriority,
	"ioprio_get":             getIOPriority,
	"sched_yield":            returnZero,
	"sched_setaffinity":      withTarget(setAffinity),
	"sched_getaffinity":      withTarget(getAffinity),
	"sched_setscheduler":     withTarget(setScheduler),
	"sched_getscheduler":     withTarget(getScheduler),
	"sched_setparam":         withTarget(setStaticPriority),
	"sched_getparam":         withTarget(getStaticPriority),
	"sched_get_priority_min": getMinPriority,
	"sched_get_priority_max": getMaxPriority,
	"getcpu":                 getCPU,
	"personality":            exchangePersonality,
	"membarrier":             issueMemoryBarrier,
	"wait4":                  failWithoutChild,
	"waitid":                 failWithoutChild,
	"prctl":                  controlProcess,
	"pidfd_open":             func(*call) (int64, error) { return 0, linux.ENOSYS }, // as before Linux 5.3; package os only probes it
	"uname":                  getUname,
	"sysinfo":                getSysinfo,
	"getrusage":              getUsage,
	"getrandom":              getRandom,
	"getrlimit":              getLimit,
	"setrlimit":              setLimit,
	"prlimit64":              exchangeLimitOfProcess,
}

func returnZero(*call) (int64, error)       { return 0, nil }
func failWithoutChild(*call) (int64, error) { return 0, linux.ECHILD }
func getPID(c *call) (int64, error)         { return int64(c.pid), nil }
func exitProcess(c *call) (int64, error)    { panic(&Exit{Code: int(c.args[0] & 0xff)}) }

// withTarget makes a handler of a call whose first argument is the ID of a process or thread.
func withTarget(h func(c *call, target *Process) (int64, error)) handler {
	return func(c *call) (int64, error) {
		id := c.int32(0)
		if id < 0 {
			return 0, linux.EINVAL
		}
		target, err := c.findTarget(id)
		if err != nil {
			return 0, err
		}
		return h(c, target)
	}
}

func getAffinity(c *call, _ *Process) (int64, error) {
	const maskSize, firstCPU = 8, 1
	size, maskAddress := uint32(c.args[1]), c.args[2]
	if size == 0 || size%maskSize != 0 {
		return 0, linux.EINVAL
	}
	binary.LittleEndian.PutUint64(c.bytesAt(maskAddress, maskSize), firstCPU)
	return maskSize, nil
}

// setAffinity accepts any CPU, since a back end may show several.
func setAffinity(c *call, _ *Process) (int64, error) {
	const maxMaskSize = 128
	size, maskAddress := min(c.args[1], maxMaskSize), c.args[2]
	if !slices.ContainsFunc(c.bytesAt(maskAddress, size), func(cpus byte) bool { return cpus != 0 }) {
		return 0, linux.EINVAL
	}
	return 0, nil
}

func getCPU(c *call) (int64, error) {
	cpuAddress, nodeAddress := c.args[0], c.args[1]
	for _, address := range [...]uint64{cpuAddress, nodeAddress} {
		if address != 0 {
			clear(c.bytesAt(address, 4))
		}
	}
	return 0, nil
}

// priorityRange returns the static priorities of a scheduling policy.
func priorityRange(policy int32) (lowest, highest int64, err error) {
	switch policy {
	case linux.SCHED_FIFO, linux.SCHED_RR:
		return 1, 99, nil
	case linux.SCHED_OTHER, linux.SCHED_BATCH, linux.SCHED_IDLE, linux.SCHED_DEADLINE:
		return 0, 0, nil
	}
	return 0, 0, linux.EINVAL
}

func getMinPriority(c *call) (int64, error) {
	policy := c.int32(0)
	lowest, _, err := priorityRange(policy)
	return lowest, err
}

func getMaxPriority(c *call) (int64, error) {
	policy := c.int32(0)
	_, highest, err := priorityRange(policy)
	return highest, err
}

func getScheduler(_ *call, target *Process) (int64, error) { return int64(target.settings.policy), nil }

func setScheduler(c *call, target *Process) (int64, error) {
	policy, priorityAddress := c.int32(1), c.args[2]
	return 0, c.setPolicy(target, policy, priorityAddress)
}

func setStaticPriority(c *call, target *Process) (int64, error) {
	priorityAddress := c.args[1]
	return 0, c.setPolicy(target, target.settings.policy, priorityAddress)
}

// setPolicy refuses real-time policies, as in a container without CAP_SYS_NICE. So every static priority is 0.
func (c *call) setPolicy(target *Process, policyAndFlags int32, priorityAddress uint64) error {
	policy := policyAndFlags &^ linux.SCHED_RESET_ON_FORK
	lowest, highest, err := priorityRange(policy)
	if err != nil || priorityAddress == 0 || policy == linux.SCHED_DEADLINE {
		return linux.EINVAL
	}
	priority := int64(c.int32At(priorityAddress))
	switch {
	case priority < lowest || priority > highest:
		return linux.EINVAL
	case priority > 0 || !c.mayAdjust(target):
		return linux.EPERM
	}
	target.settings.policy = policyAndFlags
	return nil
}

func getStaticPriority(c *call, _ *Process) (int64, error) {
	priorityAddress := c.args[1]
	if priorityAddress == 0 {
		return 0, linux.EINVAL
	}
	clear(c.bytesAt(priorityAddress, 4))
	return 0, nil
}

const minNice, maxNice = -20, 19

// findPriorityTarget decodes the first arguments of getpriority and setpriority. The caller stands for any group or user.
func (c *call) findPriorityTarget(kind uint32) (*Process, error) {
	id := c.int32(1)
	switch {
	case kind > linux.PRIO_USER:
		return nil, linux.EINVAL
	case kind == linux.PRIO_PROCESS:
		return c.findTarget(id)
	}
	return c.Process, nil
}

func getPriority(c *call) (int64, error) {
	target, err := c.findPriorityTarget(uint32(c.args[0]))
	if err != nil {
		return 0, err
	}
	return int64(maxNice + 1 - target.settings.nice), nil // a negative result would be an errno
}

// setPriority lets any user raise a priority, as the default RLIMIT_NICE of a machine does.
func setPriority(c *call) (int64, error) {
	nice := min(max(c.int32(2), minNice), maxNice)
	target, err := c.findPriorityTarget(uint32(c.args[0]))
	switch {
	case err != nil:
		return 0, err
	case !c.mayAdjust(target):
		return 0, linux.EPERM
	}
	target.settings.nice = nice
	return 0, nil
}

// findIOPriorityTarget is findPriorityTarget for ioprio_get and ioprio_set, whose kinds count from 1.
func (c *call) findIOPriorityTarget() (*Process, error) {
	return c.findPriorityTarget(uint32(c.args[0]) - 1)
}

func getIOPriority(c *call) (int64, error) {
	target, err := c.findIOPriorityTarget()
	if err != nil {
		return 0, err
	}
	return int64(target.settings.ioPriority), nil
}

func setIOPriority(c *call) (int64, error) {
	const classShift, realtimeClass, lastClass = 13, 1, 3
	priority := uint16(c.args[2])
	target, err := c.findIOPriorityTarget()
	switch class := priority >> classShift; {
	case err != nil:
		return 0, err
	case class > lastClass:
		return 0, linux.EINVAL
	case class == realtimeClass || !c.mayAdjust(target):
		return 0, linux.EPERM
	}
	target.settings.ioPriority = priority
	return 0, nil
}

func exchangePersonality(c *call) (int64, error) {
	const query = math.MaxUint32
	personality := uint32(c.args[0])
	old := c.settings.personality
	if personality != query {
		c.settings.personality = personality
	}
	return int64(old), nil
}

// issueMemoryBarrier only checks its arguments: threads take turns, so each sees all earlier stores.
func issueMemoryBarrier(c *call) (int64, error) {
	const allCommands = linux.MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE<<1 - 1
	command, flags := c.int32(0), c.int32(1)
	if flags != 0 {
		return 0, linux.EINVAL
	}
	switch command {
	case linux.MEMBARRIER_CMD_QUERY:
		return allCommands, nil
	case linux.MEMBARRIER_CMD_GLOBAL, linux.MEMBARRIER_CMD_GLOBAL_EXPEDITED, linux.MEMBARRIER_CMD_REGISTER_GLOBAL_EXPEDITED:
	case linux.MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, linux.MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE:
		c.settings.barriers |= command >> 1 // each registers the command before it
	case linux.MEMBARRIER_CMD_PRIVATE_EXPEDITED, linux.MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE:
		if c.settings.barriers&command == 0 {
			return 0, linux.EPERM
		}
	default:
		return 0, linux.EINVAL
	}
	return 0, nil
}

// settings can be read back and are inherited. They affect neither scheduling nor permissions.
type settings struct {
	dumpable, noNewPrivileges, noHugePages uint64 // 0 or 1

	name        string        // empty until it is set
	timerSlack  time.Duration // positive
	policy      int32         // never a real-time one
	nice        int32         // from minNice to maxNice
	ioPriority  uint16
	personality uint32
	barriers    int32 // the commands of membarrier that are registered
}

var defaultSettings = settings{dumpable: 1, timerSlack: 50 * time.Microsecond}

// controlProcess is prctl.
func controlProcess(c *call) (int64, error) {
	option, value := c.int32(0), c.args[1]
	hasMoreArguments := c.args[2]|c.args[3]|c.args[4] != 0 // only the newer options refuse them
	s := &c.settings
	switch option {
	case linux.PR_SET_DUMPABLE:
		return storeSetting(&s.dumpable, value, value <= 1)
	case linux.PR_GET_DUMPABLE:
		return int64(s.dumpable), nil
	case linux.PR_SET_KEEPCAPS:
		return storeSetting(&c.credentials.keepCapabilities, value, value <= 1)
	case linux.PR_GET_KEEPCAPS:
		return int64(c.credentials.keepCapabilities), nil
	case linux.PR_SET_NO_NEW_PRIVS:
		return storeSetting(&s.noNewPrivileges, value, value == 1 && !hasMoreArguments)
	case linux.PR_GET_NO_NEW_PRIVS:
		return int64(s.noNewPrivileges), checkArguments(value == 0 && !hasMoreArguments)
	case linux.PR_SET_THP_DISABLE:
		return storeSetting(&s.noHugePages, min(value, 1), !hasMoreArguments)
	case linux.PR_GET_THP_DISABLE:
		return int64(s.noHugePages), checkArguments(value == 0 && !hasMoreArguments)
	case linux.PR_SET_TIMERSLACK:
		s.timerSlack = cmp.Or(max(time.Duration(value), 0), defaultSettings.timerSlack)
		return 0, nil
	case linux.PR_GET_TIMERSLACK:
		return int64(s.timerSlack), nil
	case linux.PR_SET_NAME:
		name, err := c.string(1)
		s.name = name
		return 0, err
	case linux.PR_GET_NAME:
		b := c.bytesAt(value, linux.TASK_COMM_LEN)
		clear(b)
		copy(b, c.commandName())
		return 0, nil
	case linux.PR_GET_SECCOMP:
		return 0, nil
	case linux.PR_SET_VMA, linux.PR_SET_PTRACER: // as on a Linux that was built without them; runtimes probe both
		return 0, linux.EINVAL
	}
	return c.unsupported(fmt.Sprint("option ", option), linux.EINVAL)
}

func checkArguments(valid bool) error {
	if !valid {
		return linux.EINVAL
	}
	return nil
}

func storeSetting(setting *uint64, value uint64, valid bool) (int64, error) {
	if valid {
		*setting = value
	}
	return 0, checkArguments(valid)
}

// kernelRelease is the version of Linux that a machine claims.
const kernelRelease = "6.1.0"

func getUname(c *call) (int64, error) {
	name := linux.Utsname{
		System: "Linux", Node: c.config.Name, Release: kernelRelease, Version: "#1 seedbed", Machine: "x86_64", Domain: "(none)",
	}
	name.Encode(c.bytes(0, linux.UtsnameSize))
	return 0, nil
}

func getSysinfo(c *call) (int64, error) {
	total := c.memory.Limit()
	linux.Encode(c.bytes(0, linux.SysinfoSize), linux.Sysinfo{
		UptimeSeconds: int64(c.Elapsed() / time.Second),
		TotalRAM:      total,
		FreeRAM:       total - min(c.memory.Size(), total),
		Processes:     uint16(len(c.processes)),
		UnitBytes:     1,
	})
	return 0, nil
}

func getUsage(c *call) (int64, error) {
	who, usageAddress := c.int32(0), c.args[1]
	usage := linux.Rusage{MaxResidentKiB: c.memory.Size() >> 10}
	switch who {
	case linux.RUSAGE_SELF:
		usage.UserTime = linux.NewTimeval(c.cpu)
	case linux.RUSAGE_THREAD:
		usage.UserTime = linux.NewTimeval(c.thread.cpuTime())
	case linux.RUSAGE_CHILDREN:
		usage = linux.Rusage{UserTime: linux.NewTimeval(c.childrenCPU)}
	default:
		return 0, linux.EINVAL
	}
	linux.Encode(c.bytesAt(usageAddress, linux.RusageSize), usage)
	return 0, nil
}

func getRandom(c *call) (int64, error) {
	const sources = linux.GRND_RANDOM | linux.GRND_INSECURE
	address, length, flags := c.args[0], c.args[1], c.int32(2)
	if flags&^(sources|linux.GRND_NONBLOCK) != 0 || flags&sources == sources {
		return 0, linux.EINVAL
	}
	return int64(c.FillRandom(c.bytesAt(address, length))), nil
}

// FillRandom fills b from the node's stream of randomness, and returns its length.
func (m *Machine) FillRandom(b []byte) int {
	for at := 0; at < len(b); at += 8 {
		var word [8]byte
		binary.LittleEndian.PutUint64(word[:], m.Rand().Uint64())
		copy(b[at:], word[:])
	}
	return len(b)
}

// limit is a resource limit. Only those of open files and of a file's size are enforced.
type limit struct{ soft, hard uint64 }

const (
	resources       = 16
	limitOfFileSize = 1
	limitOfStack    = 3
	limitOfFiles    = 7
	unlimited       = 1<<64 - 1
	maxOpenFiles    = 1 << 20
)

func defaultLimits() (limits [resources]limit) {
	for i := range limits {
		limits[i] = limit{unlimited, unlimited}
	}
	limits[limitOfStack].soft = 8 << 20
	limits[limitOfFiles] = limit{maxOpenFiles, maxOpenFiles}
	return limits
}

func getLimit(c *call) (int64, error) {
	resource, oldAddress := uint32(c.args[0]), c.args[1]
	return c.exchangeLimit(c.Process, resource, 0, oldAddress)
}

func setLimit(c *call) (int64, error) {
	resource, newAddress := uint32(c.args[0]), c.args[1]
	return c.exchangeLimit(c.Process, resource, newAddress, 0)
}

func exchangeLimitOfProcess(c *call) (int64, error) {
	pid, resource, newAddress, oldAddress := c.int32(0), uint32(c.args[1]), c.args[2], c.args[3]
	target, err := c.findTarget(pid)
	switch {
	case err != nil:
		return 0, err
	case !c.mayAdjust(target):
		return 0, linux.EPERM
	}
	return c.exchangeLimit(target, resource, newAddress, oldAddress)
}

// exchangeLimit sets a limit from one address, and stores its previous value at another. Either may be 0.
func (c *call) exchangeLimit(target *Process, resource uint32, newAddress, oldAddress uint64) (int64, error) {
	if resource >= resources {
		return 0, linux.EINVAL
	}
	old := target.limits[resource]
	if newAddress != 0 {
		next, _ := linux.Decode[linux.Rlimit](c.bytesAt(newAddress, linux.RlimitSize))
		switch {
		case next.Soft > next.Hard:
			return 0, linux.EINVAL
		case resource == limitOfFiles && next.Hard > maxOpenFiles, next.Hard > old.hard && !c.credentials.isPrivileged():
			return 0, linux.EPERM
		}
		target.limits[resource] = limit{next.Soft, next.Hard}
	}
	if oldAddress != 0 {
		linux.Encode(c.bytesAt(oldAddress, linux.RlimitSize), linux.Rlimit{Soft: old.soft, Hard: old.hard})
	}
	return 0, nil
}
