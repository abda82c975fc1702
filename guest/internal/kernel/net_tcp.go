package kernel

import (
	"math"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/tcp"
)

// tcpSocket has a listener, a connection, or neither.
type tcpSocket struct {
	socketState
	local    inet.Binding // from bind or listen; a connection has its own
	listener *tcp.Listener
	conn     *tcp.Conn

	forwarded *loopbackNames // nil unless conn was dialled to a forwarded port

	accepted  bool // from a listener
	connected bool // connect or accept has returned success
	dialling  bool // Config.Contact has yet to hear of the connection
}

func (n *network) newTCPSocket(family int) *tcpSocket {
	s := &tcpSocket{socketState: n.newSocketState(family, linux.SOCK_STREAM, linux.IPPROTO_TCP)}
	s.local.IP = s.wildcard()
	return s
}

func (s *tcpSocket) connOptions() tcp.Options {
	return tcp.Options{
		KeepAlive:    s.isSet(sockopt.KeepAlive),
		KeepIdle:     time.Duration(s.options[sockopt.KeepIdle]) * time.Second,
		KeepInterval: time.Duration(s.options[sockopt.KeepInterval]) * time.Second,
		KeepCount:    int(s.options[sockopt.KeepCount]),
		UserTimeout:  time.Duration(s.options[sockopt.UserTimeout]) * time.Millisecond,
		ResetOnClose: s.isSet(sockopt.Linger) && !s.isSet(sockopt.LingerSeconds),
		SendBuffer:   int(s.options[sockopt.SendBuffer]),
		RecvBuffer:   int(s.options[sockopt.RecvBuffer]),
	}
}

func (s *tcpSocket) applyOptions() {
	s.copySharingOptions(&s.local)
	if s.listener != nil {
		s.listener.Options = s.connOptions()
	}
	if s.conn != nil {
		s.conn.SetOptions(s.connOptions())
	}
}

func (s *tcpSocket) bind(name []byte) error {
	a, err := s.decodeLocalAddr(name)
	switch {
	case err != nil:
		return err
	case s.local.IsBound() || s.conn != nil:
		return linux.EINVAL
	}
	s.local.Addr = a
	if a.Port == 0 && s.isSet(sockopt.BindNoPort) {
		return nil
	}
	err = s.net.tcp.Bind(&s.local)
	if err != nil {
		s.local.Addr = inet.Addr{IP: s.wildcard()}
	}
	return err
}

func (s *tcpSocket) listen(backlog int) (err error) {
	switch {
	case s.conn != nil:
		return linux.EINVAL
	case s.listener != nil:
		s.listener.Backlog = backlog
		return nil
	case !s.local.IsBound():
		if err := s.net.tcp.Bind(&s.local); err != nil {
			return err
		}
	}
	s.listener, err = s.net.tcp.Listen(&s.local, backlog, s.connOptions())
	return err
}

func (s *tcpSocket) isListening() bool { return s.listener != nil }

func (s *tcpSocket) accept() (socket, error) {
	if s.listener == nil {
		return nil, linux.EINVAL
	}
	conn := s.listener.Accept()
	if conn == nil {
		return nil, linux.EAGAIN
	}
	accepted := s.net.newTCPSocket(s.family)
	accepted.conn = conn
	accepted.accepted = true
	accepted.connected = true
	accepted.options = s.options
	accepted.readTimeout = s.readTimeout
	accepted.writeTimeout = s.writeTimeout
	s.net.machine.ReportEvent("accept", "")
	return accepted, nil
}

// connect starts a handshake, or joins the one in progress, as a call does that is restarted after a signal.
func (s *tcpSocket) connect(c *call, name []byte) (int64, error) {
	switch {
	case linux.DecodeFamily(name) == linux.AF_UNSPEC:
		s.disconnect()
		return 0, nil
	case s.listener != nil || s.connected:
		return 0, linux.EISCONN
	case s.conn != nil:
		return s.finishConnect(c, linux.EALREADY)
	}
	if err := s.dial(name); err != nil {
		return 0, err
	}
	if s.nonblocking() { // even if loopback has already answered
		return 0, linux.EINPROGRESS
	}
	return s.finishConnect(c, linux.EINPROGRESS)
}

