//go:build linux && amd64

package native

import (
	"debug/elf"
	"encoding/binary"
	"path"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// load gives a process without an address space a new one with a program, and makes t its first thread. Libraries are left to the
// program's own dynamic loader.
func (t *thread) load(im *image) {
	const interruptsEnabled = 0x202
	p := t.process
	heap := im.main.base + im.main.End
	p.space = &space{host: t.system.runner.NewProcess(), users: 1, heap: &backing{name: "[heap]"}, heapStart: heap, heapEnd: heap}
	p.kernel.ReplaceImage(im.main.backing.file, path.Base(im.path), im.args, im.env)

	first := im.main
	p.space.mapObject(im.main)
	if im.interpreter != nil {
		first = im.interpreter
		p.space.mapObject(im.interpreter)
	}
	protection := uint32(readWrite)
	if im.main.ExecutableStack {
		protection = allProtections
	}
	p.space.mapZeros(stackEnd-stackSize, stackEnd, protection, stackName)
	p.growStack()

	t.registers = cpu.Registers{IP: first.base + first.Entry, SP: p.writeInitialStack(im), Flags: interruptsEnabled}
	t.savedFloats = stub.NewFloatState()
	t.signalStack = stub.SignalStack{}
	t.chargeUpTo(maxExecCost)
}

func (s *space) mapObject(o *object) {
	for _, segment := range o.Segments {
		start := o.base + segment.Address
		protection := normalizeProtection(segment.Protection)
		zerosStart := roundDown(start)
		if segment.FileSize > 0 {
			fileEnd := start + segment.FileSize
			zerosStart = roundUp(fileEnd)
			s.mapArea(area{
				start: roundDown(start), end: zerosStart, offset: roundDown(segment.Offset),
				attributes: attributes{backing: o.backing, protection: protection},
			})
			if segment.MemorySize > segment.FileSize && protection&unix.PROT_WRITE != 0 {
				s.host.Write(fileEnd, make([]byte, zerosStart-fileEnd)) // the rest of the page shows the file's next section
			}
		}
		s.mapZeros(zerosStart, roundUp(start+segment.MemorySize), protection, "")
	}
}

// Types of entries in the auxiliary vector.
const (
	auxEnd            = 0
	auxHeaders        = 3
	auxHeaderSize     = 4
	auxHeaderCount    = 5
	auxPageSize       = 6
	auxLoaderBase     = 7
	auxEntry          = 9
	auxUID            = 11
	auxEffectiveUID   = 12
	auxGID            = 13
	auxEffectiveGID   = 14
	auxPlatform       = 15
	auxClockTicks     = 17
	auxSecure         = 23
	auxRandom         = 25
	auxPath           = 31
	auxVDSO           = 33
	auxMinSignalStack = 51
)

// writeInitialStack writes the arguments, the environment and the auxiliary vector, and returns the stack pointer.
func (p *process) writeInitialStack(im *image) uint64 {
	const randomBytes, stackAlignment, ticksPerSecond = 16, 16, 100
	top := uint64(stackEnd - pointerBytes)
	push := func(list ...string) (addresses []uint64) {
		var block []byte
		for _, text := range list {
			top -= uint64(len(text)) + 1
		}
		for _, text := range list {
			addresses = append(addresses, top+uint64(len(block)))
			block = append(block, text+"\x00"...)
		}
		p.space.host.Write(top, block)
		return append(addresses, 0)
	}
	random := make([]byte, randomBytes)
	p.kernel.FillRandom(random)
	pathAddress := push(im.path)[0]
	env := push(im.env...)
	args := push(im.args...) // directly below the environment, since setproctitle overwrites both as one
	platformAddress := push("x86_64")[0]
	randomAddress := push(string(random))[0]

	var loaderBase, secure uint64
	if im.interpreter != nil {
		loaderBase = im.interpreter.base
	}
	user := p.kernel.Credentials()
	if user.UID != user.EffectiveUID || user.GID != user.EffectiveGID {
		secure = 1
	}
	p.space.auxiliary = []uint64{
		auxVDSO, stub.VDSOAddress, auxMinSignalStack, minSignalStack, auxPageSize, pageSize, auxClockTicks, ticksPerSecond,
		auxHeaders, im.main.base + im.main.Headers, auxHeaderSize, uint64(binary.Size(elf.Prog64{})), auxHeaderCount, im.main.HeaderCount,
		auxLoaderBase, loaderBase, auxEntry, im.main.base + im.main.Entry,
		auxUID, uint64(user.UID), auxEffectiveUID, uint64(user.EffectiveUID), auxGID, uint64(user.GID), auxEffectiveGID, uint64(user.EffectiveGID),
		auxSecure, secure, auxRandom, randomAddress, auxPath, pathAddress, auxPlatform, platformAddress, auxEnd, 0,
	}
	vectors := binary.LittleEndian.AppendUint64(nil, uint64(len(im.args)))
	for _, vector := range [][]uint64{args, env, p.space.auxiliary} {
		vectors, _ = binary.Append(vectors, binary.LittleEndian, vector) // fails only for other types
	}
	top = (top - uint64(len(vectors))) &^ (stackAlignment - 1)
	p.space.host.Write(top, vectors)
	return top
}
