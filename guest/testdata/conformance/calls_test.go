package conformance

import (
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// Calls that package syscall has no numbers for.
const sysGetcpu, sysGetrandom, sysMembarrier, sysCloseRange, sysEpollPwait2 = 309, 318, 324, 436, 441

// callByNumber returns the result or the negated errno.
//
//go:uintptrescapes
func callByNumber(number uintptr, arguments ...uintptr) int {
	var a [6]uintptr
	copy(a[:], arguments)
	for {
		result, _, errno := syscall.Syscall6(number, a[0], a[1], a[2], a[3], a[4], a[5])
		switch errno {
		case 0:
			return int(result)
		case syscall.EINTR:
		default:
			return -int(errno)
		}
	}
}

func TestInvalidArgumentsAreRefused(t *testing.T) {
	r, w := rawPipe(t, 0)
	for name, call := range map[string][]uintptr{
		"epoll_create":           {syscall.SYS_EPOLL_CREATE, 0},
		"epoll_create1":          {syscall.SYS_EPOLL_CREATE1, syscall.O_NONBLOCK},
		"getrandom, unknown":     {sysGetrandom, 0, 0, 8},
		"getrandom, two sources": {sysGetrandom, 0, 0, 6},
		"membarrier":             {sysMembarrier, 3},
		"close_range, reversed":  {sysCloseRange, 901, 900},
		"close_range, unknown":   {sysCloseRange, 900, 901, 1},
		"accept4":                {syscall.SYS_ACCEPT4, uintptr(newTCP(t).listen().fd), 0, 0, 1},
		"splice":                 {syscall.SYS_SPLICE, uintptr(newTCP(t).fd), 0, uintptr(w), 0, 1, 0x10},
		"sched_getaffinity":      {syscall.SYS_SCHED_GETAFFINITY, 0, 1025},
		"sched_get_priority_max": {syscall.SYS_SCHED_GET_PRIORITY_MAX, 4},
		"sched_getparam":         {syscall.SYS_SCHED_GETPARAM},
		"getpriority":            {syscall.SYS_GETPRIORITY, 3},
		"prctl":                  {syscall.SYS_PRCTL, syscall.PR_SET_KEEPCAPS, 2},
		"rt_sigaction":           {syscall.SYS_RT_SIGACTION, 1, 0, 0, 4},
	} {
		wantErrno(t, name, syscall.Errno(-callByNumber(call[0], call[1:]...)), syscall.EINVAL)
	}
	const exclusive = 1 << 28
	wantErrno(t, "epoll_ctl", addWatch(newPoller(t), r, exclusive|syscall.EPOLLONESHOT), syscall.EINVAL)
	wantValue(t, callByNumber(syscall.SYS_NANOSLEEP), -int(syscall.EFAULT))
	for _, fd := range []int{r, newTCP(t).fd} {
		var size [64]byte
		wantValue(t, callByNumber(syscall.SYS_IOCTL, uintptr(fd), syscall.TIOCGWINSZ, uintptr(unsafe.Pointer(&size))), -int(syscall.ENOTTY))
	}
}

func TestMoreInputIsANewEdge(t *testing.T) {
	const edge = 1 << 31
	r, w := rawPipe(t, 0)
	client, server := newTCPPair(t)
	a, b := newUnixPair(t, syscall.SOCK_STREAM)
	receiver := newUDP(t).bind(loopbackAt(1, 0))
	sender := newUDP(t).connect(receiver.name())
	listener := newTCP(t).bind(loopbackAt(1, 0)).listen()
	counter := adoptSock(t, callByNumber(syscall.SYS_EVENTFD), nil)
	for name, test := range map[string]struct {
		fd   int
		feed func()
	}{
		"pipe":     {r, func() { syscall.Write(w, []byte{1}) }},
		"tcp":      {server.fd, func() { client.send("x") }},
		"unix":     {a.fd, func() { b.send("x") }},
		"udp":      {receiver.fd, func() { sender.send("x") }},
		"listener": {listener.fd, func() { newTCP(t).connect(listener.name()) }},
		"eventfd":  {counter.fd, func() { syscall.Write(counter.fd, []byte{7: 1}) }},
	} {
		t.Run(name, func(t *testing.T) {
			poller := newPoller(t)
			wantErrno(t, "add", addWatch(poller, test.fd, syscall.EPOLLIN|edge), 0)
			countEvents := func(seconds int64) int {
				var event syscall.EpollEvent
				timeout := syscall.Timespec{Sec: seconds}
				return callByNumber(sysEpollPwait2, uintptr(poller), uintptr(unsafe.Pointer(&event)), 1, uintptr(unsafe.Pointer(&timeout)))
			}
			for range 2 {
				test.feed()
				wantValue(t, countEvents(30), 1)
				if test.fd == server.fd { // inspecting it is no edge
					server.wantText(1, syscall.MSG_PEEK, "x")
					server.get(syscall.SOL_SOCKET, syscall.SO_ERROR)
					server.unread()
				}
				wantValue(t, countEvents(0), 0)
			}
		})
	}
}

func TestWaitsReportTheRemainingTime(t *testing.T) {
	for _, number := range []uintptr{syscall.SYS_SELECT, syscall.SYS_PSELECT6} {
		timeout := [2]int64{0, 1000}
		wantValue(t, callByNumber(number, 0, 0, 0, 0, uintptr(unsafe.Pointer(&timeout))), 0)
		wantValue(t, timeout, [2]int64{})
	}
	r, w := rawPipe(t, 0)
	entry := struct {
		fd             int32
		wanted, result int16
	}{fd: int32(r), wanted: syscall.EPOLLRDNORM}
	timeout := syscall.Timespec{Sec: 1000}
	time.AfterFunc(20*time.Millisecond, func() { syscall.Write(w, []byte{1}) })
	wantValue(t, callByNumber(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&entry)), 1, uintptr(unsafe.Pointer(&timeout))), 1)
	wantValue(t, entry.result, entry.wanted)
	wantValue(t, timeout.Sec/100, 9)
}

