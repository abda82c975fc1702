package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// exitFailure is the exit code of seedbed for a violation, and of go test for a failed test.
const exitFailure = 1

type runner struct {
	seedbed string // built on first use if empty
	seeds   string
	scratch string // a temporary directory
}

func (r *runner) replayPlans(b bug) (string, error) {
	if b.isEtcdRaft() {
		test := "TestPlansReproduceTheirBugs/" + b.Name
		o := execute("go", "-C", "realworld/etcdraft", "test", "-count=1", "-v", "-run", test+"$", "./found", "-all")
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

func runNativeTest(b bug) (message string, err error) {
	for test := range strings.FieldsSeq(b.Native.Test) {
		o := execute("go", "-C", "realworld/"+b.Native.Dir, "test", "-tags=bugs", "-count=1", "-run", "^"+test+"$")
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
		if o := execute("go", "build", "-o", file, "./cmd/seedbed"); o.code != 0 {
			return o
		}
		r.seedbed = file
	}
	return execute(r.seedbed, args...)
}

// An outcome describes a finished process. Its code is -1 if it was killed or could not start.
type outcome struct {
	code           int
	stdout, stderr []byte
	cpu            time.Duration
}

func execute(program string, args ...string) outcome {
	var stderr bytes.Buffer
	c := exec.Command(program, args...)
	c.Env, c.Stderr = append(os.Environ(), "CGO_ENABLED=0"), &stderr
	stdout, err := c.Output()
	state := c.ProcessState
	if state == nil {
		return outcome{code: -1, stderr: []byte(err.Error())}
	}
	return outcome{state.ExitCode(), stdout, stderr.Bytes(), state.UserTime() + state.SystemTime()}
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
