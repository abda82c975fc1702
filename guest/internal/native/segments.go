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
		return int64(g.id), nil
	case key != unix.IPC_PRIVATE && flags&unix.IPC_CREAT == 0:
		return 0, unix.ENOENT
	case size == 0:
		return 0, unix.EINVAL
	case flags&hugePages != 0 || size > t.process.program.command.MemoryLimit:
		return 0, unix.ENOMEM
	case len(s.segments) >= maxSegments:
		return 0, unix.ENOSPC
	}
	s.lastSegment++
	user := t.process.kernel.Credentials()
	g = &segment{id: s.lastSegment, status: unix.SysvShmDesc{Segsz: size, Cpid: int32(t.process.pid), Perm: unix.SysvIpcPerm{
		Key: key, Uid: user.EffectiveUID, Gid: user.EffectiveGID, Cuid: user.EffectiveUID, Cgid: user.EffectiveGID, Mode: uint32(flags & permissionBits),
	}}}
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
	user, owner := t.process.kernel.Credentials(), g.status.Perm
	switch {
	case user.EffectiveUID == 0:
		permissions = 0
	case user.EffectiveUID == owner.Uid:
		permissions <<= 6
	case user.EffectiveGID == owner.Gid || slices.Contains(user.Groups, owner.Gid):
		permissions <<= 3
	}
	if owner.Mode&permissions != permissions {
		return nil, unix.EACCES
	}
	return g, nil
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
	if command != unix.IPC_STAT && command != unix.IPC_RMID {
		return t.unsupported(fmt.Sprint("command ", command), unix.EINVAL)
	}
	g, err := t.accessSegment(unix.S_IROTH)
	if err != nil {
		return 0, err
	}
	if command == unix.IPC_STAT {
		g.status.Nattch = uint64(g.backing.references)
		if !g.isRemoved() {
			g.status.Nattch--
		}
		store(t, buffer, g.status)
		return 0, nil
	}
	if user := t.process.kernel.Credentials().EffectiveUID; user != 0 && user != g.status.Perm.Uid {
		return 0, unix.EPERM
	}
	g.remove()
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
