package kernel

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// credentials are the IDs of a process; credentials(7) has the rules. The zero value is root.
//
// Linux keeps them for each thread, and C libraries repeat a call on every thread. One set for the process gives the same result,
// since a call that has succeeded succeeds again and changes nothing more.
type credentials struct {
	ids    [idKinds]idSet
	groups []uint32 // sorted, and never modified in place, since forks share it
	// fileUser is the identity for permission checks, nil for root. updateFileUser derives it after each change of the other fields.
	fileUser *vfs.User

	// With these, setpriv changes its groups after its user. exec clears them.
	keepCapabilities uint64 // PR_SET_KEEPCAPS: 0 or 1
	keptPermitted    bool   // the capabilities are permitted although no user ID is 0
	raisedEffective  bool   // capset has made them effective although the effective ID is not 0
}

// idKind selects the user IDs or the group IDs, which obey the same rules.
type idKind int

const (
	userIDs idKind = iota
	groupIDs
	idKinds
)

// idSet has the IDs of one kind. file follows effective, except after setfsuid or setfsgid.
type idSet struct{ real, effective, saved, file uint32 }

const (
	unchangedID = math.MaxUint32 // as an argument; it is never an ID
	idSize      = 4              // of uid_t and gid_t
)

func uniformIDs(id uint32) idSet        { return idSet{real: id, effective: id, saved: id, file: id} }
func (s idSet) contains(id uint32) bool { return id == s.real || id == s.effective || id == s.saved }

func replaceID(old, next uint32) uint32 {
	if next == unchangedID {
		return old
	}
	return next
}

func (c *credentials) isPrivileged() bool { return c.ids[userIDs].effective == 0 || c.raisedEffective }

// mayTake reports whether the process may pass an ID to setresuid or setresgid.
func (c *credentials) mayTake(kind idKind, id uint32) bool {
	return id == unchangedID || c.isPrivileged() || c.ids[kind].contains(id)
}

// assignIDs sets those IDs that are not unchangedID, without any check.
func (c *credentials) assignIDs(kind idKind, realID, effectiveID, savedID uint32) {
	s := &c.ids[kind]
	old := *s
	s.real = replaceID(s.real, realID)
	s.effective = replaceID(s.effective, effectiveID)
	s.saved = replaceID(s.saved, savedID)
	s.file = s.effective
	if kind == userIDs && old.contains(0) && *s != old {
		c.keptPermitted = c.keepCapabilities != 0 && !s.contains(0)
		c.raisedEffective = false
	}
	c.updateFileUser()
}

func (c *credentials) updateFileUser() {
	c.fileUser = c.newUser(c.ids[userIDs].file, c.ids[groupIDs].file)
	if c.raisedEffective {
		c.fileUser = nil
	}
}

// realUser is the identity for which access answers.
func (c *credentials) realUser() *vfs.User {
	return c.newUser(c.ids[userIDs].real, c.ids[groupIDs].real)
}

func (c *credentials) newUser(uid, gid uint32) *vfs.User {
	if uid == 0 {
		return nil
	}
	return &vfs.User{UID: uid, GID: gid, Groups: c.groups}
}

func (p *Process) fileUser() *vfs.User { return p.credentials.fileUser }

// fileOwner returns the IDs that the process's new files get.
func (p *Process) fileOwner() (uid, gid uint32) {
	return p.credentials.ids[userIDs].file, p.credentials.ids[groupIDs].file
}

// Credentials are the user and group IDs of a process.
type Credentials struct {
	UID, EffectiveUID, SavedUID uint32
	GID, EffectiveGID, SavedGID uint32
	Groups                      []uint32 // must not be modified
}

// Credentials returns the IDs of the process.
func (p *Process) Credentials() Credentials {
	user, group := p.credentials.ids[userIDs], p.credentials.ids[groupIDs]
	return Credentials{
		UID: user.real, EffectiveUID: user.effective, SavedUID: user.saved,
		GID: group.real, EffectiveGID: group.effective, SavedGID: group.saved,
		Groups: p.credentials.groups,
	}
}

