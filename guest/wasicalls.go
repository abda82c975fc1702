package guest

import (
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/sys"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/wasi"
)

// wasiCalls are those that Go's standard library makes on wasip1.
var wasiCalls = []definition{
	{"args_sizes_get", "II", func(c call) error { return c.writeStringSizes(c.options.Args) }},
	{"args_get", "II", func(c call) error { return c.writeStrings(c.options.Args) }},
	{"environ_sizes_get", "II", func(c call) error { return c.writeStringSizes(c.options.Env) }},
	{"environ_get", "II", func(c call) error { return c.writeStrings(c.options.Env) }},
	{"clock_time_get", "ILI", clockTime},
	{"random_get", "II", random},
	{"sched_yield", "", func(call) error { return nil }},
	{"poll_oneoff", "IIII", func(c call) error { return c.poll(c.uint32Arg(0), c.uint32Arg(1), c.uint32Arg(2), c.uint32Arg(3)) }},
	{exit, "I", func(c call) error { panic(sys.NewExitError(c.uint32Arg(0))) }},

	{"fd_read", "IIII", func(c call) error { return c.transfer(descriptor.read) }},
	{"fd_write", "IIII", func(c call) error { return c.maybeSync(c.transfer(descriptor.write)) }},
	{"fd_pread", "IIILI", func(c call) error { return c.transferAt((*files.File).ReadAt) }},
	{"fd_pwrite", "IIILI", func(c call) error { return c.maybeSync(c.transferAt((*files.File).WriteAt)) }},
	{"fd_seek", "ILII", seek},
	{"fd_close", "I", closeDescriptor},
	{"fd_fdstat_get", "II", descriptorState},
	{"fd_fdstat_set_flags", "II", setFlags},
	{"fd_fdstat_set_rights", "ILL", func(call) error { return nil }},
	{"fd_filestat_get", "II", func(c call) error {
		f, err := c.fileArg(0)
		if err == nil {
			c.putInfo(1, f.file.Info())
		}
		return err
	}},
	{"fd_filestat_set_size", "IL", func(c call) error {
		f, err := c.fileArg(0)
		if err != nil {
			return err
		}
		return f.file.Truncate(c.int64Arg(1))
	}},
	{"fd_filestat_set_times", "ILLI", func(c call) error {
		f, err := c.fileArg(0)
		if err != nil {
			return err
		}
		path, err := f.file.Path()
		if err != nil {
			return err
		}
		return c.setModified(path, 2, c.uint32Arg(3))
	}},
	{"fd_sync", "I", syncNow},
	{"fd_datasync", "I", syncNow},
	{"fd_advise", "ILLI", func(call) error { return nil }},
	{"fd_allocate", "ILL", func(call) error { return wasi.ENOTSUP }},
	{"fd_readdir", "IIILI", readFolder},
	{"fd_prestat_get", "II", func(c call) error {
		if c.uint32Arg(0) != rootNumber {
			return wasi.EBADF
		}
		c.put64(1, 1<<32) // a folder, whose name has one byte
		return nil
	}},
	{"fd_prestat_dir_name", "III", func(c call) error { c.memory.write(c.uint32Arg(1), []byte("/")); return nil }},

	{"path_open", "IIIIILLII", openPath},
	{"path_filestat_get", "IIIII", func(c call) error {
		path, err := c.pathArg(0, 2)
		if err != nil {
			return err
		}
		info, err := c.tree.Stat(path)
		if err == nil {
			c.putInfo(4, info)
		}
		return err
	}},
	{"path_filestat_set_times", "IIIILLI", func(c call) error {
		path, err := c.pathArg(0, 2)
		if err != nil {
			return err
		}
		return c.setModified(path, 5, c.uint32Arg(6))
	}},
	{"path_create_directory", "III", func(c call) error { return c.withPath((*files.Tree).Mkdir) }},
	{"path_remove_directory", "III", func(c call) error { return c.withPath((*files.Tree).Rmdir) }},
	{"path_unlink_file", "III", func(c call) error { return c.withPath((*files.Tree).Unlink) }},
	{"path_rename", "IIIIII", func(c call) error {
		from, err := c.pathArg(0, 1)
		if err != nil {
			return err
		}
		to, err := c.pathArg(3, 4)
		if err != nil {
			return err
		}
		return c.tree.Rename(from, to)
	}},
	{"path_link", "IIIIIII", func(call) error { return wasi.ENOTSUP }},
	{"path_symlink", "IIIII", func(call) error { return wasi.ENOTSUP }},
	{"path_readlink", "IIIIII", func(call) error { return wasi.EINVAL }}, // nothing is a link

	{"sock_accept", "III", accept},
	{"sock_shutdown", "II", shutdown},
}