func TestCloseRange(t *testing.T) {
	const first, closeOnExec = 900, 4
	r, _ := rawPipe(t, 0)
	for i := range 2 {
		wantErrno(t, "dup3", syscall.Dup3(r, first+i, 0), 0)
	}
	defer syscall.Close(first + 1)
	wantValue(t, callByNumber(sysCloseRange, first, 1<<32-1, closeOnExec), 0)
	wantValue(t, callByNumber(sysCloseRange, first, first), 0)
	wantValue(t, callByNumber(syscall.SYS_FCNTL, first, syscall.F_GETFD), -int(syscall.EBADF))
	wantValue(t, callByNumber(syscall.SYS_FCNTL, first+1, syscall.F_GETFD), syscall.FD_CLOEXEC)
}

func TestSchedulingSettingsReadBack(t *testing.T) {
	const fifo, batch, privateBarrier, registerBarrier = 1, 3, 8, 16
	runtime.LockOSThread() // the thread ends with the test
	var priority int32
	wantValue(t, callByNumber(syscall.SYS_SCHED_SETSCHEDULER, 0, batch, uintptr(unsafe.Pointer(&priority))), 0)
	wantValue(t, callByNumber(syscall.SYS_SCHED_GETSCHEDULER, uintptr(syscall.Gettid())), batch)
	wantValue(t, callByNumber(syscall.SYS_SCHED_GET_PRIORITY_MAX, fifo), 99)
	wantValue(t, callByNumber(syscall.SYS_SETPRIORITY, 0, 0, 100), 0)
	wantValue(t, callByNumber(syscall.SYS_GETPRIORITY), 1)
	wantValue(t, callByNumber(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, 1234), 0)
	wantValue(t, callByNumber(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK), 1234)
	wantValue(t, callByNumber(syscall.SYS_PERSONALITY, 1<<32-1)&0xff, 0)
	wantValue(t, callByNumber(sysMembarrier, registerBarrier), 0)
	wantValue(t, callByNumber(sysMembarrier, privateBarrier), 0)
	cpu := int32(-1)
	wantValue(t, callByNumber(sysGetcpu, uintptr(unsafe.Pointer(&cpu))), 0)
	wantValue(t, cpu >= 0, true)
}

func TestClockIDs(t *testing.T) {
	const tai, ofProcess, ofThread, noSuchID = 11, 2, 6, 1 << 23
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var now syscall.Timespec
	read := func(id int) int {
		return callByNumber(syscall.SYS_CLOCK_GETTIME, uintptr(id), uintptr(unsafe.Pointer(&now)))
	}
	for _, id := range []int{tai, ^os.Getpid()<<3 | ofProcess, ^syscall.Gettid()<<3 | ofThread} {
		wantValue(t, read(id), 0)
		wantValue(t, now.Nano() > 0, true)
	}
	wantValue(t, read(^noSuchID<<3|ofProcess), -int(syscall.EINVAL))
}

func TestInterfaceListHasWholeEntries(t *testing.T) {
	const entrySize = 40
	list := struct {
		length int64
		buffer *[entrySize + 10]byte
	}{entrySize + 10, new([entrySize + 10]byte)}
	wantValue(t, callByNumber(syscall.SYS_IOCTL, uintptr(newUDP(t).fd), syscall.SIOCGIFCONF, uintptr(unsafe.Pointer(&list))), 0)
	wantValue(t, list.length, entrySize)
	wantValue(t, string(list.buffer[:3]), "lo\x00")
}
