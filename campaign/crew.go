package campaign

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// keepWorkers has so many workers on this machine until ctx ends. Each is a process of its own: a run that hangs or takes all memory ends one
// of them, which is replaced. It returns an error if they are of no use.
func keepWorkers(ctx context.Context, n int, a *address, campaign string, say io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var group sync.WaitGroup
	for range n {
		group.Go(func() {
			for ctx.Err() == nil {
				started := time.Now()
				killed, err := oneWorker(ctx, a, campaign)
				if err == nil || ctx.Err() != nil {
					continue
				}
				if !killed && time.Since(started) < 5*time.Second { // it was refused
					cancel(err)
					return
				}
				fmt.Fprintf(say, "restarting a worker that exited: %v\n", err)
			}
		})
	}
	group.Wait()
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// oneWorker runs a worker until it ends, or is told to. It ends with this process, as its input does.
func oneWorker(ctx context.Context, a *address, campaign string) (killed bool, err error) {
	me, err := os.Executable()
	if err != nil {
		return false, err
	}
	c := exec.CommandContext(ctx, me, append([]string{"worker", "--workers", "1", "--attached", "--name", campaign}, a.formatArgs()...)...)
	c.Env = append(os.Environ(), tokenVariable+"="+a.token)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = 10 * time.Second
	var said bytes.Buffer
	c.Stderr = &said
	if _, err := c.StdinPipe(); err != nil {
		return false, err
	}
	if err := c.Run(); err != nil {
		return c.ProcessState != nil && c.ProcessState.ExitCode() < 0, errors.New(cmp.Or(strings.TrimSpace(said.String()), err.Error()))
	}
	return false, nil
}