// dial sends the first packet. On loopback the whole handshake happens here.
func (s *tcpSocket) dial(name []byte) error {
	to, err := decodeAddr(s.family, name)
	if err != nil {
		return err
	}
	from := s.local
	from.IP, to.IP, err = s.route(s.local.IP, to.IP)
	if err != nil {
		return err
	}
	from.IP, to = s.maybeForward(from.IP, to)
	node, found := s.net.host.Find(to.IP)
	switch {
	case to.IP.IsMulticast() || to.IP.IsBroadcast():
		return linux.ENETUNREACH
	case !found:
		return linux.EHOSTUNREACH
	case node == s.net.host.ID:
		s.net.chargeLoopback()
	}
	s.conn, err = s.net.tcp.Dial(from, node, to, s.connOptions())
	s.dialling = err == nil
	return err
}

// finishConnect reports the result of the handshake, or pending if the call cannot wait for it.
func (s *tcpSocket) finishConnect(c *call, pending linux.Errno) (int64, error) {
	switch {
	case s.conn == nil: // another thread has shut it down
		return 0, linux.ECONNRESET
	case s.conn.IsConnecting() && c.mayBlock(s):
		return c.awaitEvents(s, linux.Writable, func(c *call) (int64, error) { return s.finishConnect(c, pending) })
	case s.conn.IsConnecting():
		return 0, pending
	case s.conn.Failure() == nil:
		s.connected = true
		s.maybeNoteContact()
		return 0, nil
	}
	err := s.conn.TakeError()
	s.disconnect()
	if err == nil {
		err = linux.ECONNABORTED
	}
	return 0, err
}

func (s *tcpSocket) maybeNoteContact() {
	if s.dialling && s.conn.WasEstablished() {
		s.dialling = false
		s.net.noteContact(s.conn.Peer())
		s.net.machine.ReportEvent("connect", "")
	}
}

// disconnect makes the socket neither a listener nor a connection.
func (s *tcpSocket) disconnect() {
	if s.listener != nil {
		s.listener.Close()
	}
	if s.conn != nil {
		s.conn.SetOptions(tcp.Options{ResetOnClose: true})
		s.conn.Close()
	}
	s.listener = nil
	s.conn = nil
	s.connected = false
	s.dialling = false
}

func (s *tcpSocket) shutdown(reading, writing bool) error {
	switch {
	case s.listener != nil && !reading:
	case s.listener != nil, s.conn != nil && s.conn.IsConnecting():
		s.disconnect()
	case s.conn == nil || s.conn.IsFinished():
		return linux.ENOTCONN
	default:
		if reading {
			s.conn.CloseRead()
		}
		if writing {
			s.conn.CloseWrite()
		}
	}
	return nil
}

func (s *tcpSocket) close() {
	if s.net.machine.Over() { // a crashed machine sends nothing
		return
	}
	if s.listener != nil {
		s.listener.Close()
	}
	if s.conn != nil {
		s.conn.Close()
	}
	s.net.tcp.Unbind(&s.local)
}

// linger ends a call that has closed a descriptor of the socket. With SO_LINGER, it waits until the peer has all the data.
func (s *tcpSocket) linger(c *call) (int64, error) {
	if s.references > 0 || s.conn == nil || !s.isSet(sockopt.Linger) {
		return 0, nil
	}
	deadline := c.Monotonic() + time.Duration(s.options[sockopt.LingerSeconds])*time.Second
	return c.awaitUntil(deadline, finishedEarly, func() bool { return s.conn.Failure() != nil || s.conn.Info().EndAcked }, returnZero)
}

func (s *tcpSocket) localName(b []byte) []byte {
	if s.conn != nil {
		local, _ := s.connNames()
		return appendAddr(b, s.family, local)
	}
	return appendAddr(b, s.family, s.local.Addr)
}

func (s *tcpSocket) peerName(b []byte) ([]byte, error) {
	if s.conn == nil {
		return nil, linux.ENOTCONN
	}
	_, peer := s.connNames()
	b = appendAddr(b, s.family, peer)
	if s.conn.IsConnecting() || s.conn.IsFinished() {
		return b, linux.ENOTCONN
	}
	return b, nil
}

func (s *tcpSocket) read(b []byte) (int, error) {
	switch {
	case len(b) == 0:
		return 0, nil
	case s.conn == nil:
		return 0, linux.ENOTCONN
	}
	s.maybeNoteContact()
	n, err := s.conn.Read(b)
	if n > 0 {
		s.net.reads++
	}
	return n, err
}

