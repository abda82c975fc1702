package jit

import (
	"errors"
	"fmt"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"
)

const private = unix.MAP_PRIVATE | unix.MAP_ANON | unix.MAP_NORESERVE

// mapExecutable returns memory that stays writable, because one thread adds functions while others run.
func mapExecutable(size int) ([]byte, error) {
	if !cpu.X86.HasBMI1 || !cpu.X86.HasBMI2 || !cpu.X86.HasPOPCNT || !cpu.X86.HasSSE41 { // CPUs with BMI2 have LZCNT
		return nil, errors.New("it needs a CPU with BMI1, BMI2, POPCNT and SSE4.1")
	}
	memory, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE|unix.PROT_EXEC, private)
	if err != nil {
		return nil, fmt.Errorf("mapping writable and executable memory: %w", err)
	}
	return memory, nil
}

func mapData(size int) ([]byte, error) {
	memory, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, private)
	if err == nil {
		_ = unix.Madvise(memory, unix.MADV_NOHUGEPAGE) // only a few pages at each end are used
	}
	return memory, err
}

// ChooseGuardSize returns the number of inaccessible bytes that should follow a memory of this size, because accesses to
// the stack and to the running goroutine are unchecked. The guard covers all 32-bit addresses, unless it would count
// against a limit on address space. Then it covers only the offsets from a valid stack pointer.
func ChooseGuardSize(memorySize int) int {
	const addresses, offsets = 1 << 32, 1 << 16
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_AS, &limit); err != nil || limit.Cur != unix.RLIM_INFINITY {
		return offsets
	}
	return addresses - memorySize + offsets
}

func unmap(memory []byte) { _ = unix.Munmap(memory) }

// enter loads the registers, and returns to the address on the machine's stack. It comes back at the next exit.
//
//go:noescape
func enter(s *state)

// findRoutines fills in the addresses of the assembly routines.
//
//go:noescape
func findRoutines(s *state)
