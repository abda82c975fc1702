package build

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// A patch changes text in a file of the standard library, where no function could be replaced as a whole.
type patch struct {
	file string
	old  *regexp.Regexp
	new  string
}

var patches = []patch{
	// A snapshot ends before anything that depends on the run.
	{"runtime/proc.go", regexp.MustCompile(`fn := main_main`), "joinRun(); $0"},
	{"runtime/time.go", regexp.MustCompile(`return time_now\(\)`), "joinRun(); $0"},
	// The limit of open files is at its maximum already, and asking for it would end every snapshot early.
	{"syscall/rlimit.go", regexp.MustCompile(`func init\(\)`), "func _()"},
	// A blocking call parks its goroutine, so the scheduler has no thread to hand off.
	{"syscall/syscall_linux.go", regexp.MustCompile(`\truntime_(enter|exit)syscall\(\)\n`), "\n"},
	// WebAssembly adds a large frame's size to the stack guard in 32 bits. With the release's value that overflows, and skips the check.
	{"runtime/stack.go", regexp.MustCompile(`stackPreempt = uintptrMask & -1314`), "stackPreempt = 0x7fff0000"},
	// Atomic operations on numbers are plain reads and writes here, so they can be inlined. Those on pointers stay: their callers see
	// to the write barrier.
	{"internal/runtime/atomic/atomic_wasm.go", regexp.MustCompile(`//go:noinline\n(func \w+\(\w+ \*u?int)`), "\n$1"},
}

func (p *preparation) patchLibrary(o *overlay) error {
	if err := p.renameGOOS(o); err != nil {
		return err
	}
	return p.applyPatches(o, patches)
}

func (p *preparation) applyPatches(o *overlay, patches []patch) error {
	for _, patch := range patches {
		source, err := p.readReleaseFile(o, patch.file)
		if err != nil {
			return err
		}
		if !patch.old.Match(source) {
			return &ReleaseError{Release: p.release, Missing: patch.old.String() + " in " + patch.file}
		}
		o.putFile(p.releaseFile(patch.file), patch.old.ReplaceAll(source, []byte(patch.new)))
	}
	return nil
}

// renameGOOS frees the name runtime.GOOS, which programs must find to be "linux". The runtime itself still sees wasip1.
func (p *preparation) renameGOOS(o *overlay) error {
	dir := p.releaseFile("runtime")
	s, err := p.selectFiles(dir, webAssembly, false)
	if err != nil {
		return err
	}
	for _, name := range s.files {
		file := filepath.Join(dir, name)
		source, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if bytes.Contains(source, []byte("GOOS")) {
			o.putFile(file, replaceGOOS(source))
		}
	}
	return nil
}

// replaceGOOS renames the identifier, but not goos.GOOS. A regular expression would take longer than the rest of the preparation.
func replaceGOOS(source []byte) (changed []byte) {
	for {
		before, after, found := bytes.Cut(source, []byte("GOOS"))
		if changed = append(changed, before...); !found {
			return changed
		}
		if len(before) > 0 && strings.IndexByte(" \t(!", before[len(before)-1]) >= 0 {
			changed = append(changed, "built"...)
		}
		changed, source = append(changed, "GOOS"...), after
	}
}
