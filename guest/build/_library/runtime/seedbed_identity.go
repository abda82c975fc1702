//go:build wasip1

package runtime

import _ "unsafe" // for linkname

// GOOS is the system that the program sees. In the runtime's own files, the name is replaced by builtGOOS.
const GOOS string = "linux"

//seedbed:instead runtime/runtime.go
//go:linkname syscall_Getpagesize syscall.Getpagesize
func syscall_Getpagesize() int { return 4096 }

var claimedProcs = 1

// GOMAXPROCS remembers the setting, but goroutines still take turns on one processor.
//
//seedbed:instead runtime/debug.go
func GOMAXPROCS(n int) int {
	previous := claimedProcs
	if n > 0 {
		claimedProcs = n
	}
	return previous
}

// Next gives absolute file names, as a program has that is built without -trimpath. Tests find their package's files there.
//
//seedbed:instead runtime/symtab.go
func (ci *Frames) Next() (frame Frame, more bool) {
	frame, more = ci.stockNext()
	frame.File = absoluteSource(frame.File)
	return frame, more
}

//seedbed:instead runtime/symtab.go
func (f *Func) FileLine(pc uintptr) (file string, line int) {
	file, line = f.stockFileLine(pc)
	return absoluteSource(file), line
}

// absoluteSource drops the version from a trimmed path such as example.com/m@v1.0.0/a.go.
func absoluteSource(file string) string {
	if gp := getg(); file == "" || file[0] == '/' || file[0] == '<' || file[0] == '?' || gp != gp.m.curg || gp.m.mallocing != 0 {
		return file
	}
	for at := range len(file) {
		if file[at] != '@' {
			continue
		}
		for end := at; end < len(file); end++ {
			if file[end] == '/' {
				return "/go/src/" + file[:at] + file[end:]
			}
		}
	}
	return "/go/src/" + file
}
