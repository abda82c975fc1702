// Probe does what its arguments say, one after the other, and prints what came of it.
package main

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/signal"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

const page = 4096

var (
	drawnBeforeMain = rand.Uint64()
	initialized     = time.Now()
)

var deeds = map[string]func(arg string){
	"drawn": func(string) { fmt.Println(drawnBeforeMain, rand.Uint64()) },
	"born":  func(string) { fmt.Println(initialized.UTC().Format(time.TimeOnly)) },
	"exit":  func(string) { os.Exit(3) },
	"panic": func(arg string) { panic(arg) },
	"spin":  func(string) { spin() },
	"compute": func(string) {
		began := time.Now()
		for range 10_000_000 {
		}
		fmt.Println(time.Since(began).Round(100 * time.Microsecond))
	},
	"recover": func(string) {
		defer fmt.Println("and the rest is done")
		fmt.Println(caught(nil))
	},
	"memory": func(string) {
		for kept := [][]byte{}; ; {
			kept = append(kept, slices.Repeat([]byte{1}, 1<<20))
		}
	},
	"reserve": func(string) { fmt.Printf("%p\n", make([]byte, 1<<30)) },
	"print": func(string) {
		for {
			fmt.Println(strings.Repeat("x", 1000))
		}
	},
	"stat": func(string) {
		for {
			os.Stat("nothing")
		}
	},
	"until": func(arg string) { // busy, until this time has passed
		d, _ := time.ParseDuration(arg)
		for start := time.Now(); time.Since(start) < d; {
		}
		fmt.Println("it is over")
	},
	"sleep": func(arg string) {
		d, _ := time.ParseDuration(arg)
		time.Sleep(d)
	},
	"env": func(string) { fmt.Println(os.Environ(), os.Args[0]) },
	"processors": func(string) { // how many there are, and how long they were idle
		runtime.GC() // counts it
		idle := []metrics.Sample{{Name: "/cpu/classes/idle:cpu-seconds"}}
		metrics.Read(idle)
		fmt.Printf("%d idle %.2fs\n", runtime.GOMAXPROCS(0), idle[0].Value.Float64())
	},
	"time": func(string) { fmt.Println(time.Now().UTC().Format(time.RFC3339Nano)) },
	"host": func(string) { name, err := os.Hostname(); fmt.Println(name, err) },
	"read": func(arg string) { text, err := os.ReadFile(arg); fmt.Printf("%q %v\n", text, reason(err)) },
	"list": func(arg string) {
		entries, err := os.ReadDir(arg)
		for _, e := range entries {
			fmt.Print(e.Name(), " ")
		}
		fmt.Println(reason(err))
	},
	"write": func(arg string) {
		f, err := os.OpenFile(arg, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		if err == nil {
			_, err = f.WriteString("x")
			err = errors.Join(err, f.Sync(), f.Close())
		}
		fmt.Println("written", reason(err))
	},
	"map": func(arg string) { // adds 1 to the first bytes of two pages, and syncs one
		f, err := os.OpenFile(arg, os.O_CREATE|os.O_RDWR, 0o644)
		if err == nil {
			err = f.Truncate(2 * page)
		}
		view, mapErr := syscall.Mmap(int(f.Fd()), 0, 2*page, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
		if err = errors.Join(err, mapErr); err != nil {
			panic(err)
		}
		found := fmt.Sprint(view[0], view[page])
		view[0]++
		if _, _, errno := syscall.Syscall(syscall.SYS_MSYNC, uintptr(unsafe.Pointer(&view[0])), 2*page, syscall.MS_SYNC); errno != 0 {
			err = errno
		}
		view[page]++
		last := make([]byte, 1)
		f.ReadAt(last, page)
		fmt.Println("found", found, "synced", reason(err), "read", last[0])
	},
	"dial": func(arg string) {
		conn, err := net.DialTimeout("tcp", arg, time.Second)
		if err == nil {
			conn.Close()
		}
		fmt.Println("dialled", reason(err))
	},
	"echo": func(arg string) { // whatever is sent to this port
		l, err := net.Listen("tcp", arg)
		if err != nil {
			panic(err)
		}
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				go io.Copy(conn, conn)
			}
		}()
	},
	"talk": func(arg string) { // 1000 times with an echo
		conn, err := net.Dial("tcp", arg)
		if err != nil {
			panic(err)
		}
		message := []byte("sixteen letters.")
		for range 1000 {
			conn.Write(message)
			if _, err := io.ReadFull(conn, message); err != nil {
				panic(err)
			}
		}
		fmt.Println("talked")
	},
	"signal": func(string) {
		c := make(chan os.Signal, 1)
		signal.Notify(c, syscall.SIGTERM)
		fmt.Println("got", <-c)
	},
	"race": func(string) { // who is first depends on the order in which goroutines run
		order := make(chan int, 8)
		for i := range 8 {
			go func() { order <- i }()
		}
		time.Sleep(time.Millisecond)
		for range 8 {
			fmt.Print(<-order)
		}
		fmt.Println()
	},
	"forever": func(string) { time.Sleep(time.Hour) },
}

// caught returns what it panics with.
func caught(nothing *[4]int) (what any) {
	defer func() { what = recover() }()
	for i := range 3 {
		defer func() { what = i }()
	}
	return nothing[2]
}

// spin never returns.
func spin() {
	for i := 0; ; i++ {
		if i < 0 {
			i = 0
		}
	}
}

// reason is the last part of an error, which is the same for whatever it is about.
func reason(err error) string {
	if err == nil {
		return "ok"
	}
	text := err.Error()
	return text[strings.LastIndex(text, ": ")+1:]
}

func main() {
	for _, arg := range os.Args[1:] {
		deed, arg, _ := strings.Cut(arg, "=")
		deeds[deed](arg)
	}
}
