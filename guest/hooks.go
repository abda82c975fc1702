package guest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/intrinsic"
	"github.com/seedbed-sim/seedbed/guest/internal/wasm"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// Hooks are added to the WebAssembly rather than to Go's library, so a program's memory and counted work are the same
// with and without them. A run differs only from its first switch on.

// Bits of the global that enables hooks.
const (
	gateRuntime = 1 << iota // the runtime makes goroutines runnable, and runs them
	gateParked              // it looks for work, which matters while the host has taken goroutines from it
	gateSync
	gateCalls
	gateIntrinsics
	gateReleases
	gateTests
)

// role is what a function means to the host.
type role uint8

const (
	roleNone role = iota
	roleSync
	roleAtomic // an assembly stub that jumps to the runtime's implementation
	roleCall
	roleSlowUnlock // the rest of an inlined unlock, which wakes a waiter
	roleEmpty      // a function without arguments or effects
	roleTimer
	roleExit
	roleGoexit
	roleStatus
	roleExecute
	roleFindWork
	roleIdle
	rolePoll
	roleSchedule
	roleMorestack
	roleIntrinsic
	roles
)

var gates = [roles]byte{
	roleSync: gateSync, roleAtomic: gateSync, roleCall: gateCalls, roleSlowUnlock: gateReleases,
	roleTimer: gateRuntime, roleStatus: gateRuntime, roleExecute: gateRuntime, roleExit: gateRuntime,
	roleFindWork: gateParked, roleIdle: gateParked, rolePoll: gateParked | gateTests,
	roleIntrinsic: gateIntrinsics,
}

// runtimeFunctions are in every program.
var runtimeFunctions = [roles]string{
	roleStatus: "runtime.casgstatus", roleExecute: "runtime.execute", roleFindWork: "runtime.stockFindRunnable",
	roleIdle: "runtime.stealWork", rolePoll: "runtime.stockNetpoll", roleGoexit: "runtime.goexit1",
	roleSchedule: "runtime.schedule", roleMorestack: "runtime.morestack", roleEmpty: "runtime.publicationBarrier",
}

// timerFunctions run when a timer fires.
var timerFunctions = []string{"runtime.goroutineReady", "time.sendTime", "time.goFunc"}

// statements are the synchronizing statements, by the function that the compiler calls for them.
var statements = map[string]string{
	"runtime.chansend1": "a send", "runtime.chanrecv1": "a receive", "runtime.chanrecv2": "a receive",
	"runtime.selectgo": "select", "runtime.selectnbsend": "select", "runtime.selectnbrecv": "select",
	"runtime.closechan": "close", "runtime.chanlen": "len", "runtime.newproc": "a go statement",
}

// syncPrefixes begin the names of the library's synchronizing functions.
var syncPrefixes = []string{
	"sync.", "sync/atomic.", "internal/sync.", "context.", "io.(*pipe)", "io.(*Pipe",
	"time.(*Timer)", "time.(*Ticker)", "time.stopTimer", "time.resetTimer",
}

// hookTable describes a program's functions, by their index in its code.
type hookTable struct {
	roles   []role
	isUser  []bool        // it is outside the standard library
	entries [roles]uint64 // of runtimeFunctions

	intrinsics []*intrinsic.Function
}

func entryOf(function int) uint64 { return uint64(firstFunction+function) << 16 }
func functionAt(pc uint64) int    { return int(pc>>16) - firstFunction }

// findHooks decides from the program's symbols which functions have a hook.
func (i *image) findHooks() (err error) {
	if i.symbols, err = unwind.NewTable(i.data); err != nil {
		return err
	}
	t, intrinsics := &i.hookTable, intrinsic.ForRelease(i.release)
	for function, body := range i.module.Bodies {
		f := i.symbols.DescribeFunction(entryOf(function))
		r := findRole(f)
		if t.intrinsics = append(t.intrinsics, intrinsics[f.Function]); t.intrinsics[function] != nil {
			r = roleIntrinsic
		}
		hook := wasm.NewHook(gates[r], body)
		hook.IsPoint = r == roleSync || r == roleAtomic || r == roleCall
		hook.CanObserve = r == roleSync || r == roleAtomic || r == roleSlowUnlock
		i.module.Hooks = append(i.module.Hooks, hook)
		t.roles = append(t.roles, r)
		t.isUser, t.entries[r] = append(t.isUser, isUserCode(f)), entryOf(function)
	}
	i.module.UserCode = append(make([]bool, firstFunction), t.isUser...)
	for r, name := range runtimeFunctions {
		if name != "" && t.entries[r] == 0 {
			return fmt.Errorf("its runtime has no function %s, so its release of Go is not supported", name)
		}
	}
	return nil
}

// setGate enables these hooks, and those of intrinsics.
func (g *process) setGate(gate int) {
	if g.program.level != optimizeOff {
		gate |= gateIntrinsics
	}
	g.instance.globals[g.program.image.module.Gate].Set(uint64(gate))
}

func (g *process) dispatchHook(function int) uint64 {
	if function&wasm.AfterReturn != 0 {
		return g.preemptor.maybePreemptAfter(function &^ wasm.AfterReturn)
	}
	if t := &g.program.image.hookTable; t.roles[function] == roleIntrinsic {
		return g.runIntrinsic(t.intrinsics[function])
	}
	return g.preemptor.handleHook(function)
}

func isUserCode(f unwind.Frame) bool { return strings.HasSuffix(f.File, ".go") && !f.IsStandard() }

func findRole(f unwind.Frame) role {
	name := f.Function
	switch {
	case isUserCode(f) && strings.Contains(f.File, "@"): // a dependency
		return roleNone
	case isUserCode(f):
		return roleCall
	case f.File == "sync/atomic/asm.s":
		return roleAtomic
	case name == "syscall.Exit":
		return roleExit
	case slices.Contains(timerFunctions, name):
		return roleTimer
	case name == "internal/sync.(*Mutex).unlockSlow" || name == "sync.(*RWMutex).rUnlockSlow":
		return roleSlowUnlock
	case strings.HasSuffix(name, "Slow") || strings.Contains(name, "runtime_proc"):
		return roleNone // the operation has had its switch point, or must not have one
	case statements[name] != "" || slices.ContainsFunc(syncPrefixes, func(p string) bool { return strings.HasPrefix(name, p) }):
		return roleSync
	}
	return role(max(slices.Index(runtimeFunctions[:], name), 0))
}
