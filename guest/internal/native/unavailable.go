//go:build !linux || !amd64

package native

import (
	"fmt"
	"runtime"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/backtrace"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// CheckHost returns the reason why native programs cannot run here.
func CheckHost() error {
	return fmt.Errorf("native programs need linux/amd64, and this is %s/%s: run seedbed on an x86-64 Linux machine or virtual machine, "+
		"or use a Go program without cgo, which runs anywhere", runtime.GOOS, runtime.GOARCH)
}

// System and Program let callers compile here. Start always fails.
type (
	System  struct{}
	Program struct{}
)

func NewSystem(*kernel.Machine) *System              { return &System{} }
func (*System) Start(Command) (*Program, error)      { return nil, CheckHost() }
func (*System) Close()                               {}
func (*System) Digest() uint64                       { return 0 }
func (*System) Threads() []ThreadState               { return nil }
func (*System) ProcessIDs() []int                    { return nil }
func (*System) Kill(int) string                      { return "" }
func (*System) Caller() *kernel.Process              { return nil }
func (*System) DescribeCaller() ThreadState          { return ThreadState{} }
func (*System) ReadCallerMemory(uint64, []byte) bool { return false }
func (*Program) End() error                          { return nil }
func (*Program) Process() *kernel.Process            { return nil }

func (*System) RunTurn() (bool, time.Duration) { return false, kernel.Never }

func (*System) LocateInCaller(uint64) []backtrace.Frame    { return nil }
func (*System) WriteCore(int, string) (unwind.Core, error) { return unwind.Core{}, CheckHost() }
