//go:build linux && amd64

package native

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// signalFrame is Linux's struct rt_sigframe with the floating-point state behind it. Its size is the same on every host.
type signalFrame struct {
	returnAddress uint64
	context       stub.Context
	info          stub.SignalInfo
	_             [16]byte // aligns the frame as for a call, given that floats is aligned
	floats        stub.PortableFloatState
}

const (
	minSignalStack = 2048

	// Flags of a stub.SignalStack.
	stackInUse    = 1
	stackDisabled = 2
)

func (t *thread) isOnSignalStack() bool {
	return t.registers.SP > t.signalStack.Base && t.registers.SP-t.signalStack.Base <= t.signalStack.Size
}

func (t *thread) describeSignalStack() stub.SignalStack {
	stack := t.signalStack
	if stack.Size == 0 {
		stack.Flags = stackDisabled
	} else if t.isOnSignalStack() {
		stack.Flags = stackInUse
	}
	return stack
}

// enterHandler saves the thread's state on its stack, and makes it call the signal's handler. context has the details of a fault.
func (t *thread) enterHandler(info stub.SignalInfo, context stub.Context) {
	t.lastHandled = unix.Signal(info.Signal)
	const redZone, floatAlignment, directionFlag, userCode, userStack = 128, 64, 1 << 10, 0x33, 0x2b
	signal := unix.Signal(info.Signal)
	action := &t.process.actions[signal]
	r := &t.registers

	top := r.SP - redZone
	if action.Flags&stub.OnStack != 0 && t.signalStack.Size != 0 && !t.isOnSignalStack() {
		top = t.signalStack.Base + t.signalStack.Size
	}
	context.SetRegisters(r)
	context.CS, context.SS = userCode, userStack
	context.Stack = t.describeSignalStack()
	context.FloatState = (top - uint64(unsafe.Sizeof(stub.PortableFloatState{}))) &^ (floatAlignment - 1)
	context.Mask = uint64(t.mask)
	if t.savedMask != nil {
		context.Mask = uint64(*t.savedMask)
		t.savedMask = nil
	}
	frame := signalFrame{returnAddress: action.Restorer, context: context, info: info, floats: t.floatState().Portable()}
	address := context.FloatState - uint64(unsafe.Offsetof(frame.floats))
	overflows := t.isOnSignalStack() && address <= t.signalStack.Base
	if overflows || !t.process.space.host.Write(address, stub.BytesOf(&frame)) {
		t.dieOf(unix.SIGSEGV)
		return
	}

	r.IP = action.Handler
	r.SP = address
	r.DI = uint64(signal)
	r.SI = address + uint64(unsafe.Offsetof(frame.info))
	r.DX = address + uint64(unsafe.Offsetof(frame.context))
	r.AX = 0
	r.Flags &^= directionFlag
	t.floatState().SetPortable(nil)
	t.spun = false

	t.mask |= signalSet(action.Mask)
	if action.Flags&stub.NoDefer == 0 {
		t.mask |= setOf(signal)
	}
	if action.Flags&stub.ResetHandler != 0 {
		action.Handler = defaultAction
	}
}

// returnFromHandler restores the state in the frame, which the handler may have edited.
func (t *thread) returnFromHandler() (int64, error) {
	host := t.process.space.host
	var context stub.Context
	var floats *stub.PortableFloatState
	ok := host.Read(t.registers.SP, stub.BytesOf(&context))
	if ok && context.FloatState != 0 {
		floats = new(stub.PortableFloatState)
		ok = host.Read(context.FloatState, stub.BytesOf(floats))
	}
	if !ok {
		t.dieOf(unix.SIGSEGV)
		return 0, nil
	}
	context.CopyRegistersTo(&t.registers)
	t.floatState().SetPortable(floats)
	t.mask = signalSet(context.Mask) &^ unblockable
	return int64(t.registers.AX), nil
}

func (t *thread) exchangeSignalStack() (int64, error) {
	const autoDisarm = 1 << 31
	newAddress, oldAddress := t.args[0], t.args[1]
	old := t.describeSignalStack()
	if newAddress != 0 {
		switch stack := load[stub.SignalStack](t, newAddress); {
		case old.Flags == stackInUse:
			return 0, unix.EPERM
		case stack.Flags&autoDisarm != 0:
			return t.unsupported("SS_AUTODISARM", unix.EINVAL)
		case stack.Flags > stackDisabled:
			return 0, unix.EINVAL
		case stack.Flags == stackDisabled:
			t.signalStack = stub.SignalStack{}
		case stack.Size < minSignalStack:
			return 0, unix.ENOMEM
		default:
			t.signalStack = stub.SignalStack{Base: stack.Base, Size: stack.Size}
		}
	}
	storeUnlessNull(t, oldAddress, old)
	return 0, nil
}
