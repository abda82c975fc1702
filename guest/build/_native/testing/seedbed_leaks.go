package testing

import (
	"internal/runtime/exithook"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
	_ "unsafe" // for go:linkname
)

// Package guest/suite asks for these reports, and reads them.

//go:linkname seedbedMarkLeaks runtime/pprof.runtime_goroutineLeakGC
func seedbedMarkLeaks()

var reportsLeaks bool

func init() {
	const variable = "SEEDBED_REPORT_LEAKS"
	reportsLeaks = os.Getenv(variable) != ""
	if reportsLeaks {
		os.Unsetenv(variable) // a child's output belongs to its test
		exithook.Add(exithook.Hook{F: reportLeaks, RunOnFailure: true})
	}
}

// reportTestGoroutine uses the runtime's print, which adds no happens-before edge.
func reportTestGoroutine(name string) {
	if reportsLeaks {
		print("\x16=== GOROUTINE " + strconv.FormatUint(exithook.Goid(), 10) + " " + name + "\n")
	}
}

// reportLeaks lets the remaining goroutines settle.
func reportLeaks() {
	const settleTime = 5 * time.Second
	if runtime.NumGoroutine() == 1 {
		return
	}
	print("\x16=== SETTLING\n")
	time.Sleep(settleTime)
	seedbedMarkLeaks()
	const bytesPerGoroutine = 16 << 10
	stacks := make([]byte, bytesPerGoroutine*min(runtime.NumGoroutine(), 4096))
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		if strings.Contains(stack, " (leaked)") {
			print("\x16=== LEAKED " + strconv.Quote(stack) + "\n")
		}
	}
}