// applyExecutable changes the IDs as execve does. Unless privileges are forbidden, the file may lend its owner and its group.
func (c *credentials) applyExecutable(n *vfs.Node, noNewPrivileges bool) {
	uid, gid := c.ids[userIDs].effective, c.ids[groupIDs].effective
	if !noNewPrivileges && n.PrivilegeBits()&linux.S_ISUID != 0 {
		uid = n.UID
	}
	if !noNewPrivileges && n.PrivilegeBits()&linux.S_ISGID != 0 {
		gid = n.GID
	}
	*c = credentials{ids: c.ids, groups: c.groups}
	c.assignIDs(userIDs, unchangedID, uid, uid)
	c.assignIDs(groupIDs, unchangedID, gid, gid)
}

var userCalls = handlers{
	"getuid":    userIDs.getReal,
	"getgid":    groupIDs.getReal,
	"geteuid":   userIDs.getEffective,
	"getegid":   groupIDs.getEffective,
	"getresuid": userIDs.getEach,
	"getresgid": groupIDs.getEach,
	"setuid":    userIDs.set,
	"setgid":    groupIDs.set,
	"setreuid":  userIDs.setRealAndEffective,
	"setregid":  groupIDs.setRealAndEffective,
	"setresuid": userIDs.setEach,
	"setresgid": groupIDs.setEach,
	"setfsuid":  userIDs.setForFiles,
	"setfsgid":  groupIDs.setForFiles,
	"getgroups": getGroups,
	"setgroups": setGroups,
	"capget":    getCapabilities,
	"capset":    setCapabilities,
}

func (kind idKind) getReal(c *call) (int64, error) { return int64(c.credentials.ids[kind].real), nil }

func (kind idKind) getEffective(c *call) (int64, error) {
	return int64(c.credentials.ids[kind].effective), nil
}

func (kind idKind) getEach(c *call) (int64, error) {
	ids := c.credentials.ids[kind]
	for arg, id := range [...]uint32{ids.real, ids.effective, ids.saved} {
		binary.LittleEndian.PutUint32(c.bytesAt(c.args[arg], idSize), id)
	}
	return 0, nil
}

func (kind idKind) set(c *call) (int64, error) {
	id := uint32(c.args[0])
	old := c.credentials.ids[kind]
	switch {
	case id == unchangedID:
		return 0, linux.EINVAL
	case c.credentials.isPrivileged():
		c.credentials.assignIDs(kind, id, id, id)
	case id == old.real || id == old.saved:
		c.credentials.assignIDs(kind, unchangedID, id, unchangedID)
	default:
		return 0, linux.EPERM
	}
	return 0, nil
}

func (kind idKind) setRealAndEffective(c *call) (int64, error) {
	realID, effectiveID := uint32(c.args[0]), uint32(c.args[1])
	old := c.credentials.ids[kind]
	maySetReal := realID == unchangedID || realID == old.real || realID == old.effective || c.credentials.isPrivileged()
	if !maySetReal || !c.credentials.mayTake(kind, effectiveID) {
		return 0, linux.EPERM
	}
	// Only a switch of the effective ID to the real one leaves a way back.
	savedID := old.saved
	if realID != unchangedID || effectiveID != unchangedID && effectiveID != old.real {
		savedID = replaceID(old.effective, effectiveID)
	}
	c.credentials.assignIDs(kind, realID, effectiveID, savedID)
	return 0, nil
}

func (kind idKind) setEach(c *call) (int64, error) {
	realID, effectiveID, savedID := uint32(c.args[0]), uint32(c.args[1]), uint32(c.args[2])
	own := &c.credentials
	if !own.mayTake(kind, realID) || !own.mayTake(kind, effectiveID) || !own.mayTake(kind, savedID) {
		return 0, linux.EPERM
	}
	own.assignIDs(kind, realID, effectiveID, savedID)
	return 0, nil
}

// setForFiles returns the previous ID, whether or not it succeeds.
func (kind idKind) setForFiles(c *call) (int64, error) {
	id := uint32(c.args[0])
	old := c.credentials.ids[kind].file
	if c.credentials.mayTake(kind, id) {
		c.credentials.ids[kind].file = replaceID(old, id)
		c.credentials.updateFileUser()
	}
	return int64(old), nil
}

func getGroups(c *call) (int64, error) {
	room, address := int(c.int32(0)), c.args[1]
	groups := c.credentials.groups
	switch {
	case room == 0: // the caller asks for the count
	case room < len(groups):
		return 0, linux.EINVAL
	default:
		b := c.bytesAt(address, uint64(idSize*len(groups)))
		for i, gid := range groups {
			binary.LittleEndian.PutUint32(b[idSize*i:], gid)
		}
	}
	return int64(len(groups)), nil
}

