package kernel

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

var processCalls = handlers{
	"exit":              exitProcess,
	"exit_group":        exitProcess,
	"getpid":            getPID,
	"gettid":            getPID,
	"getpgrp":           getPID,
	"getpgid":           getPID,
	"getsid":            getPID,
	"getppid":           func(*call) (int64, error) { return 1, nil },
	"getuid":            returnZero,
	"geteuid":           returnZero,
	"getgid":            returnZero,
	"getegid":           returnZero,
	"getgroups":         returnZero,
	"getresuid":         getIDs,
	"getresgid":         getIDs,
	"setpgid":           returnZero,
	"setpriority":       returnZero,
	"getpriority":       func(*call) (int64, error) { return 20, nil }, // 20 minus the nice value
	"sched_yield":       returnZero,
	"sched_setaffinity": returnZero,
	"sched_getaffinity": getAffinity,
	"membarrier":        returnZero,
	"wait4":             failWithoutChild,
	"waitid":            failWithoutChild,
	"prctl":             controlProcess,
	"pidfd_open":        func(*call) (int64, error) { return 0, linux.ENOSYS }, // as before Linux 5.3; package os only probes it
	"uname":             getUname,
	"sysinfo":           getSysinfo,
	"getrusage":         getUsage,
	"getrandom":         func(c *call) (int64, error) { return int64(c.FillRandom(c.buffer(0))), nil },
	"getrlimit":         func(c *call) (int64, error) { return c.exchangeLimit(c.args[0], 0, c.args[1]) },
	"setrlimit":         func(c *call) (int64, error) { return c.exchangeLimit(c.args[0], c.args[1], 0) },
	"prlimit64":         func(c *call) (int64, error) { return c.exchangeLimit(c.args[1], c.args[2], c.args[3]) },
}

func returnZero(*call) (int64, error)       { return 0, nil }
func failWithoutChild(*call) (int64, error) { return 0, linux.ECHILD }
func getPID(c *call) (int64, error)         { return int64(c.pid), nil }
func exitProcess(c *call) (int64, error)    { panic(&Exit{Code: int(c.args[0] & 0xff)}) }

func getIDs(c *call) (int64, error) {
	for i := range 3 {
		c.putUint32(i, 0)
	}
	return 0, nil
}

func getAffinity(c *call) (int64, error) {
	const size = 8
	if c.args[1] < size {
		return 0, linux.EINVAL
	}
	c.putUint64(2, 1)
	return size, nil
}

// settings are the values of prctl. They can be read back, and restrict nothing.
type settings struct {
	undumpable      bool
	noNewPrivileges int64
	name            string // empty until it is set
}

func controlProcess(c *call) (int64, error) {
	const getDumpable, setDumpable, setName, getName, setNoNewPrivileges, getNoNewPrivileges = 3, 4, 15, 16, 38, 39
	switch s, option := &c.settings, c.int32(0); {
	case option == setDumpable && c.args[1] > 1, option == setNoNewPrivileges && c.args[1] != 1:
		return 0, linux.EINVAL
	case option == setDumpable:
		s.undumpable = c.args[1] == 0
	case option == getDumpable && s.undumpable:
	case option == getDumpable:
		return 1, nil
	case option == setNoNewPrivileges:
		s.noNewPrivileges = 1
	case option == getNoNewPrivileges:
		return s.noNewPrivileges, nil
	case option == setName:
		name, err := c.string(1)
		s.name = name
		return 0, err
	case option == getName:
		b := c.bytes(1, longestCommandName+1)
		clear(b[copy(b, c.commandName()):])
	default:
		return c.unsupported(fmt.Sprint("option ", option), linux.EINVAL)
	}
	return 0, nil
}

// kernelRelease is the version of Linux that a machine claims.
const kernelRelease = "6.1.0"

func getUname(c *call) (int64, error) {
	const field = 65
	b := c.bytes(0, 6*field)
	clear(b)
	for i, text := range [...]string{"Linux", c.config.Name, kernelRelease, "#1 seedbed", "x86_64", "(none)"} {
		copy(b[i*field:][:field-1], text)
	}
	return 0, nil
}

func getSysinfo(c *call) (int64, error) {
	b := c.bytes(0, 112)
	clear(b)
	binary.LittleEndian.PutUint64(b, uint64(c.Elapsed()/time.Second))
	binary.LittleEndian.PutUint64(b[32:], c.memory.Limit())
	binary.LittleEndian.PutUint64(b[40:], c.memory.Limit()-c.memory.Size())
	b[80], b[104] = 1, 1 // processes, and bytes in the unit of memory
	return 0, nil
}

func getUsage(c *call) (int64, error) {
	const self, thread, children = 0, 1, -1
	who := c.int32(0)
	if who != self && who != thread && who != children {
		return 0, linux.EINVAL
	}
	b := c.bytes(1, 144)
	clear(b)
	if who != children {
		linux.EncodeTimeval(b, c.cpu)
		binary.LittleEndian.PutUint64(b[32:], c.memory.Size()>>10)
	}
	return 0, nil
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

// limit is a resource limit. Only that of open files is enforced.
type limit struct{ soft, hard uint64 }

const (
	resources     = 16
	limitOfStack  = 3
	limitOfFiles  = 7
	unlimited     = 1<<64 - 1
	mostOpenFiles = 1 << 20
)

func defaultLimits() (limits [resources]limit) {
	for i := range limits {
		limits[i] = limit{unlimited, unlimited}
	}
	limits[limitOfStack].soft = 8 << 20
	limits[limitOfFiles] = limit{mostOpenFiles, mostOpenFiles}
	return limits
}

// exchangeLimit sets a limit from one address, and stores its previous value at another. Either may be 0.
func (c *call) exchangeLimit(resource, from, to uint64) (int64, error) {
	if resource >= resources {
		return 0, linux.EINVAL
	}
	old := c.limits[resource]
	if from != 0 {
		b := c.bytesAt(from, 16)
		next := limit{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])}
		switch {
		case next.soft > next.hard:
			return 0, linux.EINVAL
		case resource == limitOfFiles && next.hard > mostOpenFiles:
			return 0, linux.EPERM
		}
		c.limits[resource] = next
	}
	if to != 0 {
		b := c.bytesAt(to, 16)
		binary.LittleEndian.PutUint64(b, old.soft)
		binary.LittleEndian.PutUint64(b[8:], old.hard)
	}
	return 0, nil
}
