//go:build linux && amd64

package native

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

var segmentCalls = handlers{
	unix.SYS_SHMGET: (*thread).getSegment,
	unix.SYS_SHMAT:  (*thread).attachSegment,
	unix.SYS_SHMDT:  (*thread).detachSegment,
	unix.SYS_SHMCTL: (*thread).controlSegment,
}

// segment is shared memory of System V. It outlives its creator: PostgreSQL counts its attachments to see whether an earlier server is gone.
type segment struct {
	id      int32
	status  unix.SysvShmDesc
	backing *backing // the segment holds a reference until it is removed
}

const (
	maxSegments    = 256
	permissionBits = 0o777
	removedMode    = 0o1000 // SHM_DEST
)

func (s *System) findSegment(matches func(*segment) bool) *segment {
	if i := slices.IndexFunc(s.segments, matches); i >= 0 {
		return s.segments[i]
	}
	return nil
}

func (t *thread) getSegment() (int64, error) {
	const hugePages, exclusive = 0o4000, unix.IPC_CREAT | unix.IPC_EXCL
	key, size, flags := int32(t.args[0]), t.args[1], t.int(2)
	s := t.system
	g := s.findSegment(func(g *segment) bool { return key != unix.IPC_PRIVATE && g.status.Perm.Key == key })
	switch {
	case g != nil && flags&exclusive == exclusive:
		return 0, unix.EEXIST
	case g != nil && size > g.status.Segsz:
		return 0, unix.EINVAL
	case g != nil:
		return int64(g.id), t.process.checkIPCAccess(&g.status.Perm, uint32(flags))
	case key != unix.IPC_PRIVATE && flags&unix.IPC_CREAT == 0:
		return 0, unix.ENOENT
	case size == 0:
		return 0, unix.EINVAL
	case flags&hugePages != 0 || size > t.process.program.command.MemoryLimit:
		return 0, unix.ENOMEM
	case len(s.segments) >= maxSegments:
		return 0, unix.ENOSPC
	}
	s.lastIPCID++
	g = &segment{id: s.lastIPCID, status: unix.SysvShmDesc{Segsz: size, Cpid: int32(t.process.pid), Perm: t.process.newIPCOwner(key, flags)}}
	g.backing = &backing{references: 1, name: fmt.Sprintf("/SYSV%08x (deleted)", uint32(key)), memory: stub.NewShared(int64(roundUp(size)))}
	g.backing.onFree = func() { s.segments = without(s.segments, g) }
	s.segments = append(s.segments, g)
	return int64(g.id), nil
}

// accessSegment returns the segment of the first argument, if the caller has some permissions, given as the bits for others.
func (t *thread) accessSegment(permissions uint32) (*segment, error) {
	id := int32(t.args[0])
	g := t.system.findSegment(func(g *segment) bool { return g.id == id })
	if g == nil {
		return nil, unix.EINVAL
	}
	return g, t.process.checkIPCAccess(&g.status.Perm, permissions)
}

func (t *thread) attachSegment() (int64, error) {
	address, flags := t.args[1], t.int(2)
	if flags&^(unix.SHM_RDONLY|unix.SHM_RND) != 0 {
		return t.unsupported("flags", unix.EINVAL)
	}
	protection, permissions := uint32(readWrite), uint32(unix.S_IROTH|unix.S_IWOTH)
	if flags&unix.SHM_RDONLY != 0 {
		protection, permissions = unix.PROT_READ, unix.S_IROTH
	}
	g, err := t.accessSegment(permissions)
	if err != nil {
		return 0, err
	}
	if flags&unix.SHM_RND != 0 {
		address = roundDown(address)
	}
	length := roundUp(g.status.Segsz)
	start, err := t.process.space.chooseAddress(address, length, 0)
	if err != nil || address != 0 && start != address {
		return 0, unix.EINVAL
	}
	a := area{start: start, end: start + length, attributes: attributes{backing: g.backing, protection: protection, shared: true}}
	if err := t.process.reserve(a); err != nil {
		return 0, err
	}
	t.process.space.mapArea(a)
	g.status.Lpid = int32(t.process.pid)
	return int64(start), nil
}

func (t *thread) detachSegment() (int64, error) {
	address := t.args[0]
	s := t.process.space
	first := s.areaAt(address)
	g := t.system.findSegment(func(g *segment) bool { return first != nil && g.backing == first.backing })
	if g == nil || first.start-first.offset != address {
		return 0, unix.EINVAL
	}
	for _, a := range s.slice(address, address+roundUp(g.status.Segsz)) {
		if a.backing == g.backing {
			s.unmap(a.start, a.end)
		}
	}
	return 0, nil
}

func (t *thread) controlSegment() (int64, error) {
	command, buffer := t.int(1), t.args[2]
	if command != unix.IPC_STAT && command != unix.IPC_SET && command != unix.IPC_RMID {
		return t.unsupported(fmt.Sprint("command ", command), unix.EINVAL)
	}
	g, err := t.accessSegment(0)
	if err != nil {
		return 0, err
	}
	if command != unix.IPC_STAT {
		return 0, t.changeIPCObject(&g.status.Perm, command, buffer, g.remove)
	}
	if err := t.process.checkIPCAccess(&g.status.Perm, unix.S_IROTH); err != nil {
		return 0, err
	}
	g.status.Nattch = uint64(g.backing.references)
	if !g.isRemoved() {
		g.status.Nattch--
	}
	store(t, buffer, g.status)
	return 0, nil
}

func (g *segment) isRemoved() bool { return g.status.Perm.Mode&removedMode != 0 }

// remove frees the key at once, and the memory after its last attachment.
func (g *segment) remove() {
	if !g.isRemoved() {
		g.status.Perm.Mode |= removedMode
		g.status.Perm.Key = unix.IPC_PRIVATE
		g.backing.release()
	}
}

// The rest is common to segments and semaphores.

func (p *process) newIPCOwner(key int32, flags int) unix.SysvIpcPerm {
	user := p.kernel.Credentials()
	return unix.SysvIpcPerm{
		Key: key, Mode: uint32(flags & permissionBits),
		Uid: user.EffectiveUID, Gid: user.EffectiveGID, Cuid: user.EffectiveUID, Cgid: user.EffectiveGID,
	}
}

// checkIPCAccess fails unless the process has each permission that a mode has for anybody.
func (p *process) checkIPCAccess(owner *unix.SysvIpcPerm, mode uint32) error {
	const groupShift, userShift = 3, 6
	wanted := (mode | mode>>groupShift | mode>>userShift) & unix.S_IRWXO
	switch user := p.kernel.Credentials(); {
	case user.EffectiveUID == 0:
		return nil
	case user.EffectiveUID == owner.Uid || user.EffectiveUID == owner.Cuid:
		wanted <<= userShift
	case user.EffectiveGID == owner.Gid || slices.Contains(user.Groups, owner.Gid):
		wanted <<= groupShift
	}
	if owner.Mode&wanted != wanted {
		return unix.EACCES
	}
	return nil
}

// changeIPCObject performs IPC_SET or IPC_RMID.
func (t *thread) changeIPCObject(owner *unix.SysvIpcPerm, command int, buffer uint64, remove func()) error {
	if user := t.process.kernel.Credentials().EffectiveUID; user != 0 && user != owner.Uid && user != owner.Cuid {
		return unix.EPERM
	}
	if command == unix.IPC_RMID {
		remove()
		return nil
	}
	next := load[unix.SysvIpcPerm](t, buffer)
	owner.Uid, owner.Gid = next.Uid, next.Gid
	owner.Mode = owner.Mode&^permissionBits | next.Mode&permissionBits
	return nil
}