func (s *tcpSocket) receive(m *message) (int, error) {
	if s.conn == nil {
		return 0, linux.ENOTCONN
	}
	s.maybeNoteContact()
	unread := s.conn.Unread()
	if len(unread) == 0 {
		return 0, s.conn.ReadError()
	}
	n := min(len(unread), len(m.data))
	if m.flags&linux.MSG_TRUNC == 0 { // with it, a stream discards the data
		copy(m.data, unread)
	}
	if !m.peeks() {
		s.conn.Consume(n)
		s.net.reads++
	}
	return n, nil
}

func (s *tcpSocket) write(b []byte) (int, error) {
	if s.conn == nil {
		return 0, linux.EPIPE
	}
	s.maybeNoteContact()
	if s.conn.Peer() == s.net.host.ID {
		s.net.chargeLoopback()
	}
	return s.conn.Write(b)
}

func (s *tcpSocket) send(m *message) (int, error) { return s.write(m.data) }

func (s *tcpSocket) takeError() error {
	if s.conn == nil {
		return nil
	}
	s.maybeNoteContact()
	return s.conn.TakeError()
}

// poll reports POLLHUP once both directions are closed, and for a socket that was never connected.
func (s *tcpSocket) poll() (events linux.Events) {
	conn := s.conn
	switch {
	case conn != nil:
	case s.listener == nil:
		return linux.POLLOUT | linux.POLLHUP
	case s.listener.Pending() > 0:
		return linux.POLLIN
	default:
		return 0
	}
	if conn.Readable() {
		events |= linux.POLLIN
	}
	if conn.Writable() {
		events |= linux.POLLOUT
	}
	if conn.IsReadClosed() {
		events |= linux.POLLRDHUP
		if conn.IsWriteClosed() {
			events |= linux.POLLHUP
		}
	}
	if conn.HasError() {
		events |= linux.POLLERR
	}
	return events
}

func (s *tcpSocket) countArrivals() uint64 {
	switch {
	case s.conn != nil:
		return s.conn.BytesReceived()
	case s.listener != nil:
		return s.listener.Arrivals
	}
	return 0
}

// describeState returns the state, the timers and the byte counts for TCP_INFO.
func (s *tcpSocket) describeState() linux.TCPInfo {
	const segment, congestionWindow = 1448, 10 // Linux's initial values on Ethernet
	switch {
	case s.listener != nil:
		return linux.TCPInfo{State: linux.TCP_LISTEN, Unacked: uint32(s.listener.Pending()), Sacked: uint32(s.listener.Backlog - 1)}
	case s.conn == nil:
		return linux.TCPInfo{State: linux.TCP_CLOSE}
	}
	info := s.conn.Info()
	return linux.TCPInfo{
		State:            stateOf(s.conn),
		Retransmits:      uint8(min(info.Retries, math.MaxUint8)),
		RTO:              uint32(info.RTO.Microseconds()),
		SendMSS:          segment,
		ReceiveMSS:       segment,
		Unacked:          uint32((s.conn.Unacked() + segment - 1) / segment),
		RTT:              uint32(max(info.RTT, loopbackCost).Microseconds()),
		RTTVar:           uint32(info.RTTVar.Microseconds()),
		CongestionWindow: congestionWindow,
		TotalRetransmits: uint32(info.Retransmitted),
		BytesAcked:       info.BytesAcked,
		BytesReceived:    s.conn.BytesReceived(),
	}
}

func (s *tcpSocket) ioctl(c *call) (int64, error) {
	switch request := uint32(c.args[1]); {
	case s.conn != nil:
		return s.controlQueues(c, len(s.conn.Unread()), s.conn.Unacked())
	case s.listener != nil && (request == linux.FIONREAD || request == linux.SIOCOUTQ):
		return 0, linux.EINVAL
	}
	return s.controlQueues(c, 0, 0)
}

func stateOf(conn *tcp.Conn) byte {
	switch info := conn.Info(); {
	case conn.IsFinished():
		return linux.TCP_CLOSE
	case conn.IsConnecting():
		return linux.TCP_SYN_SENT
	case !conn.IsWriteClosed() && info.PeerClosed:
		return linux.TCP_CLOSE_WAIT
	case !conn.IsWriteClosed():
		return linux.TCP_ESTABLISHED
	case info.ClosedSecond:
		return linux.TCP_LAST_ACK
	case info.PeerClosed:
		return linux.TCP_CLOSING
	case info.EndAcked:
		return linux.TCP_FIN_WAIT2
	}
	return linux.TCP_FIN_WAIT1
}
