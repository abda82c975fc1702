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

	"github.com/seedbed-sim/seedbed/internal/host/shortage"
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
				code, err := oneWorker(ctx, a, campaign)
				if err == nil || ctx.Err() != nil {
					continue
				}
				wasRefused := code >= 0 && time.Since(started) < 5*time.Second
				if wasRefused || code == shortage.ChildExitCode {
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

// oneWorker runs a worker until it ends, or is told to. It ends with this process, as its input does. The exit code is
// negative if it was killed.
func oneWorker(ctx context.Context, a *address, campaign string) (code int, err error) {
	me, err := os.Executable()
	if err != nil {
		return 0, err
	}
	c := exec.CommandContext(ctx, me, append([]string{"worker", "--workers", "1", "--attached", "--name", campaign}, a.formatArgs()...)...)
	c.Env = append(os.Environ(), tokenVariable+"="+a.token)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = 10 * time.Second
	var said bytes.Buffer
	c.Stderr = &said
	if _, err := c.StdinPipe(); err != nil {
		return 0, err
	}
	if err := c.Run(); err != nil {
		if c.ProcessState != nil {
			code = c.ProcessState.ExitCode()
		}
		return code, errors.New(cmp.Or(strings.TrimSpace(said.String()), err.Error()))
	}
	return 0, nil
}
