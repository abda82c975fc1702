//go:build wasip1

package runtime

// A goroutine may block in a system call before anything has used the poller.
func init() { netpollGenericInit() }

// procresize makes one processor, also where the variable GOMAXPROCS asks for more: there are no threads to run them.
//
//seedbed:instead runtime/proc.go
func procresize(int32) *p { return stockProcresize(1) }

//go:wasmimport seedbed can_poll
func hostCanPoll(fd int32) uint32

// netpollopen refuses regular files, as epoll does.
//
//seedbed:instead runtime/netpoll_wasip1.go
func netpollopen(fd uintptr, pd *pollDesc) int32 {
	joinRun()
	if errno := hostCanPoll(int32(fd)); errno != 0 {
		return int32(errno)
	}
	return stockNetpollopen(fd, pd)
}

// netpoll waits where findRunnable only asks whether something has arrived. The release looks for work of other processors after that, and
// then waits by a second call. But there are no others, so what it found before is true: nothing can run.
//
//seedbed:instead runtime/netpoll_wasip1.go
func netpoll(delay int64) (gList, int32) {
	asks := delay == 0 && sched.pollingNet.Load() != 0 && gcBlackenEnabled == 0
	if delay <= 0 && !asks {
		return pollHost(delay)
	}
	began := nanotime() // findRunnable's own reading is old if it has waited once
	delay = -1
	if due := allp[0].timers.wakeTime(); due != 0 {
		delay = max(due-began, 0)
	}
	list, delta := pollHost(delay)
	if asks && !list.empty() { // with nothing to run, findRunnable counts from its own reading
		idle := nanotime() - began
		sched.idleTime.Add(idle)
		gcCPULimiter.addIdleTime(idle)
	}
	return list, delta
}

// pollHost waits for descriptors, and for blocked system calls.
func pollHost(delay int64) (gList, int32) {
	if delay != 0 {
		joinRun()
	}
	if delay < 0 && parkedCalls > 0 {
		delay = maxWhen // without a timeout or a descriptor, the release would not ask the host
	}
	list, delta := stockNetpoll(delay)
	delta -= takeResumed(&list)
	return list, delta
}
