// Command chores does what its arguments say with files, users and processes, one after the other, and exits.
package main

import (
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/seedbed-sim/seedbed/assert"
)

var version = "unset"

const (
	holeBytes = 1 << 20
	address   = "127.0.0.1:7000"
)

func main() {
	log.SetFlags(0)
	for _, arg := range os.Args[1:] {
		chore, value, _ := strings.Cut(arg, "=")
		perform(chore, value)
	}
}

func perform(chore, value string) {
	switch chore {
	case "identify":
		fmt.Println(version, os.Getuid(), must(os.Getwd()), os.Getenv("HOME"), os.Getenv("HOSTNAME"), value)
	case "cat":
		fmt.Printf("%s: %s\n", value, must(os.ReadFile(value)))
	case "copy": // without a sync; a missing file counts as empty
		text, _ := os.ReadFile(value)
		check(os.WriteFile("copy", text, 0o644))
	case "initialize":
		f := must(os.OpenFile("sparse", os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o640))
		must(f.WriteAt(fmt.Append(nil, "fresh", rand.Int64()), holeBytes))
		check(os.Link("sparse", "hard"))
		check(os.Symlink("sparse", "soft"))
	case "inspect":
		inspectAndOverwrite()
	case "run":
		os.Stdout.Write(must(exec.Command(must(os.Executable()), value).Output()))
	case "serve":
		for l := must(net.Listen("tcp", address)); ; {
			conn := must(l.Accept())
			fmt.Fprint(conn, value)
			conn.Close()
		}
	case "fetch":
		fmt.Printf("fetched %s\n", must(io.ReadAll(must(net.Dial("tcp", address)))))
	case "assert":
		assert.Always(value == "true", "the argument is true", nil)
	case "allocate":
		must(syscall.Mmap(-1, 0, 1<<30, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON))
	case "sleep":
		time.Sleep(must(time.ParseDuration(value)))
	case "idle":
		stop := make(chan os.Signal, 1)
		signal.Notify(stop, syscall.SIGTERM)
		<-stop
	case "await":
		stop := make(chan os.Signal, 1)
		signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT)
		fmt.Println(<-stop)
	case "panic":
		panic(value)
	default:
		log.Fatal("unknown chore ", chore)
	}
}

func inspectAndOverwrite() {
	info := must(os.Stat("soft"))
	stat := info.Sys().(*syscall.Stat_t)
	f := must(os.OpenFile("hard", os.O_RDWR, 0))
	text := make([]byte, len("fresh"))
	must(f.ReadAt(text, holeBytes))
	fmt.Printf("%s %v uid=%d links=%d sparse=%t past=%t\n", text, info.Mode(), stat.Uid, stat.Nlink, stat.Blocks < 100, info.ModTime().Before(time.Now()))
	must(f.WriteAt([]byte("stale"), holeBytes))
	check(f.Sync())
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
