// Command traps makes the memory error that its argument names.
package main

import (
	"os"
	"runtime"
	"unsafe"
)

var (
	page   = make([]byte, 4096)
	offset = 1 << 31
	kept   [][]byte
)

func wild() *byte { return (*byte)(unsafe.Add(unsafe.Pointer(&page[0]), offset)) }

//go:noinline
func load() byte { return *wild() }

//go:noinline
func copyPage() { copy(page, unsafe.Slice(wild(), len(page))) }

//go:noinline
func compare() bool { return unsafe.String(wild(), len(page)) == string(page) }

//go:noinline
func call() {
	code := &offset
	(*(*func())(unsafe.Pointer(&code)))()
}

//go:noinline
func recurse(depth, garbage int) int {
	if depth == 0 {
		return 0
	}
	if garbage > 0 {
		kept = append(kept, make([]byte, garbage))
	}
	return recurse(depth-1, garbage) + 1
}

// damageGoroutine overwrites the saved stack pointer of a waiting goroutine, and wakes it.
func damageGoroutine() {
	const receiversWord, stackPointerWord = 8, 7 // of hchan and of g
	wake := make(chan int)
	go func() { <-wake }()
	channel := *(**[receiversWord + 1]**[stackPointerWord + 1]int)(unsafe.Pointer(&wake))
	for channel[receiversWord] == nil {
		runtime.Gosched()
	}
	(*channel[receiversWord])[stackPointerWord] = offset
	wake <- 1
	<-wake
}

func init() {
	if os.Args[1] == "init" {
		page[0] = load()
	}
}

func main() {
	switch os.Args[1] {
	case "load":
		println(load())
	case "copy":
		copyPage()
	case "compare":
		println(compare())
	case "call":
		call()
	case "goroutine":
		damageGoroutine()
	case "recursion":
		recurse(-1, 0)
	case "garbage":
		recurse(-1, 256)
	case "store":
		recurse(1, 0)
		*wild() = 1
	case "heap":
		recurse(20_000, 0) // leaves a large stack
		page = make([]byte, offset/2)
	}
}
