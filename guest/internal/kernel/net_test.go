package kernel

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// netNode is a process that uses sockets directly, without a program's memory.
type netNode struct {
	*Process
	t        *testing.T
	contacts *[]sim.NodeID
}

// runNetNodes runs each body on a node of its own.
func runNetNodes(t *testing.T, bodies ...func(n netNode)) {
	net := netsim.New(1, netsim.Config{Link: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Max: time.Millisecond}}})
	disk := func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }
	w := sim.New(sim.Config{Seed: 1, Network: net, Disk: disk, Deep: true, CopyMessages: true})
	defer w.Close()
	hosts, ended := map[string]sim.NodeID{}, 0
	for i, body := range bodies {
		hosts[sim.NodeID(i+1).String()] = sim.NodeID(i + 1)
		w.Add(func(sim.NodeID) sim.Node {
			return sim.Spawn(func(p *sim.Proc) {
				var contacts []sim.NodeID
				m := Boot(p, Config{Name: p.ID().String(), Hosts: hosts, Contact: func(id sim.NodeID) { contacts = append(contacts, id) }})
				body(netNode{m.Start(Exec{Stdout: io.Discard, Stderr: io.Discard}), t, &contacts})
				ended++
				m.IdleFor(sim.Forever)
			})
		})
	}
	w.RunUntil(clock.Time(time.Minute))
	require.Nil(t, w.Violation())
	require.Len(t, bodies, ended)
}

func sockaddr(ip inet.IP, port uint16) []byte {
	if ip.Is4() {
		return appendAddr(nil, linux.AF_INET, inet.Addr{IP: ip, Port: port})
	}
	return appendAddr(nil, linux.AF_INET6, inet.Addr{IP: ip, Port: port})
}

func (n netNode) listenAt(name []byte) *tcpSocket {
	s := n.net.newTCPSocket(linux.DecodeFamily(name))
	require.NoError(n.t, s.bind(name))
	require.NoError(n.t, s.listen(8))
	_, err := n.install(s, false)
	require.NoError(n.t, err)
	return s
}

func (n netNode) dial(name []byte) linux.Errno {
	s := n.net.newTCPSocket(linux.DecodeFamily(name))
	if err := s.dial(name); err != nil {
		return errnoOf(err)
	}
	n.IdleFor(10 * time.Millisecond)
	return errnoOf(s.takeError())
}

func (n netNode) bindUDP(name []byte) *udpSocket {
	s := n.net.newUDPSocket(linux.DecodeFamily(name))
	require.NoError(n.t, s.bind(name))
	return s
}

func (n netNode) sendDatagram(s *udpSocket, to []byte, text string) error {
	_, err := s.send(&message{data: []byte(text), name: to})
	return err
}

func readDatagrams(s *udpSocket) (texts []string) {
	for b := make([]byte, 100); s.poll()&linux.POLLIN != 0; {
		n, _ := s.read(b)
		texts = append(texts, string(b[:n]))
	}
	return texts
}

func TestOtherNodesCannotReachLoopback(t *testing.T) {
	four, six := inet.NodeIP(1, true), inet.NodeIP(1, false)
	runNetNodes(t, func(n netNode) {
		n.listenAt(sockaddr(inet.Loopback4, 1))
		n.listenAt(sockaddr(inet.Loopback4, 2))
		n.listenAt(sockaddr(four, 2))
		both := n.listenAt(sockaddr(inet.Any6, 3))
		assert.Equal(t, []uint16{1, 2, 3}, n.ListeningPorts())
		assert.Equal(t, []uint16{1}, n.LoopbackPorts())
		assert.Equal(t, linux.EADDRNOTAVAIL, n.net.newTCPSocket(linux.AF_INET).bind(sockaddr(inet.NodeIP(2, true), 1)))
		assert.Zero(t, n.dial(sockaddr(inet.Loopback4, 1)))

		n.IdleFor(time.Second)
		assert.Equal(t, inet.NodeIP(2, true), both.listener.Accept().Remote().IP)
		assert.Equal(t, inet.NodeIP(2, false), both.listener.Accept().Remote().IP)
		assert.Empty(t, *n.contacts, "accepting is no contact, and nor is loopback")
	}, func(n netNode) {
		assert.Equal(t, linux.ECONNREFUSED, n.dial(sockaddr(four, 1)))
		assert.Equal(t, linux.ECONNREFUSED, n.dial(sockaddr(six, 2)))
		assert.Equal(t, linux.EHOSTUNREACH, n.dial(sockaddr(inet.NodeIP(3, true), 2)))
		assert.Empty(t, *n.contacts)
		for _, name := range [][]byte{sockaddr(four, 2), sockaddr(four, 3), sockaddr(six, 3)} {
			assert.Zero(t, n.dial(name))
		}
		assert.Equal(t, []sim.NodeID{1, 1, 1}, *n.contacts)
	})
}

