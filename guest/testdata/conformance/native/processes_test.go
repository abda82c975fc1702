package native

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func init() { runtime.LockOSThread() } // other goroutines never get the main thread

// TestMain also is the program that tests execute.
func TestMain(m *testing.M) {
	onOtherThread := func(f func()) {
		go f()
		time.Sleep(time.Hour)
	}
	switch os.Getenv("ROLE") {
	case "":
		m.Run()
	case "print":
		fmt.Printf("%d %q", unix.Gettid(), os.Args[1:])
	case "exec":
		onOtherThread(func() { panic(unix.Exec("/proc/self/exe", os.Args, []string{"ROLE=print"})) })
	case "terminate":
		onOtherThread(func() {
			setAction(unix.SIGTERM, action{handler: defaultAction}).perform()
			unix.Kill(os.Getpid(), unix.SIGTERM)
			os.Exit(0)
		})
	case "orphan":
		fmt.Print(must(os.StartProcess(self, os.Args, &os.ProcAttr{Env: []string{"ROLE=sleep"}, Sys: &unix.SysProcAttr{Pdeathsig: unix.SIGKILL}})).Pid)
	case "sleep":
		time.Sleep(time.Minute)
	case "compute":
		var used unix.Timespec
		for used.Nano() < int64(30*time.Millisecond) {
			unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &used)
		}
	}
}

var self = must(os.Executable())

func newCommand(role, name string, args ...string) *exec.Cmd {
	command := exec.Command(name, args...)
	command.Env = []string{"ROLE=" + role}
	return command
}

func TestExecFromAnotherThreadKeepsThePID(t *testing.T) {
	command := newCommand("exec", self, "", "a b")
	out := must(command.Output())
	assert.Equal(t, fmt.Sprint(command.Process.Pid, ` ["" "a b"]`), string(out))
}

func TestFatalSignalEndsAllThreadsAtOnce(t *testing.T) {
	assert.EqualError(t, newCommand("terminate", self).Run(), "signal: terminated")
}

func TestScriptsAndExecErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"inner": "#! " + self + " one argument \n", "outer": "#!./inner\n", "loop": "#!./loop\n", "lost": "#!./absent\n", "text": "hello\n",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o755))
	}
	require.NoError(t, os.WriteFile("plain", nil, 0o644))
	assert.Contains(t, string(must(newCommand("print", "./outer", "x").Output())), `["one argument" "./inner" "./outer" "x"]`)
	for name, want := range map[string]unix.Errno{
		"loop": unix.ELOOP, "lost": unix.ENOENT, "text": unix.ENOEXEC, "plain": unix.EACCES, ".": unix.EACCES, "text/x": unix.ENOTDIR,
	} {
		assert.ErrorIs(t, newCommand("print", "./"+name).Run(), want, name)
	}
	assert.ErrorIs(t, newCommand("print", self, strings.Repeat("x", 32*page)).Run(), unix.E2BIG)
}

func TestWaitReportsAChildOnce(t *testing.T) {
	const exited = 1
	r, w := newPipe(t)
	c := fork(t, call(unix.SYS_GETPPID).returns(os.Getpid()), readByte(r), call(unix.SYS_EXIT, 256+7))
	assert.Zero(t, must(unix.Wait4(c.pid, nil, unix.WNOHANG, nil)))
	writeByte(w).perform()
	info := share(signalInfo{})
	require.Zero(t, call(unix.SYS_WAITID, unix.P_PID, uintptr(c.pid), address(info), unix.WEXITED|unix.WNOWAIT).perform())
	assert.Equal(t, []int32{int32(c.pid), exited, 7}, []int32{info.pid, info.code, info.status})
	assert.Equal(t, 7, c.signal(0).wait(0).ExitStatus())
	_, err := unix.Wait4(c.pid, nil, 0, nil)
	assert.Equal(t, unix.ECHILD, err)
}

func TestTimeOfChildrenIsCounted(t *testing.T) {
	var before, after unix.Tms
	must(unix.Times(&before))
	command := newCommand("compute", self)
	require.NoError(t, command.Run())
	must(unix.Times(&after))
	assert.Greater(t, after.Cutime+after.Cstime, before.Cutime+before.Cstime)
	assert.Greater(t, command.ProcessState.UserTime()+command.ProcessState.SystemTime(), 20*time.Millisecond)
}

func TestStopAndContinue(t *testing.T) {
	r, w := newPipe(t)
	c := fork(t, readByte(r), pause).blockedIn(0)
	assert.Equal(t, unix.SIGSTOP, c.signal(unix.SIGSTOP).wait(unix.WUNTRACED).StopSignal())
	writeByte(w).perform()
	time.Sleep(10 * time.Millisecond)
	assert.Zero(t, c.finished)
	assert.True(t, c.signal(unix.SIGCONT).wait(unix.WCONTINUED).Continued())
	c.blockedIn(1)
}

func TestGroupsAndSessions(t *testing.T) {
	leader := fork(t, call(unix.SYS_SETPGID), call(unix.SYS_SETSID).fails(unix.EPERM), pause).blockedIn(2)
	join := call(unix.SYS_SETPGID, 0, uintptr(leader.pid))
	member := fork(t, join, call(unix.SYS_GETPGRP).returns(leader.pid), pause).blockedIn(2)
	outsider := fork(t, call(unix.SYS_SETSID).returns(anyResult), join.fails(unix.EPERM), pause).blockedIn(2)
	assert.Equal(t, outsider.pid, must(unix.Getsid(outsider.pid)))
	require.NoError(t, unix.Kill(-leader.pid, unix.SIGKILL))
	assert.Equal(t, unix.SIGKILL, leader.wait(0).Signal())
	assert.Equal(t, unix.SIGKILL, member.wait(0).Signal())
	outsider.blockedIn(2)
}

