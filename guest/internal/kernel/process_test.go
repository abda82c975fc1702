package kernel

import (
	"encoding/binary"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/kernel/sockopt"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

func (c *caller) loadWord(address uint64) uint64 {
	return binary.LittleEndian.Uint64(c.flat.data[address:])
}

// sendControl sends one byte with a control message.
func (c *caller) sendControl(fd uint64, kind uint32, data []byte) int64 {
	control := linux.AppendControl(nil, linux.SOL_SOCKET, kind, data)
	return c.call("sendmsg", fd, c.storeWords(0, 0, c.storeWords(linux.PageSize, 1), 1, c.store(control), uint64(len(control)), 0))
}

func (c *caller) openUnixStream(connectOrBind string) uint64 {
	fd := uint64(c.call("socket", linux.AF_UNIX, linux.SOCK_STREAM))
	c.call(connectOrBind, fd, c.store([]byte{linux.AF_UNIX, 0, 0, 'x'}), 4)
	return fd
}

func TestUnixSocketsReportTheOtherProcess(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		server := restart(n.Process)
		client := server.fork()
		client.credentials.assignIDs(userIDs, 1, 2, 0)
		client.credentials.assignIDs(groupIDs, 3, 4, 0)
		listener := server.openUnixStream("bind")
		server.call("listen", listener)
		conn := client.openUnixStream("connect")
		client.credentials.assignIDs(userIDs, 1, 5, 0)
		accepted := server.lookUp(int32(server.call("accept", listener))).(*unixSocket)

		peerOf := func(f file) []byte {
			value, _ := encodeOption(f.(socket), sockopt.Socket(linux.SO_PEERCRED))
			return value
		}
		root := linux.Append(nil, linux.Ucred{PID: int32(server.pid)})
		assert.Equal(t, root, peerOf(client.lookUp(int32(conn))))
		assert.Equal(t, linux.Append(nil, linux.Ucred{PID: int32(client.pid), UID: 2, GID: 4}), peerOf(accepted))

		claimed := linux.Ucred{PID: int32(client.pid), UID: 5, GID: 4}
		assert.Equal(t, -int64(linux.EPERM), client.sendControl(conn, linux.SCM_CREDENTIALS, root))
		client.sendControl(conn, linux.SCM_CREDENTIALS, linux.Append(nil, claimed))
		client.call("write", conn, linux.PageSize, 1)
		accepted.options[sockopt.PassCred] = 1
		for _, want := range []linux.Ucred{claimed, {PID: int32(client.pid), UID: 1, GID: 3}} {
			m := message{data: make([]byte, 2)}
			length, _ := accepted.receive(&m)
			assert.Equal(t, 1, length)
			assert.Equal(t, linux.AppendControl(nil, linux.SOL_SOCKET, linux.SCM_CREDENTIALS, linux.Append(nil, want)), m.control)
		}
	})
}

func TestFilesInFlightCloseOnceNoProcessCanReceiveThem(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		bystander := restart(n.Process)
		bystander.call("pipe", bystander.storeWords(0))
		sender := bystander.fork()
		bystander.call("close", writeEnd)
		listener := sender.openUnixStream("bind")
		sender.call("listen", listener)
		receiver := sender.fork()
		receiver.call("close", writeEnd)

		// The listener's pending connection holds the listener and a socket, whose queue holds the pipe.
		sender.call("socketpair", linux.AF_UNIX, linux.SOCK_STREAM, 0, sender.storeWords(0))
		sender.sendControl(listener+1, linux.SCM_RIGHTS, linux.Append(nil, int32(writeEnd)))
		sender.sendControl(sender.openUnixStream("connect"), linux.SCM_RIGHTS, linux.Append(nil, []int32{int32(listener), int32(listener + 2)}))
		sender.Close()
		assert.Zero(t, bystander.Poll(readEnd))
		receiver.call("close", listener)
		assert.Equal(t, linux.POLLHUP, bystander.Poll(readEnd))
		assert.Empty(t, n.net.unixNames)
	})
}

