// Command waits parks goroutines in known places, or does what its argument says.
package main

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"
)

func main() {
	switch os.Args[1] {
	case "park":
		park()
	case "store":
		store()
	case "convoy":
		convoy()
	case "spin":
		time.Sleep(time.Second)
		spin()
	}
	time.Sleep(time.Hour)
}

// park prints the runtime's own account of its goroutines.
func park() {
	var mu sync.Mutex
	mu.Lock()
	for range 3 {
		go lockInlined(&mu)
		time.Sleep(time.Second)
	}
	full, empty := make(chan int, 1), make(chan int)
	full <- 1
	go sendOrReceive(full, empty)
	go sendOrReceive(nil, empty)
	go recurse(20, empty)
	go tick()
	time.Sleep(100 * time.Millisecond)
	all := make([]byte, 1<<16)
	os.Stdout.Write(all[:runtime.Stack(all, true)])
}

func lockInlined(mu *sync.Mutex) { lock(mu) }

func lock(mu *sync.Mutex) { mu.Lock() }

func sendOrReceive[T any](out, in chan T) {
	var zero T
	select {
	case <-in:
	case out <- zero:
	}
}

func recurse(depth int, c chan int) {
	if depth > 0 {
		recurse(depth-1, c)
	}
	<-c
}

func tick() {
	for range time.Tick(time.Second) {
	}
}

func store() {
	f, _ := os.Create("/log")
	f.WriteString("entry")
	f.Sync()
	fmt.Println("stored")
}

// convoy has a goroutine wait forever while it holds a lock, which more goroutines want than a failure's text has room for.
func convoy() {
	var mu sync.Mutex
	go tick()
	go func() { <-make(chan int) }() // an idle worker
	time.Sleep(2 * time.Second)
	go holdLock(&mu)
	time.Sleep(time.Second)
	go lock(&mu)
	go lock(&mu)
	go lock(&mu)
	go lock(&mu)
	go lock(&mu)
	go lock(&mu)
}

func holdLock(mu *sync.Mutex) {
	mu.Lock()
	<-make(chan int)
}

//go:noinline
func spin() {
	for {
	}
}

// Before main the runtime cannot be asked to stop a goroutine, so the host finds this one in the middle of its loop.
func init() {
	if os.Args[1] == "spin-early" {
		spin()
	}
}
