package main

import (
	"fmt"
	"unsafe"
)

// crashes end the program in ways that the engine has to report. An argument selects one.
var crashes = map[string]func(){
	"overrun": func() {
		for p := unsafe.Pointer(&input[1]); sink != 1; p = unsafe.Add(p, 4) {
			sink += *(*uint64)(p)
		}
	},
	"copy": func() { copy(input, unsafe.Slice(&input[0], 1<<30)[1<<29:]) },
	"call": func() {
		code := &[]uint64{1 << 40}[0]
		(*(*func())(unsafe.Pointer(&code)))()
	},
	"nil": func() { fmt.Println(*missing) },
	"spin": func() {
		for {
			sink++
		}
	},
}

var (
	sink    uint64
	missing *int
)
