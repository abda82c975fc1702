//go:build linux && amd64

package native

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

const roleVariable = "SEEDBED_TEST_ROLE"

// TestMain lets the test binary stand in for a guest or for seedbed.
func TestMain(m *testing.M) {
	roles := map[string]func(){"race": raceThreads, "meddle": meddle, "store": storeThroughMaps, "no seccomp": checkHostWithoutSeccomp}
	if play := roles[os.Getenv(roleVariable)]; play != nil {
		play()
		os.Exit(0)
	}
	m.Run()
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func simulateRole(t *testing.T, role string, args ...string) *simulation {
	s := simulateFile(t, must(os.Executable()), args...)
	s.Env = append(s.Env, roleVariable+"="+role, "GOMAXPROCS=4")
	return s
}

func commandForRole(t *testing.T, role string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^"+t.Name()+"$")
	command.Env = append(os.Environ(), roleVariable+"="+role)
	return command
}

// raceThreads prints the order of its threads' calls, and then values that differ between runs on a host.
func raceThreads() {
	var threads sync.WaitGroup
	for _, name := range []byte("abc") {
		threads.Go(func() {
			for range 40 {
				must(unix.Write(unix.Stdout, []byte{name}))
			}
		})
	}
	threads.Wait()
	random := make([]byte, 8)
	must(unix.Getrandom(random, 0))
	fmt.Printf("\n%v %p %x %d %x", time.Now(), &threads, random, os.Getpid(), must(unix.Auxv()))
}

func TestSeedDeterminesTheRun(t *testing.T) {
	const seeds = 3
	schedules, digests := map[string]bool{}, map[uint64]bool{}
	for seed := range uint64(seeds) {
		first, second := simulateRole(t, "race"), simulateRole(t, "race")
		first.seed, second.seed = seed, seed
		require.Equal(t, first.succeed(t), second.succeed(t))
		require.Equal(t, first.system.Digest(), second.system.Digest())
		assert.Empty(t, first.unsupported)
		schedule, _, _ := strings.Cut(first.output.String(), "\n")
		schedules[schedule] = true
		digests[first.system.Digest()] = true
	}
	assert.Len(t, schedules, seeds)
	assert.Len(t, digests, seeds)
}

// meddle uses a file, a listener and a process that the test has made on the host.
func meddle() {
	name, address, pid := os.Args[1], os.Args[2], must(strconv.Atoi(os.Args[3]))
	f := must(os.OpenFile(name, os.O_RDWR, 0))
	must(unix.Mmap(int(f.Fd()), 0, pageSize, readWrite, unix.MAP_PRIVATE))[2] = 'P'
	must(unix.Mmap(int(f.Fd()), 0, pageSize, readWrite, unix.MAP_SHARED))[1] = 'M'
	must(f.WriteString("W"))
	check(f.Sync())
	check(os.Rename(name, name+".moved"))
	_, err := net.Dial("tcp", address)
	must(net.Listen("tcp", address))
	fmt.Println(string(must(os.ReadFile(name+".moved"))), err != nil)
	if pid != os.Getpid() { // in a new container, the host's pids are as low as a node's
		_ = unix.Kill(pid, unix.SIGKILL)
	}
}

func TestGuestLeavesTheHostUntouched(t *testing.T) {
	if os.Getenv(roleVariable) == "bystander" {
		_, _ = fmt.Scanln()
		return
	}
	directory := t.TempDir()
	name := filepath.Join(directory, "file")
	require.NoError(t, os.WriteFile(name, []byte("host"), 0o666))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	bystander := commandForRole(t, "bystander")
	input := must(bystander.StdinPipe())
	require.NoError(t, bystander.Start())

	s := simulateRole(t, "meddle", name, listener.Addr().String(), strconv.Itoa(bystander.Process.Pid))
	s.root = must(s.root.With(directory, directory))
	assert.Equal(t, "WMst true\n", s.succeed(t))

	assert.Equal(t, "host", string(must(os.ReadFile(name))))
	assert.Len(t, must(os.ReadDir(directory)), 1)
	own := must(net.Dial("tcp", listener.Addr().String()))
	defer own.Close()
	first := must(listener.Accept())
	defer first.Close()
	assert.Equal(t, own.LocalAddr().String(), first.RemoteAddr().String())
	require.NoError(t, input.Close())
	assert.NoError(t, bystander.Wait())
}

// storeThroughMaps prints the first bytes of two files, changes both, syncs one, and waits for a crash.
func storeThroughMaps() {
	var maps [2][]byte
	for i := range maps {
		f := must(os.OpenFile(fmt.Sprint("/file", i), os.O_RDWR|os.O_CREATE, 0o644))
		check(f.Truncate(pageSize))
		maps[i] = must(unix.Mmap(int(f.Fd()), 0, pageSize, readWrite, unix.MAP_SHARED))
	}
	unix.Sync()
	must(unix.SysvShmAttach(must(unix.SysvShmGet(1, pageSize, unix.IPC_CREAT|unix.IPC_EXCL)), 0, 0))
	fmt.Println(maps[0][0], maps[1][0])
	maps[0][0]++
	maps[1][0]++
	check(unix.Msync(maps[0], unix.MS_SYNC))
	check(unix.Msync(maps[1], unix.MS_ASYNC))
	time.Sleep(time.Hour)
}

func TestCrashKeepsSyncedStoresAndFreesTheHost(t *testing.T) {
	before := countHostResources(t)
	s := simulateRole(t, "store")
	s.timeout = time.Second
	s.boot(s.runCommand)
	for range 2 {
		s.advance(t)
		assert.Equal(t, before.processes+1, countHostResources(t).processes)
		s.world.Crash(onlyNode)
		assert.Equal(t, before, countHostResources(t))
		s.world.Restart(onlyNode)
	}
	s.advance(t)
	s.world.Close()
	assert.Equal(t, before, countHostResources(t))
	assert.Equal(t, "0 0\n1 0\n2 0\n", s.output.String())
}

type hostResources struct{ processes, descriptors, sharedMaps int }

func countHostResources(t *testing.T) hostResources {
	require.NoError(t, CheckHost())
	maps := string(must(os.ReadFile("/proc/self/maps"))) // this also starts Go's poller, which has descriptors
	return hostResources{len(listChildren(os.Getpid())), len(must(os.ReadDir("/proc/self/fd"))), strings.Count(maps, "memfd:")}
}

// readProcess returns zero values for a process that is gone.
func readProcess(directory string) (state string, parent int) {
	stat, _ := os.ReadFile(directory + "/stat")
	_, _ = fmt.Sscan(string(stat[strings.LastIndex(string(stat), ")")+1:]), &state, &parent)
	return state, parent
}

func listChildren(pid int) (directories []string) {
	for _, directory := range must(filepath.Glob("/proc/[0-9]*")) {
		if _, parent := readProcess(directory); parent == pid {
			directories = append(directories, directory)
		}
	}
	return directories
}

func TestNoProcessOutlivesSeedbed(t *testing.T) {
	const countInBX = "\x48\xff\xc3"
	if os.Getenv(roleVariable) == "seedbed" {
		s := simulateCode(t, encodeCall(unix.SYS_FORK)+unlessAX(encodeCall(unix.SYS_PAUSE))+repeatForEver(countInBX))
		s.Traced = func(Call) { fmt.Println("forked") }
		s.run(t)
		return
	}
	// A background job ignores SIGINT, and its children do too unless it has a handler.
	_, stop := signal.NotifyContext(t.Context(), unix.SIGINT)
	defer stop()
	for _, fatal := range []unix.Signal{unix.SIGINT, unix.SIGKILL} {
		seedbed := commandForRole(t, "seedbed")
		seedbed.Env = append(seedbed.Env, "TMPDIR="+t.TempDir())
		output := bufio.NewReader(must(seedbed.StdoutPipe()))
		require.NoError(t, seedbed.Start())
		require.Equal(t, "forked\n", must(output.ReadString('\n')))
		stubs := listChildren(seedbed.Process.Pid)
		require.Len(t, stubs, 3, "the zygote and two guests")
		anyStubIs := func(states string) bool {
			return slices.ContainsFunc(stubs, func(directory string) bool {
				state, _ := readProcess(directory)
				return strings.ContainsAny(state, states)
			})
		}
		require.Eventually(t, func() bool { return anyStubIs("R") }, time.Minute, time.Millisecond)
		require.NoError(t, seedbed.Process.Signal(fatal))
		require.EqualError(t, seedbed.Wait(), "signal: "+fatal.String())
		require.Eventually(t, func() bool { return !anyStubIs("RSDT") }, time.Minute, time.Millisecond)
	}
}

// checkHostWithoutSeccomp makes its own process refuse further filters, as some container runtimes do.
func checkHostWithoutSeccomp() {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_SECCOMP, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread()
	check(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		panic(errno)
	}
	fmt.Printf("%v\n%d children", CheckHost(), len(listChildren(os.Getpid())))
}

func TestRefusedSeccompIsOneError(t *testing.T) {
	output := must(commandForRole(t, "no seccomp").CombinedOutput())
	assert.Regexp(t, `^native programs cannot run on this host: the host refuses seccomp \(operation not permitted\); .*\n0 children$`, string(output))
}
