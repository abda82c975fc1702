package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"
)

// usage is the cost of a command and its child processes.
type usage struct {
	cpu, wall time.Duration
	memory    float64 // the peak resident set of the largest process, in bytes
}

// A workspace is the directory and the additional environment in which commands are measured.
type workspace struct {
	dir string
	env []string
}

// measureCommand runs a command with the garbage collector's default settings, and returns its output and its cost.
func (w workspace) measureCommand(ctx context.Context, name string, args ...string) ([]byte, usage, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Stderr = w.dir, os.Stderr
	cmd.Env = slices.Concat(cmd.Environ(), []string{"GOGC=", "GOMEMLIMIT=", "CGO_ENABLED=0"}, w.env)
	started := time.Now()
	out, err := cmd.Output()
	if err != nil {
		return nil, usage{}, fmt.Errorf("in %s: %s: %w\n%s", w.dir, cmd, err, out)
	}
	state := cmd.ProcessState
	return out, usage{cpu: sumCPUTime(state), wall: time.Since(started), memory: peakMemory(state)}, nil
}

func (s sample) addUsage(name string, u usage) {
	s[name+" cpu"], s[name+" wall"], s[name+" memory"] = float64(u.cpu), float64(u.wall), u.memory
}

// sumCPUTime includes the children that the process has reaped.
func sumCPUTime(state *os.ProcessState) time.Duration { return state.UserTime() + state.SystemTime() }