// setGroups replaces the supplementary groups, which Linux keeps sorted.
func setGroups(c *call) (int64, error) {
	count, address := uint32(c.args[0]), c.args[1]
	switch {
	case !c.credentials.isPrivileged():
		return 0, linux.EPERM
	case count > linux.NGROUPS_MAX:
		return 0, linux.EINVAL
	}
	var groups []uint32
	for b := range slices.Chunk(c.bytesAt(address, uint64(idSize*count)), idSize) {
		groups = append(groups, binary.LittleEndian.Uint32(b))
	}
	if slices.Contains(groups, unchangedID) {
		return 0, linux.EINVAL
	}
	slices.Sort(groups)
	c.credentials.groups = groups
	c.credentials.updateFileUser()
	return 0, nil
}

const allCapabilities = 1<<(linux.CAP_LAST_CAP+1) - 1

// capabilities returns sets that are each full or empty.
func (c *credentials) capabilities() (sets linux.Capabilities) {
	if c.isPrivileged() {
		sets.Effective = allCapabilities
	}
	if c.ids[userIDs].contains(0) || c.keptPermitted {
		sets.Permitted = allCapabilities
	}
	return sets
}

// readCapabilityHeader returns the process that a header names, and the size of the data. It answers an unknown version with the
// current one, and the size is then 0.
func (c *call) readCapabilityHeader(address uint64) (target *Process, size uint64, err error) {
	b := c.bytesAt(address, linux.CapabilityHeaderSize)
	header := linux.DecodeCapabilityHeader(b)
	switch header.Version {
	case linux.LINUX_CAPABILITY_VERSION_1:
		size = linux.CapabilityDataSize
	case linux.LINUX_CAPABILITY_VERSION_2, linux.LINUX_CAPABILITY_VERSION_3:
		size = 2 * linux.CapabilityDataSize
	default:
		header.Version = linux.LINUX_CAPABILITY_VERSION_3
		header.Encode(b)
		return nil, 0, linux.EINVAL
	}
	if header.PID < 0 {
		return nil, size, linux.EINVAL
	}
	for _, p := range c.processes {
		if header.PID == 0 && p == c.Process || slices.Contains(p.readStatus().Threads, int(header.PID)) {
			return p, size, nil
		}
	}
	return nil, size, linux.ESRCH
}

func getCapabilities(c *call) (int64, error) {
	headerAddress, dataAddress := c.args[0], c.args[1]
	target, size, err := c.readCapabilityHeader(headerAddress)
	switch {
	case dataAddress == 0: // the caller asks for the version
		return 0, nil
	case err != nil:
		return 0, err
	}
	target.credentials.capabilities().Encode(c.bytesAt(dataAddress, size))
	return 0, nil
}

// setCapabilities can only make the permitted set effective. To pretend to drop some would hide the failures that follow.
func setCapabilities(c *call) (int64, error) {
	headerAddress, dataAddress := c.args[0], c.args[1]
	target, size, err := c.readCapabilityHeader(headerAddress)
	switch {
	case size == 0:
		return 0, err
	case target != c.Process:
		return 0, linux.EPERM
	}
	wanted := linux.DecodeCapabilities(c.bytesAt(dataAddress, size))
	held := c.credentials.capabilities()
	switch {
	case wanted == held:
		return 0, nil
	case held.Permitted == 0 || wanted.Effective&^wanted.Permitted != 0:
		return 0, linux.EPERM
	case wanted == linux.Capabilities{Effective: allCapabilities, Permitted: allCapabilities}:
		c.credentials.raisedEffective = true
		c.credentials.updateFileUser()
		return 0, nil
	}
	return c.unsupported("a change of capabilities", linux.EPERM)
}

// User is an account of a machine.
type User struct {
	Name     string // empty for a number that /etc/passwd lacks
	UID, GID uint32
	Groups   []uint32 // supplementary, sorted
	Home     string
}

// Fields of a line of /etc/passwd and of /etc/group.
const (
	accountName  = 0
	accountID    = 2
	passwdGroup  = 3
	passwdHome   = 5
	groupMembers = 3
)

