package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// exitFailure is the exit code of seedbed for a violation, and of go test for a failed test.
const exitFailure = 1

// exitInconclusive is that of verify if it cannot tell whether a bug is fixed.
const exitInconclusive = 4

type runner struct {
	seedbed string // built on first use if empty
	seeds   string
	scratch string        // a temporary directory
	budget  time.Duration // of CPU time, for the renewal of one plan

	ctx context.Context // ends at an interrupt
	log io.Writer
	cpu time.Duration // of all finished commands
}

func (r *runner) replayPlans(b bug) (string, error) {
	if b.isEtcdRaft() {
		test := "TestPlansReproduceTheirBugs/" + b.Name
		o := r.execute("go", "-C", "realworld/etcdraft", "test", "-count=1", "-v", "-run", test+"$", "./found", "-all")
		_, err := o.expect(0, "--- PASS: "+test+" ")
		return "reproduced", err
	}
	for _, plan := range b.listPlans() {
		if _, err := r.runSeedbed("run", "--plan", plan).expect(exitFailure, "(?m)^--- FAIL: .*("+b.Failure+")"); err != nil {
			return "", fmt.Errorf("%s: %w", plan, err)
		}
	}
	return "reproduced", nil
}

func (r *runner) runNativeTest(b bug) (message string, err error) {
	for test := range strings.FieldsSeq(b.Native.Test) {
		o := r.execute("go", "-C", "realworld/"+b.Native.Dir, "test", "-tags=bugs", "-count=1", "-run", "^"+test+"$")
		message, err = o.expect(exitFailure, "BUG: .*")
		if err != nil {
			return "", fmt.Errorf("%s: %w", test, err)
		}
	}
	return message, nil
}

func (r *runner) measureFirstFind(b bug) (string, error) {
	signature, err := regexp.Compile(cmp.Or(b.Signature, b.Failure))
	if err != nil {
		return "", err
	}
	if _, err := r.replayPlans(b); err != nil { // fills the cache, so that compilation is not measured
		return "", err
	}
	o := r.runSeedbed("sweep", b.scenario(), "--first="+signature.String(), "--seeds", r.seeds, "--workers=1", "--json",
		"--findings", filepath.Join("findings", b.Name))
	var sweep struct {
		Findings []struct{ Signature, Property, Detail, Seed, File string }
	}
	if err := json.Unmarshal(o.stdout, &sweep); err != nil {
		return "", fmt.Errorf("the sweep's output: %w\n%s", err, o.stderr)
	}
	for _, f := range sweep.Findings {
		if signature.MatchString(f.Signature) || signature.MatchString(f.Property+": "+f.Detail) {
			return fmt.Sprintf("first_find: {seed: %s, cpu_s: %.1f}\n      confirm the cause: seedbed explain --plan %s",
				f.Seed, o.cpu.Seconds(), f.File), nil
		}
	}
	return "", fmt.Errorf("not found in seeds %s and %.1f CPU s", r.seeds, o.cpu.Seconds())
}

func (r *runner) runSeedbed(args ...string) outcome {
	if r.seedbed == "" {
		file := filepath.Join(r.scratch, "seedbed")
		// Without the state of the working tree, the executable stays the same when plans change, so renewals can resume.
		if o := r.execute("go", "build", "-buildvcs=false", "-o", file, "./cmd/seedbed"); o.code != 0 {
			return o
		}
		r.seedbed = file
	}
	return r.execute(r.seedbed, args...)
}

func (r *runner) runToSuccess(args ...string) error {
	if o := r.runSeedbed(args...); o.code != 0 {
		return fmt.Errorf("seedbed %s: %w", args[0], o.describeFailure())
	}
	return nil
}

// An outcome describes a finished process. Its code is -1 if it was killed or could not start.
type outcome struct {
	code           int
	stdout, stderr []byte
	cpu            time.Duration
}

func (r *runner) execute(program string, args ...string) outcome {
	var stderr bytes.Buffer
	c := exec.CommandContext(r.ctx, program, args...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // lets it stop its compilers
	c.WaitDelay = 5 * time.Second
	c.Env, c.Stderr = append(os.Environ(), "CGO_ENABLED=0"), &stderr
	stdout, err := c.Output()
	if r.ctx.Err() != nil { // its results may be partial
		return outcome{code: -1, stderr: []byte("interrupted")}
	}
	state := c.ProcessState
	if state == nil {
		return outcome{code: -1, stderr: []byte(err.Error())}
	}
	cpu := state.UserTime() + state.SystemTime()
	r.cpu += cpu
	return outcome{state.ExitCode(), stdout, stderr.Bytes(), cpu}
}

func (o outcome) describeFailure() error {
	return fmt.Errorf("exit code %d: %s", o.code, bytes.TrimSpace(o.stderr))
}

// decodeJSON reads the output of a seedbed command that has reached a verdict. A run that is not deterministic is an error.
func (o outcome) decodeJSON(value any) error {
	if !slices.Contains([]int{0, exitFailure, exitInconclusive}, o.code) || len(o.stdout) == 0 {
		return o.describeFailure()
	}
	return json.Unmarshal(o.stdout, value)
}

// expect checks the exit code, and returns the pattern's first match in the output.
func (o outcome) expect(code int, pattern string) (string, error) {
	output := string(o.stdout) + string(o.stderr)
	match := regexp.MustCompile(pattern).FindString(output)
	if o.code != code || match == "" {
		return "", fmt.Errorf("exit code %d; want %d, and output that matches %s\n%s", o.code, code, pattern, output)
	}
	return match, nil
}