// rootNumber is the descriptor of the root folder, which each program has from the start, and firstFree that of the first that it opens.
const (
	rootNumber = 3
	firstFree  = 4
)

// writeStringSizes and writeStrings give a program its arguments or variables: how many there are and how long, and then the texts.
func (c call) writeStringSizes(list []string) error {
	length := 0
	for _, text := range list {
		length += len(text) + 1
	}
	c.put32(0, uint32(len(list)))
	c.put32(1, uint32(length))
	return nil
}

func (c call) writeStrings(list []string) error {
	at := c.uint32Arg(1)
	for i, text := range list {
		c.memory.write32(c.uint32Arg(0)+4*uint32(i), at)
		c.memory.write(at, append([]byte(text), 0))
		at += uint32(len(text)) + 1
	}
	return nil
}

// epoch is the wall clock's time at the world's time 0.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()

func clockTime(c call) error {
	const realtime = 0
	t := int64(c.now())
	if c.uint32Arg(0) == realtime {
		t += int64(c.Now()) - int64(c.Elapsed()) + epoch
	}
	c.put64(2, uint64(t))
	return nil
}

func random(c call) error {
	b := c.bytes(0)
	for len(b) >= 8 {
		binary.LittleEndian.PutUint64(b, c.Rand().Uint64())
		b = b[8:]
	}
	if len(b) > 0 {
		last := binary.LittleEndian.AppendUint64(nil, c.Rand().Uint64())
		copy(b, last)
	}
	return nil
}

func (c call) transfer(do func(d descriptor, b []byte) (int, error)) error {
	d, err := c.descriptor(c.uint32Arg(0))
	if err != nil {
		return err
	}
	n, err := c.forEachBuffer(1, func(b []byte) (int, error) { return do(d, b) })
	c.put32(3, n)
	return err
}

func (c call) transferAt(do func(f *files.File, b []byte, offset int64) (int, error)) error {
	f, err := c.fileArg(0)
	if err != nil {
		return err
	}
	offset := c.int64Arg(3)
	n, err := c.forEachBuffer(1, func(b []byte) (int, error) {
		n, err := do(f.file, b, offset)
		offset += int64(n)
		return n, err
	})
	c.put32(4, n)
	return err
}

// fileArg is the file or folder that argument i names.
func (c call) fileArg(i int) (*opened, error) {
	d, err := c.descriptor(c.uint32Arg(i))
	if err != nil {
		return nil, err
	}
	f, isFile := d.(*opened)
	if !isFile {
		return nil, wasi.EBADF
	}
	return f, nil
}

func seek(c call) error {
	f, err := c.fileArg(0)
	if err != nil {
		return err
	}
	position := c.int64Arg(1)
	switch c.uint32Arg(2) {
	case 1:
		position += f.position
	case 2:
		position += f.file.Size()
	}
	if position < 0 {
		return wasi.EINVAL
	}
	f.position = position
	c.put64(3, uint64(position))
	return nil
}

func closeDescriptor(c call) error {
	d, err := c.descriptor(c.uint32Arg(0))
	if err != nil {
		return err
	}
	c.descriptors[c.uint32Arg(0)] = nil
	d.close()
	return nil
}

const nonblocking = 4

func descriptorState(c call) error {
	d, err := c.descriptor(c.uint32Arg(0))
	if err != nil {
		return err
	}
	var state [24]byte
	state[0] = d.kind()
	if mayBlock(d) {
		state[2] = nonblocking
	}
	binary.LittleEndian.PutUint64(state[8:], 1<<64-1) // all rights
	binary.LittleEndian.PutUint64(state[16:], 1<<64-1)
	c.memory.write(c.uint32Arg(1), state[:])
	return nil
}

// mayBlock reports whether reading may have to wait.
func mayBlock(d descriptor) bool {
	switch d.(type) {
	case input, output, asserting, *opened:
		return false
	}
	return true
}

// setFlags refuses to make that wait which never does.
func setFlags(c call) error {
	_, err := c.descriptor(c.uint32Arg(0))
	return err
}

// syncNow holds up the whole program. Package guest/build has programs use syncStart instead.
func syncNow(c call) error {
	f, err := c.fileArg(0)
	if err != nil {
		return err
	}
	s := c.beginSync(f.file)
	for !s.over {
		c.waitForEvent(never)
	}
	return s.end()
}

// maybeSync ends a write, after which a file that was opened with O_SYNC is durable.
func (c call) maybeSync(err error) error {
	if f, _ := c.fileArg(0); err != nil || f == nil || !f.syncs {
		return err
	}
	return syncNow(c)
}