func TestDatagramsBetweenNodes(t *testing.T) {
	group := inet.IPv4(224<<24 | 251)
	receiver := func(joins bool, want ...string) func(netNode) {
		return func(n netNode) {
			s, local := n.bindUDP(sockaddr(inet.Any4, 7)), n.bindUDP(sockaddr(inet.Loopback4, 8))
			if joins {
				require.NoError(t, s.changeMembership(sockopt.IP(linux.IP_ADD_MEMBERSHIP), inet.Any4.Append4(group.Append4(nil))))
			}
			n.IdleFor(time.Second)
			assert.ElementsMatch(t, want, readDatagrams(s))
			assert.Empty(t, readDatagrams(local))
			assert.Contains(t, *n.contacts, sim.NodeID(3))
		}
	}
	runNetNodes(t, receiver(true, "one", "group", "all"), receiver(false, "all"), func(n netNode) {
		s, first := n.bindUDP(sockaddr(inet.Any4, 0)), inet.NodeIP(1, true)
		require.NoError(t, n.sendDatagram(s, sockaddr(first, 7), "one"))
		require.NoError(t, n.sendDatagram(s, sockaddr(first, 8), "to loopback"))
		require.NoError(t, n.sendDatagram(s, sockaddr(group, 7), "group"))
		require.Equal(t, linux.EACCES, n.sendDatagram(s, sockaddr(inet.Broadcast, 7), "forbidden"))
		s.options[sockopt.Broadcast] = 1
		require.NoError(t, n.sendDatagram(s, sockaddr(inet.Broadcast, 7), "all"))
		require.Equal(t, linux.EINVAL, n.sendDatagram(n.bindUDP(sockaddr(inet.Loopback4, 0)), sockaddr(first, 7), "from loopback"))
	})
}

func TestNameServerDeniesNamesUnlessTheProgramServesThem(t *testing.T) {
	const question = "\x01a\x00\x00\x01\x00\x01"
	const query = "id\x01\x00\x00\x01\x00\x00\x00\x00\x00\x01" + question + "additional"
	runNetNodes(t, func(n netNode) {
		s, to := n.bindUDP(sockaddr(inet.Any4, 0)), sockaddr(nameServer.IP, nameServer.Port)
		for length := range len(query) - len("additional") {
			require.NoError(t, n.sendDatagram(s, to, query[:length]))
		}
		require.NoError(t, n.sendDatagram(s, to, query))
		assert.Equal(t, []string{"id\x81\x83\x00\x01\x00\x00\x00\x00\x00\x00" + question}, readDatagrams(s))

		own := n.bindUDP(to)
		require.NoError(t, n.sendDatagram(s, to, query))
		assert.Equal(t, []string{query}, readDatagrams(own))
		assert.Empty(t, readDatagrams(s))
	})
}

func TestSocketsInFlightCloseWithTheirProcess(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		name := []byte{linux.AF_UNIX, 0, 0, 'x'}
		s := n.net.newUnixSocket(linux.SOCK_DGRAM)
		require.NoError(t, s.bind(name))
		number, err := n.install(s, false)
		require.NoError(t, err)
		_, err = s.send(&message{name: name, control: linux.AppendControl(nil, linux.SOL_SOCKET, linux.SCM_RIGHTS, linux.Append(nil, uint32(number)))})
		require.NoError(t, err)
		n.Close()
		assert.Empty(t, n.net.unixNames)
	})
}
