package guest

import (
	"errors"

	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/udp"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

func listen(c call) error {
	if err := c.checkLocalAddress(c.uint32Arg(0)); err != nil {
		return err
	}
	families := []tcp.Family{tcp.Four, tcp.Six}
	switch port := c.uint32Arg(1); {
	case port&onlyFour != 0:
		families = families[:1]
	case port&isSix != 0:
		families = families[1:]
	}
	l, err := c.streams.ListenBy(uint16(c.uint32Arg(1)), families...)
	if err != nil {
		return err
	}
	c.put32(2, c.addDescriptor(listener{Listener: l}))
	c.put32(3, uint32(l.Port()))
	return nil
}

func dial(c call) error {
	to, err := c.Find(c.uint32Arg(0))
	if err != nil {
		return err
	}
	family := tcp.Four
	if c.uint32Arg(1)&isSix != 0 {
		family = tcp.Six
	}
	c.put32(2, c.addDescriptor(connection{c.streams.DialBy(family, to, uint16(c.uint32Arg(1)))}))
	return nil
}

// addresses are those of both ends.
func addresses(c call) error {
	d, err := c.descriptor(c.uint32Arg(0))
	if err != nil {
		return err
	}
	var local, remote udp.Addr
	switch d := d.(type) {
	case connection:
		local = udp.Addr{Host: addressOf(d.Local().Node), Port: d.Local().Port, Six: d.Family() == tcp.Six}
		remote = udp.Addr{Host: addressOf(d.Remote().Node), Port: d.Remote().Port, Six: d.Family() == tcp.Six}
	case listener:
		local = udp.Addr{Host: addressOf(c.ID()), Port: d.Port()}
	case datagrams:
		local, remote = d.Local(), d.Remote()
	default:
		return wasi.ENOTCONN
	}
	c.putAddress(1, 0, local)
	c.putAddress(1, 1, remote)
	return nil
}

// putAddress writes the k-th of the addresses that argument i points to: a host, and a port.
func (c call) putAddress(i int, k uint32, a udp.Addr) {
	port := uint32(a.Port)
	if a.Six {
		port |= isSix
	}
	c.memory.write32(c.uint32Arg(i)+8*k, a.Host)
	c.memory.write32(c.uint32Arg(i)+8*k+4, port)
}

// addressArg is the one that argument i and the next are.
func (c call) addressArg(i int) udp.Addr {
	return udp.Addr{Host: c.uint32Arg(i), Port: uint16(c.uint32Arg(i + 1)), Six: c.uint32Arg(i+1)&isSix != 0}
}

func openDatagrams(c call) error {
	if err := c.checkLocalAddress(c.uint32Arg(0)); err != nil {
		return err
	}
	s, err := c.packets.Open(c.addressArg(0), c.uint32Arg(1)&(onlyFour|isSix) == 0)
	if err != nil {
		return err
	}
	c.put32(2, c.addDescriptor(datagrams{s, c.process}))
	c.put32(3, uint32(s.Local().Port))
	return nil
}

func (c call) socket(i int) (datagrams, error) {
	d, err := c.descriptor(c.uint32Arg(i))
	if err != nil {
		return datagrams{}, err
	}
	s, isSocket := d.(datagrams)
	if !isSocket {
		return s, wasi.EINVAL
	}
	return s, nil
}

func connectDatagrams(c call) error {
	s, err := c.socket(0)
	if err == nil {
		s.Connect(c.addressArg(1))
	}
	return err
}

func sendDatagram(c call) error {
	s, err := c.socket(0)
	if err != nil {
		return err
	}
	return s.Send(c.addressArg(3), c.bytes(1))
}

// receiveDatagram says who has sent the datagram, and then how much of it was read.
func receiveDatagram(c call) error {
	s, err := c.socket(0)
	if err != nil {
		return err
	}
	n, from, err := s.receive(c.bytes(1))
	if err != nil {
		return err
	}
	c.putAddress(3, 0, from)
	c.memory.write32(c.uint32Arg(3)+8, uint32(n))
	return nil
}

func (g *process) noteContact(peer sim.NodeID) {
	if g.options.Contact != nil && peer != g.ID() {
		g.options.Contact(peer)
	}
}

// A Unix socket is a file, and a listener that only this machine can find. Once the program has ended, the file leads nowhere.

func listenUnix(c call) error {
	path, err := c.pathArg(0, 1)
	if err != nil {
		return err
	}
	file, err := c.tree.MakeSocket(path)
	if errors.Is(err, wasi.EEXIST) {
		return wasi.EADDRINUSE
	}
	if err != nil {
		return err
	}
	l, err := c.streams.ListenBy(0, tcp.Unix)
	if err != nil {
		return err
	}
	c.sockets[file.Inode] = l
	c.put32(3, c.addDescriptor(listener{Listener: l}))
	return nil
}

func dialUnix(c call) error {
	path, err := c.pathArg(0, 1)
	if err != nil {
		return err
	}
	file, err := c.tree.Stat(path)
	if err != nil {
		return err
	}
	l := c.sockets[file.Inode]
	if l == nil || l.IsClosed() {
		return wasi.ECONNREFUSED
	}
	c.put32(3, c.addDescriptor(connection{c.streams.DialBy(tcp.Unix, c.ID(), l.Port())}))
	return nil
}
