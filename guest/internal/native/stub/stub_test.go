//go:build linux && amd64

package stub

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
)

var (
	callLoop  = []byte{0x0f, 0x05, 0xeb, 0xfc}
	emptyLoop = []byte{0xeb, 0xfe}
)

func startCode(t testing.TB, code []byte) (*Process, *cpu.Registers) {
	require.NoError(t, Probe())
	runner := new(Runner)
	t.Cleanup(runner.Unpin)
	p := runner.NewProcess()
	t.Cleanup(p.Kill)
	p.MapAnonymous(LowestAddress, linux.PageSize, unix.PROT_READ|unix.PROT_WRITE|unix.PROT_EXEC)
	require.True(t, p.Write(LowestAddress, code))
	return p, &cpu.Registers{IP: LowestAddress}
}

func runPastTicks(p *Process, r *cpu.Registers) Trap {
	for {
		if trap := p.Run(r); trap != Tick {
			return trap
		}
	}
}

func TestEverySystemCallIsTrapped(t *testing.T) {
	const uretprobe, uprobe = 335, 336 // Linux exempts them from seccomp, and refuses them outside its own trampolines
	p, r := startCode(t, callLoop)
	for number := range uint64(linux.Calls) {
		if number != uretprobe && number != uprobe {
			r.AX = number
			require.Equal(t, SystemCall, runPastTicks(p, r))
			require.Equal(t, number, r.AX)
		}
	}
}

func TestAForkHasItsOwnMemory(t *testing.T) {
	p, r := startCode(t, callLoop)
	child := p.Fork()
	defer child.Kill()
	require.True(t, p.Write(LowestAddress, emptyLoop))
	assert.Equal(t, Tick, p.Run(r))
	assert.Equal(t, Stepped, p.Step(r))
	assert.Equal(t, SystemCall, runPastTicks(child, r))
}

func TestAKilledStubIsAnError(t *testing.T) {
	if os.Getenv("KILL_STUB") != "" {
		p, r := startCode(t, callLoop)
		require.NoError(t, unix.Kill(p.pid, unix.SIGKILL))
		runPastTicks(p, r)
		return
	}
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	command.Env = append(os.Environ(), "KILL_STUB=1")
	out, _ := command.CombinedOutput()
	assert.Equal(t, 2, command.ProcessState.ExitCode())
	assert.Contains(t, string(out), "was killed by SIGKILL")
}

func BenchmarkTrap(b *testing.B) {
	for _, name := range []string{"patched", "generated"} {
		b.Run(name, func(b *testing.B) {
			p, r := startCode(b, callLoop)
			if name == "generated" {
				p.TrapCPUQueries()
			}
			for b.Loop() {
				p.Run(r)
			}
			b.ReportMetric(float64(p.CPUTime())/float64(b.N), "stub-ns/op")
		})
	}
}
