//go:build linux

// Storage runs file commands such as "write:f:text": its first argument when it first starts, and its second when it starts again.
// It prints what the commands find, and their errors.
package main

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
)

var mapped []byte

func main() {
	script := os.Args[1]
	if time.Now().Second() > 0 {
		script = os.Args[2]
	}
	for command := range strings.FieldsSeq(script) {
		words := append(strings.Split(command, ":"), "", "")
		if err := run(words[0], words[1], words[2]); err != nil {
			fmt.Println(words[0], err)
		}
	}
	time.Sleep(time.Hour)
}

func run(verb, name, text string) (err error) {
	switch verb {
	case "write":
		return write(name, text, 0)
	case "dsync":
		return write(name, text, syscall.O_DSYNC)
	case "read":
		b, err := os.ReadFile(name)
		if err == nil {
			fmt.Printf("%q\n", b)
		}
		return err
	case "rename":
		return os.Rename(name, text)
	case "fsync":
		return syscall.Fsync(open(name, syscall.O_RDONLY))
	case "sync":
		syscall.Sync()
	case "extend":
		return syscall.Ftruncate(open(name, syscall.O_WRONLY|syscall.O_CREAT), 4)
	case "lock":
		return syscall.Flock(open(name, syscall.O_RDONLY), syscall.LOCK_EX|syscall.LOCK_NB)
	case "map":
		fd := open(name, syscall.O_RDWR)
		if mapped, err = syscall.Mmap(fd, 0, 4, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED); err != nil {
			return err
		}
		return syscall.Flock(fd, syscall.LOCK_EX)
	case "store":
		copy(mapped, name)
	case "load":
		fmt.Printf("%q\n", mapped)
	case "describe":
		return describe(name)
	case "sleep":
		time.Sleep(50 * time.Millisecond)
	case "tick":
		time.AfterFunc(time.Millisecond, func() { fmt.Println("tick") })
	case "say":
		fmt.Println(name)
	case "kill":
		return syscall.Kill(os.Getpid(), syscall.SIGKILL)
	default:
		panic(verb)
	}
	return nil
}

func open(name string, flags int) int {
	fd, _ := syscall.Open(name, flags, 0o644) // the next call fails
	return fd
}

func write(name, text string, flags int) error {
	n, err := syscall.Write(open(name, syscall.O_WRONLY|syscall.O_CREAT|flags), []byte(text))
	if err == nil && n < len(text) {
		return fmt.Errorf("only %d bytes", n)
	}
	return err
}

// describe prints the entries of a directory in its own order, on one line.
func describe(name string) error {
	infos, err := os.NewFile(uintptr(open(name, syscall.O_RDONLY)), name).Readdir(-1)
	for _, info := range infos {
		fmt.Print(info.Name(), " ", info.Sys().(*syscall.Stat_t).Ino, " ", info.ModTime().UnixNano(), " ")
	}
	fmt.Println()
	return err
}
