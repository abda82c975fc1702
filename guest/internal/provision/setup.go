package provision

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// Setup is a list of commands that fill the disk of a node.
type Setup struct {
	Machine  kernel.Config // without callbacks; its Root is ignored
	Root     *rootfs.Root
	Commands []native.Command // without streams and callbacks
}

// Result is the disk that a Setup leaves, with the part of the root on which it depends.
type Result struct {
	Image  *volume.Image
	Inputs rootfs.Inputs
}

// SetupError is the failure of one of Setup.Commands.
type SetupError struct {
	Index int
	Cause error
}

func (e *SetupError) Error() string { return e.Cause.Error() }
func (e *SetupError) Unwrap() error { return e.Cause }

// ExitError says that a command has run and failed.
type ExitError struct {
	Cause  error
	Output string // its end
}

func (e *ExitError) Error() string { return e.Cause.Error() }
func (e *ExitError) Unwrap() error { return e.Cause }

// setupBudget is that of each command. PostgreSQL's initdb makes about 150,000 calls.
var setupBudget = budget{time: 10 * time.Minute, calls: 2_000_000}

// setupLead is how long before a run its setup took place, so that no timestamp or certificate is from the future.
const setupLead = time.Hour

const resultFile = "disk"

// Load returns the cached result if it is still valid, and otherwise calls announce and runs the commands.
func (s *Setup) Load(announce func()) (*Result, error) {
	c, err := cache.Default()
	if err != nil {
		return nil, err
	}
	key, err := s.makeKey()
	if err != nil {
		return nil, err
	}
	entry, err := cache.Acquire(filepath.Join(c.Path(cache.Disks), key))
	if err != nil {
		return nil, err
	}
	defer entry.Release()
	defer entry.Lock()() // the other processes of a campaign wait, instead of repeating the work
	if cached := readResult(filepath.Join(entry.Dir, resultFile)); cached != nil && s.Root.Matches(cached.Inputs) {
		return cached, nil
	}
	announce()
	result, err := s.runCommands()
	if err != nil {
		return nil, err
	}
	defer c.Trim()
	return result, writeResult(entry, result)
}

// checksumSimulator stands for the kernel's behaviour and the format of a result. /proc has the file even if it was replaced.
var checksumSimulator = sync.OnceValues(func() ([]byte, error) { return cache.Checksum("/proc/self/exe") })

// makeKey covers all that the result depends on besides its Inputs.
func (s *Setup) makeKey() (string, error) {
	simulator, err := checksumSimulator()
	hash := sha256.New()
	m := s.Machine
	fmt.Fprintf(hash, "%x %q %v %v %q %d %d", simulator, m.Name, m.Hosts, m.Aliases, m.Files, m.DiskLimit, m.SharedMemoryLimit)
	fmt.Fprint(hash, " ", m.StartTime.UTC())
	for _, c := range s.Commands {
		fmt.Fprintf(hash, "\n%q %q %q %q %d", c.Path, c.Args, c.Env, c.User, c.MemoryLimit)
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:10]), err
}

func (s *Setup) runCommands() (*Result, error) {
	recorder := s.Root.NewRecorder()
	config := s.Machine
	config.Root = recorder
	config.ReadRootFile = recorder.RecordRead
	config.ClockOffset = -setupLead
	result := &Result{Inputs: recorder.Inputs}
	err := RunMachine(config, func(m *kernel.Machine) error {
		system := native.NewSystem(m)
		defer system.Close()
		for i, c := range s.Commands {
			if err := runToCompletion(m, system, c); err != nil {
				return &SetupError{Index: i, Cause: err}
			}
		}
		result.Image = m.SaveDisk()
		return nil
	})
	if failure := s.Root.Err(); failure != nil {
		return nil, failure
	}
	return result, err
}

func runToCompletion(m *kernel.Machine, system *native.System, c native.Command) error {
	var output outputTail
	var calls int
	c.Stdout, c.Stderr = &output, &output
	countCalls(&c, &calls)
	program, err := system.Start(c)
	if err != nil {
		return &ExecError{Cause: err}
	}
	setupBudget.await(m, program, &calls)
	exit, exited := errors.AsType[*kernel.Exit](program.End())
	switch {
	case exited && exit.Code == 0:
		return nil
	case program.End() != nil:
		cause := fmt.Errorf("%s failed: %w; %s", c.Path, program.End(), &output)
		return &ExitError{Cause: cause, Output: string(bytes.TrimSpace(output.text))}
	case calls > setupBudget.calls:
		return fmt.Errorf("%s has not exited after %d system calls; %s", c.Path, setupBudget.calls, &output)
	}
	return fmt.Errorf("%s has not exited after %v of virtual time: a setup command must finish by itself, and reaches no other node; %s",
		c.Path, setupBudget.time, &output)
}

func writeResult(entry *cache.Entry, result *Result) error {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(result); err != nil {
		return err
	}
	_, err := entry.Put(resultFile, binary.BigEndian.AppendUint32(encoded.Bytes(), crc32.ChecksumIEEE(encoded.Bytes())))
	return err
}

// readResult returns nil if the file is missing or damaged.
func readResult(file string) *Result {
	data, err := os.ReadFile(file)
	end := len(data) - crc32.Size
	if err != nil || end < 0 || binary.BigEndian.Uint32(data[end:]) != crc32.ChecksumIEEE(data[:end]) {
		return nil
	}
	result := new(Result)
	if gob.NewDecoder(bytes.NewReader(data[:end])).Decode(result) != nil {
		return nil
	}
	return result
}
