// Command fill repeats one way of storing or printing 64 KiB, or of opening the file for assertions: fill WAY DIRECTORY TIMES.
package main

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
	"time"
)

const size = 64 << 10

func main() {
	way := os.Args[1]
	check(os.Chdir(os.Args[2]))
	block := bytes.Repeat([]byte("x"), size)
	f := must(os.Create("file"))
	if way == "unlinked" {
		check(os.Remove("file"))
	}
	fd := int(f.Fd())
	for i := range must(strconv.Atoi(os.Args[3])) {
		offset := int64(i) * size
		switch way {
		case "append", "unlinked":
			must(f.Write(block))
		case "map":
			check(f.Truncate(offset + size))
			memory := must(syscall.Mmap(fd, offset, size, syscall.PROT_WRITE, syscall.MAP_SHARED))
			copy(memory, block)
			check(syscall.Munmap(memory))
		case "names":
			for k := range 16 {
				check(os.WriteFile(strconv.Itoa(16*i+k), nil, 0o644))
			}
		case "overwrite":
			must(f.WriteAt(block, 0))
		case "replace":
			check(os.WriteFile("new", block, 0o644))
			check(os.Rename("new", "old"))
		case "preallocate":
			check(syscall.Fallocate(fd, 0, offset<<10, size<<10))
			must(f.WriteAt(block[:1], offset<<10))
		case "punch":
			const punchHole = 3
			must(f.Write(block))
			check(syscall.Fallocate(fd, punchHole, offset, size))
		case "truncate assertions":
			check(must(os.OpenFile("/dev/seedbed", os.O_RDWR|os.O_CREATE, 0o644)).Truncate(0))
		case "read assertions":
			_, _ = must(os.Open("/dev/seedbed")).ReadAt(block, 0)
		case "lines", "burst":
			block[size-1] = '\n'
			must(os.Stdout.Write(block))
		case "line":
			must(os.Stdout.Write(block))
		case "newlines":
			must(os.Stdout.Write(bytes.Repeat([]byte("\n"), size/64)))
		}
		if way != "burst" {
			time.Sleep(time.Millisecond)
		}
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