func TestInterruptedWaitsStoreTheRemainingTime(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		c.call("pipe", c.storeWords(0))
		timeout, set := c.storeWords(9, 0), c.storeWords(1<<readEnd)
		expect := func(result int64, secondsLeft uint64) {
			c.IdleFor(time.Second + 10*time.Millisecond)
			got, _ := c.blocked[0].Interrupt()
			assert.Equal(t, result, got)
			assert.Equal(t, secondsLeft, c.loadWord(timeout))
			assert.Equal(t, uint64(1<<readEnd), c.loadWord(set))
		}
		c.call("nanosleep", timeout, timeout)
		expect(-int64(linux.EINTR), 7)
		c.call("ppoll", 0, 0, timeout)
		expect(-int64(linux.EINTR), 6)
		c.call("pselect6", readEnd+1, set, 0, 0, timeout)
		expect(-int64(linux.EINTR), 5)
		c.call("pselect6", readEnd+1, set, 0, 0, timeout)
		c.call("write", writeEnd, set, 1)
		expect(1, 4)
	})
}

func TestInterruptedSocketCallsRestartUnlessTheyHaveATimeout(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		expect := func(wantRestart bool) {
			result, mayRestart := c.blocked[0].Interrupt()
			assert.Equal(t, -int64(linux.EINTR), result)
			assert.Equal(t, wantRestart, mayRestart)
		}
		conn := uint64(c.call("socket", linux.AF_INET, linux.SOCK_STREAM))
		for range 2 {
			c.call("connect", conn, c.store(sockaddr(inet.NodeIP(2, true), 80)), linux.SockaddrInSize)
			expect(true)
		}
		listener := c.openUnixStream("bind")
		c.call("listen", listener)
		c.call("accept", listener)
		expect(true)
		conn = c.openUnixStream("connect")
		c.openUnixStream("connect") // the queue is full
		expect(true)
		c.call("setsockopt", conn, linux.SOL_SOCKET, linux.SO_RCVTIMEO, c.storeWords(1, 0), linux.TimespecSize)
		c.call("recvfrom", conn, linux.PageSize, 1)
		expect(false)
	}, func(netNode) {})
}

func TestEpollWaitDoesNotAllocate(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		poller, counter := uint64(c.call("epoll_create1")), uint64(c.call("eventfd"))
		c.call("epoll_ctl", poller, linux.EPOLL_CTL_ADD, counter, c.storeWords(uint64(linux.POLLIN|linux.EPOLLET), 0))
		one, room := c.storeWords(1), c.storeWords(0, 0)
		waker := c.fork()
		var events int64
		assert.Zero(t, testing.AllocsPerRun(9, func() {
			c.call("epoll_wait", poller, room, 1<<20, 1000) // only the used part of the room has to exist
			waker.call("write", counter, one, 8)
			c.Resume(func(_ uint64, result int64) { events += result })
		}))
		assert.Equal(t, int64(10), events)
	})
}

func TestLimitsOfAnotherProcess(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		parent := restart(n.Process)
		low, high := parent.storeWords(3, 3), parent.storeWords(9, 9)
		child := parent.fork()
		child.credentials.assignIDs(userIDs, 1, 1, 0)
		assert.Zero(t, parent.call("prlimit64", uint64(child.pid), limitOfFiles, low))
		assert.Positive(t, parent.call("dup"))
		assert.Equal(t, -int64(linux.EMFILE), child.call("dup"))
		assert.Equal(t, -int64(linux.EPERM), child.call("setrlimit", limitOfFiles, high))
		assert.Equal(t, -int64(linux.EPERM), child.call("prlimit64", uint64(parent.pid), limitOfFiles, low))
		child.Close()
		assert.Equal(t, -int64(linux.ESRCH), parent.call("prlimit64", uint64(child.pid), limitOfFiles, low))
	})
}

