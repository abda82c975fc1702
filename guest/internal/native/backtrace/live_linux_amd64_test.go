package backtrace

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const crashArgument = "crash-for-backtrace"

// Initialization runs on the main thread, which is the only one traced.
func init() {
	if len(os.Args) == 2 && os.Args[1] == crashArgument {
		defer runtime.Breakpoint()
		crash(nil)
	}
}

//go:noinline
func crash(p *int) { store(p) }

func store(p *int) { *p = 1 }

func TestGoProgramIsUnwound(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	frames := unwindAtBreakpoint(t, self, crashArgument)
	assert.Regexp(t, `runtime.gopanic .*runtime.sigpanic \S+\.store \S+\.crash \S+\.init.* runtime.main runtime.goexit$`, joinFunctions(frames))
}

func TestCProgramIsUnwoundThroughASignal(t *testing.T) {
	testtier.Long(t)
	for _, flags := range []string{"-O0 -gdwarf-4", "-O2 -g -gz", "-O2 -g -static"} {
		path := filepath.Join(t.TempDir(), "crash")
		compile(t, "gcc", append(strings.Fields(flags), "-o", path, "testdata/crash.c")...)
		frames := unwindAtBreakpoint(t, path)
		assert.Regexp(t, `^handle <signal handler called> load compare .*qsort.* main .* _start$`, joinFunctions(frames), flags)
		var lines []int
		for _, f := range frames {
			if filepath.Base(f.File) == "crash.c" {
				lines = append(lines, f.Line)
			}
		}
		assert.Equal(t, []int{7, 9, 11, 16}, lines, flags)
	}
}

func TestStrippedCgoProgramIsUnwound(t *testing.T) {
	testtier.Nightly(t)
	t.Setenv("CGO_ENABLED", "1")
	path := filepath.Join(t.TempDir(), "cgo")
	compile(t, "go", "build", "-buildmode=pie", "-ldflags=-s -w", "-o", path, "./testdata/cgo")
	assert.Regexp(t, `^ +runtime.asmcgocall runtime.cgocall main._Cfunc_stop .*runtime.goexit$`, joinFunctions(unwindAtBreakpoint(t, path)))
}

func compile(t *testing.T, compiler string, args ...string) {
	if _, err := exec.LookPath("gcc"); err != nil {
		t.Skip(err)
	}
	out, err := exec.CommandContext(t.Context(), compiler, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// unwindAtBreakpoint runs a program under ptrace until its main thread executes int3.
func unwindAtBreakpoint(t *testing.T, path string, args ...string) []Frame {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := exec.Command(path, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}
	err := cmd.Start()
	if os.IsPermission(err) {
		t.Skip("ptrace is not permitted")
	}
	require.NoError(t, err)
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	pid := cmd.Process.Pid
	awaitSignal := func() syscall.Signal {
		var status syscall.WaitStatus
		_, err := syscall.Wait4(pid, &status, 0, nil)
		require.NoError(t, err)
		require.True(t, status.Stopped())
		return status.StopSignal()
	}
	awaitSignal() // of exec
	for signal := syscall.Signal(0); signal != syscall.SIGTRAP; signal = awaitSignal() {
		require.NoError(t, syscall.PtraceCont(pid, int(signal)))
	}
	var r syscall.PtraceRegs
	require.NoError(t, syscall.PtraceGetRegs(pid, &r))
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	require.NoError(t, err)
	return Unwind(cpu.Registers{IP: r.Rip, SP: r.Rsp, BP: r.Rbp, BX: r.Rbx}, tracee{pid, string(maps), map[string]*Module{}})
}

type tracee struct {
	pid     int
	maps    string
	modules map[string]*Module
}

func (p tracee) Read(address uint64, b []byte) bool {
	_, err := syscall.PtracePeekData(p.pid, uintptr(address), b)
	return err == nil
}

func (p tracee) FindModule(address uint64) (*Module, uint64) {
	for line := range strings.Lines(p.maps) {
		var start, end, offset uint64
		_, err := fmt.Sscanf(line, "%x-%x %s %x", &start, &end, new(string), &offset)
		slash := strings.IndexByte(line, '/')
		if err != nil || slash < 0 || address < start || address >= end {
			continue
		}
		path := strings.TrimSpace(line[slash:])
		if p.modules[path] == nil {
			content, _ := os.ReadFile(path)
			p.modules[path] = NewModule(path, content)
		}
		return p.modules[path], address - start + offset
	}
	return nil, 0
}