// LookUpUser resolves a value of Exec.User in the machine's /etc/passwd and /etc/group. As in Docker, a number needs no account, and
// then has the group 0 and the home "/"; and an explicit group replaces all of the account's.
func (m *Machine) LookUpUser(spec string) (User, error) {
	if spec == "" {
		return User{Name: "root", Home: "/root"}, nil
	}
	userName, groupName, hasGroup := strings.Cut(spec, ":")
	uid, account, ok := findAccount(m.fs.readAccounts("/etc/passwd", passwdHome), userName)
	if !ok {
		return User{}, fmt.Errorf("user %q is not in the node's /etc/passwd: give a name from there, a UID, or UID:GID", userName)
	}
	user := User{UID: uid, Home: "/"}
	if account != nil {
		user.Name = account[accountName]
		user.Home = account[passwdHome]
	}
	if account != nil && !hasGroup {
		groupName = account[passwdGroup]
	} else if !hasGroup {
		return user, nil
	}
	groups := m.fs.readAccounts("/etc/group", groupMembers)
	user.GID, _, ok = findAccount(groups, groupName)
	if !ok {
		return User{}, fmt.Errorf("group %q is not in the node's /etc/group: give a name from there, or a GID", groupName)
	}
	if !hasGroup {
		user.Groups = listMemberships(groups, user)
	}
	return user, nil
}

// listMemberships includes the primary group, as initgroups does.
func listMemberships(groups [][]string, user User) []uint32 {
	gids := []uint32{user.GID}
	for _, group := range groups {
		gid, ok := parseID(group[accountID])
		if ok && slices.Contains(strings.Split(group[groupMembers], ","), user.Name) {
			gids = append(gids, gid)
		}
	}
	slices.Sort(gids)
	return slices.Compact(gids)
}

// findAccount returns the ID for a name or a number, and its line if it has one.
func findAccount(accounts [][]string, key string) (id uint32, account []string, ok bool) {
	for _, fields := range accounts {
		if fields[accountName] == key || fields[accountID] == key {
			id, ok = parseID(fields[accountID])
			return id, fields, ok
		}
	}
	id, ok = parseID(key)
	return id, nil, ok
}

func parseID(text string) (uint32, bool) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err == nil && id != unchangedID
}

// readAccounts returns the fields of the lines that reach lastField. A missing or unreadable file has none.
func (fs *fileSystem) readAccounts(name string, lastField int) (accounts [][]string) {
	const maxBytes = 1 << 20
	n, err := fs.Lookup(fs.Root, name, vfs.Follow)
	if err != nil || !n.IsRegular() {
		return nil
	}
	text := make([]byte, min(n.Size(), maxBytes))
	length, _ := n.ReadAt(text, 0)
	for line := range strings.Lines(string(text[:length])) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) > lastField {
			accounts = append(accounts, fields)
		}
	}
	return accounts
}

// becomeUser gives a new process the IDs of Exec.User, and gives that user the provided files in its directories.
func (p *Process) becomeUser() {
	user, err := p.LookUpUser(p.exec.User)
	if err != nil {
		panic("kernel: Exec.User was not checked with LookUpUser: " + err.Error())
	}
	p.credentials = credentials{ids: [idKinds]idSet{uniformIDs(user.UID), uniformIDs(user.GID)}, groups: user.Groups}
	p.credentials.updateFileUser()
	if user.UID == 0 {
		return
	}
	directories := []*vfs.Node{p.cwd}
	for _, name := range user.listOwnDirectories() {
		directories = append(directories, p.fs.ensure(name, directoryMode))
	}
	for _, dir := range directories {
		if dir != nil && dir != p.fs.Root && dir.Mount.Kind == vfs.Disk && dir.Mode&linux.S_ISVTX == 0 { // the others are shared
			dir.GiveProvidedFiles(user.UID, user.GID)
		}
	}
}

// listOwnDirectories returns the directories that adduser, or the package of a service, would have created. Other homes, such as
// /usr/sbin and /nonexistent, are placeholders.
func (u User) listOwnDirectories() []string {
	service, isService := strings.CutPrefix(u.Home, "/var/lib/")
	switch {
	case isService && service != "":
		return []string{u.Home, "/run/" + service, "/var/run/" + service, "/var/log/" + service}
	case strings.HasPrefix(u.Home, "/home/"):
		return []string{u.Home}
	}
	return nil
}
