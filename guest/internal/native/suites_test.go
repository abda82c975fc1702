//go:build linux && amd64

package native

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// explainedFailures pass on a host, and may fail or be skipped on a node. docs/reference/native.md has the same list.
var explainedFailures = map[string]string{
	"TestFindExecutableVsNoexec":                                            "it mounts a file system, if it is root",
	"test.test_fcntl.TestFcntl.test_fcntl_64_bit":                           "F_NOTIFY is unsupported",
	"test.test_signal.PidfdSignalTest.test_pidfd_send_signal":               "there are no pidfds",
	"test.test_threading.InterruptMainTests.test_can_interrupt_tight_loops": "a loop counts while it waits for another thread",
}

func TestGoSuites(t *testing.T) {
	testtier.Nightly(t)
	for _, name := range []string{"os/exec", "os/signal", "sync"} {
		t.Run(filepath.Base(name), func(t *testing.T) {
			s := buildGoSuite(t, name)
			s.compare(t, strings.Fields(s.runOnHost(t, "-test.list=^Test")), func(tests []string) []string {
				return []string{"-test.v", "-test.short", "-test.run=^" + tests[0] + "$"}
			})
		})
	}
}

func TestPythonSuites(t *testing.T) {
	testtier.Nightly(t)
	if _, err := os.Stat("/usr/lib/python3.11/test/test_mmap.py"); err != nil {
		t.Skip("install Debian's python3.11 and libpython3.11-testsuite")
	}
	driver, err := os.ReadFile("testdata/unittests.py")
	require.NoError(t, err)
	for _, name := range []string{"test_fcntl", "test_mmap", "test_signal", "test_threading", "test_subprocess"} {
		t.Run(name, func(t *testing.T) {
			const python = "/usr/bin/python3.11"
			s := suite{root: rootfs.System(), host: location{python, t.TempDir()}, node: location{python, "/tmp"}}
			selectTests := func(tests []string) []string { return append([]string{"-c", string(driver), name}, tests...) }
			s.compare(t, strings.Fields(s.runOnHost(t, selectTests(nil)...)), selectTests)
		})
	}
}

// suite is a program that reports its tests as "go test -v" does.
type suite struct {
	root       *rootfs.Root
	host, node location
}

type location struct{ executable, directory string }

const suitePATH = "PATH=/usr/bin:/bin"

// buildGoSuite compiles the tests of a package. The node sees its source where the host has it.
func buildGoSuite(t *testing.T, name string) suite {
	runGo := func(args ...string) string {
		command := exec.CommandContext(t.Context(), "go", args...)
		command.Env = append(os.Environ(), "CGO_ENABLED=0")
		command.Stderr = t.Output()
		out, err := command.Output()
		require.NoError(t, err)
		return strings.TrimSpace(string(out))
	}
	executable := filepath.Join(t.TempDir(), "suite.test")
	runGo("test", "-vet=off", "-c", "-o", executable, name)
	directory := runGo("list", "-f", "{{.Dir}}", name)
	root, err := simulateFile(t, executable).root.With(directory, directory)
	require.NoError(t, err)
	return suite{root: root, host: location{executable, directory}, node: location{guestPath, directory}}
}

func (s suite) runOnHost(t *testing.T, args ...string) string {
	command := exec.CommandContext(t.Context(), s.host.executable, args...)
	command.Dir = s.host.directory
	command.Env = []string{suitePATH}
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // like a node, it has no terminal
	out, err := command.CombinedOutput()
	require.NotNil(t, command.ProcessState, err)
	return string(out)
}

func (s suite) simulate(args ...string) *simulation {
	node := &simulation{seed: 1, root: s.root, timeout: 20 * time.Minute}
	node.Path = s.node.executable
	node.Args = append([]string{node.Path}, args...)
	node.Env = []string{suitePATH, "PWD=" + s.node.directory}
	return node
}

// compare runs on a node the tests that pass on the host. selectTests returns arguments that run at least the first of some tests.
func (s suite) compare(t *testing.T, tests []string, selectTests func([]string) []string) {
	const requiredPercent = 90
	hostFailures := collectFailures(tests, func(rest []string) string { return s.runOnHost(t, selectTests(rest)...) })
	passing := slices.DeleteFunc(slices.Clone(tests), func(name string) bool { return hostFailures[name] != "" })
	require.Greater(t, len(passing), len(tests)/2, "the host fails: %v", hostFailures)
	var unsupported []string
	failures := collectFailures(passing, func(rest []string) string {
		node := s.simulate(selectTests(rest)...)
		node.ComputeTime = 5 * time.Second
		node.run(t)
		unsupported = append(unsupported, node.unsupported...)
		return fmt.Sprintln(&node.output, node.end)
	})
	for _, name := range passing {
		switch reason := explainedFailures[name]; {
		case failures[name] == "":
		case reason == "":
			t.Errorf("%s passes only on the host:\n%s", name, failures[name])
		default:
			t.Logf("%s: %s", name, reason)
		}
	}
	passed := len(passing) - len(failures)
	slices.Sort(unsupported)
	t.Logf("%d tests, %d pass on the host, %d of those on a node; unsupported: %q", len(tests), len(passing), passed, slices.Compact(unsupported))
	assert.GreaterOrEqual(t, 100*passed, requiredPercent*len(passing))
}

// collectFailures returns the output of each test that does not pass. After a test that ends the program, a new run takes the rest.
func collectFailures(tests []string, run func(rest []string) string) map[string]string {
	failures := map[string]string{}
	for len(tests) > 0 {
		output := run(tests)
		reported := 0
		for reported < len(tests) {
			name := tests[reported]
			line := regexp.MustCompile(`(?m)^--- (\w+): ` + regexp.QuoteMeta(name) + `\s`).FindStringSubmatch(output)
			if line == nil {
				break
			}
			details, rest, _ := strings.Cut(output, line[0])
			if line[1] != "PASS" {
				failures[name] = details + line[0]
			}
			output = rest
			reported++
		}
		if reported == 0 {
			failures[tests[0]] = "no outcome: " + output
		}
		tests = tests[max(reported, 1):]
	}
	return failures
}

func TestOnlyAReportedPassCounts(t *testing.T) {
	outputs := map[string]string{"a": "--- PASS: a\n--- SKIP: b\n", "c": "--- PASS: cc\n", "d": "why\n--- FAIL: d\n--- PASS: e\n"}
	failures := collectFailures(strings.Fields("a b c d e"), func(rest []string) string { return outputs[rest[0]] })
	assert.Equal(t, map[string]string{"b": "--- SKIP: b\n", "c": "no outcome: --- PASS: cc\n", "d": "why\n--- FAIL: d\n"}, failures)
}
