package clustertest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// The command's exit codes. Any other means that it was interrupted or has crashed.
const (
	exitPassed           = 0
	exitFailed           = 1
	exitError            = 2 // bad input, or a shortage on the host: there is no verdict
	exitNondeterministic = 3
	exitInconclusive     = 4
)

const (
	installAdvice = `install the release that matches your version of the sdk, with "go install ./cmd/seedbed" in a clone of ` +
		"github.com/seedbed-sim/seedbed, and add its directory to PATH"

	// maxReportTime is reserved before the test's deadline, at which the testing package panics and discards the test's log.
	maxReportTime = 5 * time.Second
	// maxOutputDelay bounds the wait for a descendant that keeps the command's output open.
	maxOutputDelay = 5 * time.Second
)

// command is the installed seedbed command. Verdicts rest only on its exit codes and JSON; its other output is shown, but never parsed.
type command struct {
	path     string
	deadline time.Time // zero if the test has none
}

// output is the result of a command that reached a verdict.
type output struct {
	code   int
	stdout []byte
	stderr string
}

func findCommand(t *testing.T) (command, error) {
	path, err := exec.LookPath("seedbed")
	if err != nil {
		return command{}, fmt.Errorf("the seedbed command is not in PATH; %s", installAdvice)
	}
	c := command{path: path}
	if deadline, ok := t.Deadline(); ok {
		c.deadline = deadline.Add(-min(maxReportTime, time.Until(deadline)/10))
	}
	// A build from a clone has no comparable version, so ask for the newest feature that this package needs. Commands that
	// predate it also demand less evidence for a pass.
	out, err := c.run("verify", "--regression", "--help")
	if out.code == exitError {
		return c, fmt.Errorf("%s is too old for this sdk, since it lacks verify --regression; %s", path, installAdvice)
	}
	return c, err
}

// run returns an error unless the command's exit code is a verdict.
func (c command) run(args ...string) (output, error) {
	ctx := context.Background()
	if !c.deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, c.deadline)
		defer cancel()
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.path, args...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	cmd.WaitDelay = maxOutputDelay
	err := runProcessGroup(cmd)
	out := output{code: cmd.ProcessState.ExitCode(), stdout: stdout.Bytes(), stderr: strings.TrimSpace(stderr.String())}
	switch out.code {
	case exitPassed, exitFailed, exitNondeterministic, exitInconclusive:
		return out, nil
	}
	if ctx.Err() != nil {
		err = errors.New("stopped at the test's deadline; raise go test -timeout, or run fewer seeds")
	}
	return out, c.describeError(args, out, err)
}

// result is the JSON of a subcommand.
type result interface {
	// isComplete reports whether the fields that every answer has are present. Without them, zero values could read as a pass.
	isComplete() bool
}

// query runs a subcommand, decodes its JSON into r, and logs its warnings.
func (c command) query(t *testing.T, r result, args ...string) (code int, err error) {
	t.Helper()
	out, err := c.run(append(args, "--json")...)
	if err != nil {
		return out.code, err
	}
	if err := json.Unmarshal(out.stdout, r); err != nil || !r.isComplete() {
		return out.code, c.describeError(args, out, fmt.Errorf("exit status %d, and %.80q in place of a JSON result", out.code, out.stdout))
	}
	if out.stderr != "" {
		t.Log(out.stderr)
	}
	return out.code, nil
}

func (c command) describeError(args []string, out output, cause error) error {
	err := fmt.Errorf("%s %s gave no verdict: %w", c.path, args[0], cause)
	if out.stderr == "" {
		return err
	}
	return fmt.Errorf("%w\n%s", err, out.stderr)
}
