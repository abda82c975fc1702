package guest

import (
	"io"

	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/udp"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// descriptor is what a program has opened, and knows by a number.
type descriptor interface {
	kind() byte // of file, in WASI's numbers
	readable() bool
	writable() bool
	read(b []byte) (int, error)
	write(b []byte) (int, error)
	close()
}

// WASI's kinds of files.
const (
	characterDevice = 2
	directory       = 3
	regularFile     = 4
	datagramSocket  = 5
	streamSocket    = 6
)

// always is a descriptor that never makes anybody wait, and has nothing else.
type always struct{}

func (always) kind() byte                { return characterDevice }
func (always) readable() bool            { return true }
func (always) writable() bool            { return true }
func (always) read([]byte) (int, error)  { return 0, wasi.EINVAL }
func (always) write([]byte) (int, error) { return 0, wasi.EINVAL }
func (always) close()                    {}

// input is standard input: it has ended.
type input struct{ always }

func (input) read([]byte) (int, error) { return 0, io.EOF }

// typed is standard input that a console writes.
type typed struct {
	always
	process *process
	text    []byte // that is not read yet
}

func (t *typed) readable() bool { return len(t.text) > 0 }

func (t *typed) read(b []byte) (int, error) {
	t.process.looked = true
	if len(t.text) == 0 {
		return 0, wasi.EAGAIN
	}
	n := copy(b, t.text)
	t.text = t.text[n:]
	return n, nil
}

// Write implements io.Writer, for the console.
func (t *typed) Write(b []byte) (int, error) {
	t.text = append(t.text, b...)
	return len(b), nil
}

// output is standard output, and standard error.
type output struct {
	always
	process *process
	spoken  bool // to the console
}

func (o output) write(b []byte) (int, error) {
	if o.spoken {
		o.process.writeConsole(b)
	} else {
		o.process.writeOutput(b)
	}
	return len(b), nil
}

// opened is a file, or a folder.
type opened struct {
	always
	file     *files.File
	position int64
	appends  bool
	syncs    bool // each write is durable once it returns
	listing  []files.Info
}

func (o *opened) kind() byte {
	if o.file.Info().Folder {
		return directory
	}
	return regularFile
}

func (o *opened) read(b []byte) (int, error) {
	n, err := o.file.ReadAt(b, o.position)
	o.position += int64(n)
	return n, err
}

func (o *opened) write(b []byte) (int, error) {
	if o.appends {
		o.position = o.file.Size()
	}
	n, err := o.file.WriteAt(b, o.position)
	o.position += int64(n)
	return n, err
}

func (o *opened) close() { o.file.Close() }

// syncing is an fsync on its way: readable once it is done.
type syncing struct {
	always
	machine *machine
	file    *files.File
	timer   sim.Timer
	over    bool
	lies    bool // nothing is synced
}

func (s *syncing) readable() bool { return s.over }
func (s *syncing) close()         { delete(s.machine.syncs, s.timer) }

// connection is one end of a stream.
type connection struct{ *tcp.Conn }

func (c connection) kind() byte                  { return streamSocket }
func (c connection) readable() bool              { return c.Readable() }
func (c connection) writable() bool              { return c.Writable() }
func (c connection) read(b []byte) (int, error)  { return c.Read(b) }
func (c connection) write(b []byte) (int, error) { return c.Write(b) }
func (c connection) close()                      { c.Close() }

// listener waits for connections.
type listener struct {
	always
	*tcp.Listener
}

func (l listener) kind() byte     { return streamSocket }
func (l listener) readable() bool { return l.Pending() > 0 }
func (l listener) close()         { l.Close() }

// datagrams is a socket of UDP. Reading and writing are for those that talk to one address.
type datagrams struct {
	*udp.Socket
	process *process
}

func (d datagrams) kind() byte     { return datagramSocket }
func (d datagrams) readable() bool { return d.Readable() }
func (d datagrams) writable() bool { return true }
func (d datagrams) close()         { d.Close() }

func (d datagrams) read(b []byte) (int, error) {
	n, _, err := d.receive(b)
	return n, err
}

func (d datagrams) receive(b []byte) (int, udp.Addr, error) {
	n, from, err := d.Receive(b)
	if peer, unknown := d.process.Find(from.Host); err == nil && unknown == nil {
		d.process.noteContact(peer)
	}
	return n, from, err
}

func (d datagrams) write(b []byte) (int, error) {
	if d.Remote().Port == 0 {
		return 0, wasi.ENOTCONN
	}
	return len(b), d.Send(d.Remote(), b)
}