func TestOrphanGetsItsDeathSignalAndASubreaper(t *testing.T) {
	require.NoError(t, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
	defer unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
	pid := must(strconv.Atoi(string(must(newCommand("orphan", self).Output()))))
	var status unix.WaitStatus
	must(unix.Wait4(pid, &status, 0, nil))
	assert.Equal(t, unix.SIGKILL, status.Signal())
}

func lockByte(f *os.File, command uintptr, offset int64) step {
	return call(unix.SYS_FCNTL, f.Fd(), command, input(unix.Flock_t{Type: unix.F_WRLCK, Start: offset, Len: 1}))
}

func TestRecordLocksBelongToAProcess(t *testing.T) {
	f := newFile(t, 0)
	require.Zero(t, lockByte(f, unix.F_SETLK, 0).perform())
	c := fork(t, lockByte(f, unix.F_SETLK, 0).fails(unix.EAGAIN), lockByte(f, unix.F_SETLK, 1), lockByte(f, unix.F_SETLKW, 0)).blockedIn(2)
	query := unix.Flock_t{Type: unix.F_WRLCK}
	require.NoError(t, unix.FcntlFlock(f.Fd(), unix.F_GETLK, &query))
	assert.EqualValues(t, c.pid, query.Pid)
	assert.Equal(t, -int(unix.EDEADLK), lockByte(f, unix.F_SETLKW, 1).perform())
	c.kill()
	fork(t, lockByte(f, unix.F_SETLK, 1), lockByte(f, unix.F_SETLK, 0).fails(unix.EAGAIN)).finish()
}

func TestForkSharesOffsetsAndFileLocks(t *testing.T) {
	f := newFile(t, 0)
	other := must(os.Open(f.Name()))
	defer other.Close()
	c := fork(t, call(unix.SYS_FLOCK, f.Fd(), unix.LOCK_EX), writeByte(f.Fd()), pause).blockedIn(2)
	assert.EqualValues(t, 1, must(f.Seek(0, unix.SEEK_CUR)))
	f.Close()
	assert.Equal(t, unix.EAGAIN, unix.Flock(int(other.Fd()), unix.LOCK_EX|unix.LOCK_NB))
	c.kill()
	assert.NoError(t, unix.Flock(int(other.Fd()), unix.LOCK_EX|unix.LOCK_NB))
}

func TestAnotherUserIsKeptOut(t *testing.T) {
	const user = 4001
	if os.Getuid() != 0 {
		t.Skip("only root can change its user")
	}
	f, segment, semaphores := newFile(t, 0), newSegment(t), newSemaphores(t)
	require.NoError(t, f.Chmod(0o600))
	fork(t, call(unix.SYS_SETUID, user), call(unix.SYS_GETEUID).returns(user),
		call(unix.SYS_SETUID, 0).fails(unix.EPERM),
		call(unix.SYS_KILL, uintptr(os.Getpid()), 0).fails(unix.EPERM),
		call(unix.SYS_OPEN, cString(f.Name())).fails(unix.EACCES),
		call(unix.SYS_SHMAT, uintptr(segment)).fails(unix.EACCES),
		call(unix.SYS_SHMCTL, uintptr(segment), unix.IPC_RMID).fails(unix.EPERM),
		changeSemaphores(semaphores, semaphoreOperation{change: 1}).fails(unix.EACCES),
	).finish()
	assert.Zero(t, os.Geteuid())
}

func TestCapabilityProbes(t *testing.T) {
	fork(t, call(unix.SYS_PRCTL, unix.PR_CAPBSET_READ, unix.CAP_CHOWN).returns(anyResult),
		call(unix.SYS_PRCTL, unix.PR_CAPBSET_READ, 63).fails(unix.EINVAL),
		call(unix.SYS_PRCTL, unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_IS_SET, unix.CAP_CHOWN).returns(anyResult),
		call(unix.SYS_PRCTL, unix.PR_GET_SECUREBITS).returns(anyResult),
	).finish()
}

func TestCapabilitiesCanOutliveRoot(t *testing.T) {
	const id = 4001
	if os.Getuid() != 0 {
		t.Skip("only root can change its user")
	}
	header, sets := input(unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}), input([2]unix.CapUserData{})
	require.Zero(t, call(unix.SYS_CAPGET, header, sets).perform())
	setUser, setGroup, raise := call(unix.SYS_SETUID, id), call(unix.SYS_SETGID, id), call(unix.SYS_CAPSET, header, sets)
	fork(t, setUser, raise.fails(unix.EPERM)).finish()
	fork(t, call(unix.SYS_PRCTL, unix.PR_SET_KEEPCAPS, 1), setUser, setGroup.fails(unix.EPERM), raise, setGroup).finish()
}

func TestIOPriorityReadsBack(t *testing.T) {
	const ofProcess, idleClass, invalidClass = 1, 3 << 13, 4 << 13
	fork(t, call(unix.SYS_IOPRIO_SET, ofProcess, 0, idleClass),
		call(unix.SYS_IOPRIO_SET, ofProcess, 0, invalidClass).fails(unix.EINVAL),
		call(unix.SYS_IOPRIO_GET, ofProcess).returns(idleClass),
	).finish()
}
