package tcp

import (
	"io"
	"strconv"

	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
	"github.com/seedbed-sim/seedbed/guest/internal/wasierr"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// Conn is one end of a connection, for a program. None of its methods waits.
type Conn struct {
	inner         *tcp.Conn
	family        Family
	local, remote Addr
	readClosed    bool
}

// Addr is where one end of a connection is.
type Addr struct {
	Node sim.NodeID
	Port uint16
}

func (a Addr) String() string { return a.Node.String() + ":" + strconv.Itoa(int(a.Port)) }

// Local is where this end is.
func (c *Conn) Local() Addr { return c.local }

// Remote is where the other end is.
func (c *Conn) Remote() Addr { return c.remote }

// Family is the kind of address by which the connection was made.
func (c *Conn) Family() Family { return c.family }

// Connected is nil if the connection was made and has not failed, EINPROGRESS while it is being made, and otherwise why it failed:
// ECONNREFUSED if nobody listens there, ECONNRESET, or ETIMEDOUT.
func (c *Conn) Connected() error {
	if c.inner.IsConnecting() {
		return wasi.EINPROGRESS
	}
	return wasierr.Translate(c.inner.Failure())
}

// Readable reports whether Read would return anything but EAGAIN.
func (c *Conn) Readable() bool { return c.readClosed || c.inner.Readable() }

// Writable reports whether Write would return anything but EAGAIN.
func (c *Conn) Writable() bool {
	return c.inner.IsWriteClosed() || c.inner.WasEstablished() && c.inner.FreeSpace() > 0
}

// Read takes what has arrived: EAGAIN if that is nothing, io.EOF at the end of the stream. What arrived before a connection
// failed can still be read.
func (c *Conn) Read(b []byte) (int, error) {
	switch {
	case len(b) == 0:
		return 0, nil
	case c.readClosed:
		return 0, io.EOF
	case len(c.inner.Unread()) == 0 && c.inner.Failure() != nil && !c.inner.Info().PeerClosed:
		return 0, wasierr.Translate(c.inner.Failure())
	}
	n, err := c.inner.Read(b)
	return n, wasierr.Translate(err)
}

// Write sends as much of b as there is room for: EAGAIN if there is none, EPIPE after CloseWrite.
func (c *Conn) Write(b []byte) (int, error) {
	if err := c.inner.Failure(); err != nil {
		return 0, wasierr.Translate(err)
	}
	n, err := c.inner.Write(b)
	return n, wasierr.Translate(err)
}

// CloseRead ends reading: what has arrived and what will arrive is thrown away.
func (c *Conn) CloseRead() {
	c.readClosed = true
	c.inner.DiscardInput()
}

// CloseWrite ends writing. The peer reads io.EOF behind what was written.
func (c *Conn) CloseWrite() { c.inner.CloseWrite() }

// Close ends both directions. What was written still arrives, unless the program has left something unread, or the peer goes on to
// write: as on Linux, this resets the connection, since the peer must learn that nobody reads it.
func (c *Conn) Close() { c.inner.Close() }