func TestAThreadHasItsOwnCPUTime(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		c.Compute(time.Minute)
		c.call("getpid")
		c.idleThread = c.NewThread(c.flat)
		c.idleThread.SetID(c.AllocateID())

		now := c.storeWords(0, 0)
		c.call("clock_gettime", linux.CLOCK_PROCESS_CPUTIME_ID, now)
		assert.Positive(t, c.loadWord(now))
		c.call("clock_gettime", linux.CLOCK_THREAD_CPUTIME_ID, now)
		assert.Zero(t, c.loadWord(now))
	})
}

// glibc sets IP_RECVERR, connects, and sends its queries together.
func TestABatchOfQueriesIsAnsweredAtOnce(t *testing.T) {
	const a, aaaa, unknown = "\x01b\x02S3\x00\x00\x01\x00\x01", "\x01b\x02s3\x00\x00\x1c\x00\x01", "\x01b\x00\x00\x01\x00\x01"
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		c.config.Aliases = map[string][]sim.NodeID{"*.s3": {7}}
		fd := uint64(c.call("socket", linux.AF_INET, linux.SOCK_DGRAM|linux.O_NONBLOCK))
		assert.Zero(t, c.call("setsockopt", fd, linux.IPPROTO_IP, linux.IP_RECVERR, c.storeWords(1), 4))
		c.call("connect", fd, c.store(sockaddr(nameServer.IP, nameServer.Port)), linux.SockaddrInSize)
		var headers []uint64
		for _, question := range []string{a, aaaa, unknown} {
			query := []byte("id\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00" + question)
			headers = append(headers, 0, 0, c.storeWords(c.store(query), uint64(len(query))), 1, 0, 0, 0, 0)
		}
		assert.Equal(t, int64(3), c.call("sendmmsg", fd, c.storeWords(headers...), 3))
		assert.Equal(t, []string{
			"id\x81\x80\x00\x01\x00\x01\x00\x00\x00\x00" + a + "\xc0\x0c\x00\x01\x00\x01\x00\x00\x00\x00\x00\x04\x0a\x00\x00\x07",
			"id\x81\x80\x00\x01\x00\x00\x00\x00\x00\x00" + aaaa,
			"id\x81\x83\x00\x01\x00\x00\x00\x00\x00\x00" + unknown,
		}, readDatagrams(c.lookUp(int32(fd)).(*udpSocket)))
	})
}

func TestAWriteToAnEventCounterWaitsUntilItFits(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		counter := uint64(c.call("eventfd", 1))
		c.call("write", counter, c.storeWords(math.MaxUint64-1), 8)
		assert.False(t, c.blocked[0].CanResume())
		c.call("read", counter, c.storeWords(0), 8)
		assert.True(t, c.blocked[0].CanResume())
	})
}

func TestALocalMessageAllocatesOnlyItsPacket(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		const first, second = 3, 4
		c := restart(n.Process)
		buffer := c.storeWords(0)
		c.call("socketpair", linux.AF_UNIX, linux.SOCK_STREAM, 0, buffer)
		assert.LessOrEqual(t, testing.AllocsPerRun(9, func() {
			c.call("write", first, buffer, 8)
			c.call("recvfrom", second, buffer, 8)
		}), 2.0, "the data and the queue")

		fd := uint64(c.call("socket", linux.AF_INET, linux.SOCK_DGRAM))
		name, length := c.store(sockaddr(inet.Loopback4, 7)), c.storeWords(linux.SockaddrInSize)
		c.call("bind", fd, name, linux.SockaddrInSize)
		assert.LessOrEqual(t, testing.AllocsPerRun(9, func() {
			c.call("sendto", fd, buffer, 8, 0, name, linux.SockaddrInSize)
			c.call("recvfrom", fd, buffer, 8, 0, name, length)
		}), 3.0, "the datagram, its data and the queue")
		assert.Empty(t, c.blocked)
	})
}
