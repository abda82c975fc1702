//go:build linux && amd64

package native

import (
	"fmt"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/executable"
)

var execCalls = handlers{
	unix.SYS_EXECVE: func(t *thread) (int64, error) { return 0, t.exec(linux.AT_FDCWD, t.args[0], t.args[1], t.args[2], 0) },
	unix.SYS_EXECVEAT: func(t *thread) (int64, error) {
		return 0, t.exec(int32(t.args[0]), t.args[1], t.args[2], t.args[3], int32(t.args[4]))
	},
}

// Linux's limits.
const (
	maxArgumentBytes = 32 * pageSize
	maxListBytes     = stackSize / 4 // of all arguments and variables, with their pointers
	maxScriptDepth   = 4
	pointerBytes     = 8
)

// execRequest has the arguments of execveat.
type execRequest struct {
	directory, flags int32
	path             string
	args, env        []string
}

// image is a program that has passed every check, so that loading it cannot fail: the old one is gone by then.
type image struct {
	execRequest
	main        *object
	interpreter *object // nil for a static executable
}

// object is an ELF file or a script.
type object struct {
	*executable.File
	backing *backing
	base    uint64 // is added to its addresses
}

// execError is an errno for a process, and a sentence for the user who named the command.
type execError struct {
	errno  unix.Errno
	text   string
	absent bool // the command itself does not exist, as opposed to its interpreter
}

func (e *execError) Error() string { return e.text }
func (e *execError) Unwrap() error { return e.errno }

func (t *thread) exec(directory int32, pathAddress, argsAddress, envAddress uint64, flags int32) error {
	if flags&^(unix.AT_EMPTY_PATH|unix.AT_SYMLINK_NOFOLLOW) != 0 {
		return unix.EINVAL
	}
	name, complete := t.loadString(pathAddress, unix.PathMax)
	if !complete {
		return unix.ENAMETOOLONG
	}
	request := execRequest{directory: directory, flags: flags, path: name, args: t.loadStrings(argsAddress), env: t.loadStrings(envAddress)}
	p := t.process
	image, err := p.openImage(request)
	if err != nil {
		return err
	}
	defer image.close()

	for _, other := range slices.Clone(p.threads) {
		if other != t {
			other.end()
		}
	}
	t.leaveSpace()
	p.leaveSpace()
	p.deletePOSIXTimers()
	p.resetHandlers()
	p.hasExecuted = true
	p.exitSignal = unix.SIGCHLD
	t.tid = p.pid
	t.kernel.SetID(t.tid)
	t.name = ""
	t.load(image)
	return nil
}

// loadStrings reads a null-terminated array of strings. It stops once that is certain to be too long.
func (t *thread) loadStrings(array uint64) (list []string) {
	for size := 0; array != 0 && size <= maxListBytes; array += pointerBytes {
		address := load[uint64](t, array)
		if address == 0 {
			break
		}
		text, _ := t.loadString(address, maxArgumentBytes)
		list = append(list, text)
		size += len(text) + 1 + pointerBytes
	}
	return list
}

func (r *execRequest) isTooLong() bool {
	size := 0
	for _, text := range slices.Concat(r.args, r.env) {
		size += len(text) + 1 + pointerBytes
		if len(text) >= maxArgumentBytes {
			return true
		}
	}
	return size > maxListBytes
}

// openImage follows "#!" lines to an executable, and opens its dynamic loader. Its error is an *execError.
func (p *process) openImage(r execRequest) (*image, error) {
	if r.isTooLong() {
		return nil, &execError{errno: unix.E2BIG, text: r.path + ": the arguments and the environment are too long"}
	}
	if len(r.args) == 0 {
		r.args = []string{""}
	}
	main, refusal := p.openObject(r.directory, r.path, r.flags)
	if refusal != nil {
		return nil, refusal
	}
	if r.directory != linux.AT_FDCWD && !path.IsAbs(r.path) {
		r.path = path.Join(fmt.Sprint("/dev/fd/", r.directory), r.path)
	}
	name := r.path
	for depth := 0; main.Script != nil; depth++ {
		if depth > maxScriptDepth {
			return nil, &execError{errno: unix.ELOOP, text: r.path + ": its #! lines form a loop"}
		}
		r.args = slices.Concat(main.Script, []string{name}, r.args[1:])
		name = main.Script[0]
		main, refusal = p.openObject(linux.AT_FDCWD, name, 0)
		if refusal != nil {
			return nil, &execError{errno: refusal.errno, text: r.path + ": its interpreter " + refusal.text}
		}
	}
	im := &image{execRequest: r, main: main}
	if err := p.completeImage(im); err != nil {
		im.close()
		return nil, err
	}
	return im, nil
}

// completeImage opens the dynamic loader, and places both objects.
func (p *process) completeImage(im *image) error {
	main := im.main
	if main.Relocatable {
		main.base = (programBase - main.Start) &^ (main.Alignment - 1)
	}
	end := uint64(mapsEnd)
	if main.Interpreter != "" {
		loader, refusal := p.openObject(linux.AT_FDCWD, main.Interpreter, 0)
		if refusal != nil {
			return &execError{errno: refusal.errno, text: im.path + ": its dynamic loader " + refusal.text}
		}
		im.interpreter = loader
		if !loader.Relocatable || loader.End > mapsEnd-programBase {
			return &execError{errno: unix.ELIBBAD, text: im.path + ": its dynamic loader " + main.Interpreter + " is no shared library"}
		}
		loader.base = (mapsEnd - loader.End) &^ (loader.Alignment - 1)
		end = loader.base + loader.Start
	}
	if !isGuestRange(main.base+main.Start, main.End-main.Start) || main.base+main.End > end {
		return &execError{errno: unix.ENOMEM, text: fmt.Sprintf("%s needs the addresses from %#x to %#x, which are not free", im.path, main.Start, main.End)}
	}
	return nil
}

// openObject opens and parses a file. A script has no backing.
func (p *process) openObject(directory int32, name string, flags int32) (*object, *execError) {
	file, err := p.kernel.OpenExecutable(directory, name, flags)
	if err != nil {
		errno := errnoOf(err)
		if errno == unix.ENOENT || errno == unix.ENOTDIR {
			return nil, &execError{errno: errno, text: fmt.Sprintf("%q does not exist on the node", name), absent: true}
		}
		return nil, &execError{errno: errno, text: fmt.Sprintf("%s cannot be executed: %v", name, errno)}
	}
	parsed, err := executable.Parse(file, file.Size())
	if err != nil {
		file.Close()
		return nil, &execError{errno: unix.ENOEXEC, text: fmt.Sprint(name, " ", err)}
	}
	if parsed.Script != nil {
		file.Close()
		return &object{File: parsed}, nil
	}
	if limit := p.program.command.MemoryLimit; countZeroFilledBytes(parsed) > limit {
		file.Close()
		return nil, &execError{errno: unix.ENOMEM, text: fmt.Sprintf("%s has more static data than its %d MiB of memory", name, limit>>20)}
	}
	b := &backing{references: 1}
	if err := b.adoptFile(file, false); err != nil {
		b.release()
		return nil, &execError{errno: unix.EIO, text: name + " cannot be read"}
	}
	return &object{File: parsed, backing: b}, nil
}

func countZeroFilledBytes(f *executable.File) (count uint64) {
	for _, segment := range f.Segments {
		count += segment.MemorySize - segment.FileSize
	}
	return count
}

func (im *image) close() {
	for _, o := range []*object{im.main, im.interpreter} {
		if o != nil && o.backing != nil {
			o.backing.release()
		}
	}
}