func readFolder(c call) error {
	const header = 24
	f, err := c.fileArg(0)
	if err != nil {
		return err
	}
	from := int(c.int64Arg(3))
	if from == 0 {
		f.listing = c.tree.List(f.file)
	}
	room := c.bytes(1)
	used := 0
	for i := from; i < len(f.listing) && used < len(room); i++ {
		info := &f.listing[i]
		entry := make([]byte, header, header+len(info.Name))
		binary.LittleEndian.PutUint64(entry, uint64(i+1))
		binary.LittleEndian.PutUint64(entry[8:], info.Inode)
		binary.LittleEndian.PutUint32(entry[16:], uint32(len(info.Name)))
		entry[20] = kindOf(*info)
		used += copy(room[used:], append(entry, info.Name...)) // one that is cut is asked for again
	}
	c.put32(4, uint32(used))
	return nil
}

func kindOf(info files.Info) byte {
	if info.Folder {
		return directory
	}
	if info.Socket {
		return streamSocket
	}
	return regularFile
}

func (c call) putInfo(i int, info files.Info) {
	var b [64]byte
	binary.LittleEndian.PutUint64(b[8:], info.Inode)
	b[16] = kindOf(info)
	binary.LittleEndian.PutUint64(b[24:], 1) // links
	binary.LittleEndian.PutUint64(b[32:], uint64(info.Size))
	for at := 40; at < len(b); at += 8 { // when it was read, written and changed: the disk notes one time
		binary.LittleEndian.PutUint64(b[at:], uint64(int64(info.Modified)+epoch))
	}
	c.memory.write(c.uint32Arg(i), b[:])
}

// setModified sets when a file was modified, as argument i and these flags say.
func (c call) setModified(path string, i int, flags uint32) error {
	const given, now = 4, 8
	switch {
	case flags&now != 0:
		return c.tree.SetModified(path, c.Now())
	case flags&given != 0:
		return c.tree.SetModified(path, clock.Time(c.int64Arg(i)-epoch))
	}
	return nil
}

// pathArg is the one that argument i points to, in the folder that another argument names.
func (c call) pathArg(folder, i int) (string, error) {
	c.looked = true
	f, err := c.fileArg(folder)
	if err != nil {
		return "", err
	}
	if !f.file.Info().Folder {
		return "", wasi.ENOTDIR
	}
	path, err := f.file.Path()
	return path + "/" + string(c.bytes(i)), err
}

// withPath does something to what is at a path.
func (c call) withPath(do func(t *files.Tree, path string) error) error {
	path, err := c.pathArg(0, 1)
	if err != nil {
		return err
	}
	return do(c.tree, path)
}

func openPath(c call) error {
	if c.uint32Arg(0) == rootNumber && string(c.bytes(2)) == AssertFile[1:] {
		return c.openAsserting()
	}
	const appends, syncs, mayWrite = 1, 1<<1 | 1<<4, 1 << 6 // syncs: O_DSYNC and O_SYNC
	flags := files.Flags(0)
	if c.args[5]&mayWrite != 0 {
		flags |= files.Write
	}
	for i, flag := range []files.Flags{files.Create, files.Directory, files.Exclusive, files.Truncate} { // in the order of WASI's bits
		if c.uint32Arg(4)&(1<<i) != 0 {
			flags |= flag
		}
	}
	path, err := c.pathArg(0, 2)
	if err != nil {
		return err
	}
	f, err := c.tree.Open(path, flags)
	if err != nil {
		return err
	}
	c.put32(8, c.addDescriptor(&opened{file: f, appends: c.uint32Arg(7)&appends != 0, syncs: c.uint32Arg(7)&syncs != 0}))
	return nil
}

func accept(c call) error {
	d, err := c.descriptor(c.uint32Arg(0))
	if err != nil {
		return err
	}
	l, listens := d.(listener)
	if !listens {
		return wasi.EINVAL
	}
	conn := l.Accept()
	if conn == nil {
		return wasi.EAGAIN
	}
	c.put32(2, c.addDescriptor(connection{conn}))
	return nil
}

func shutdown(c call) error {
	const reading, writing = 1, 2
	s, err := c.connection(0)
	if err != nil {
		return err
	}
	if c.uint32Arg(1)&reading != 0 {
		s.CloseRead()
	}
	if c.uint32Arg(1)&writing != 0 {
		s.CloseWrite()
	}
	return nil
}

func (c call) connection(i int) (connection, error) {
	d, err := c.descriptor(c.uint32Arg(i))
	if err != nil {
		return connection{}, err
	}
	s, connects := d.(connection)
	if !connects {
		return s, wasi.ENOTCONN
	}
	return s, nil
}
