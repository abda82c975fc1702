// Command exits ends in the way that its argument names.
package main

import (
	"bytes"
	"os"
	"time"
)

var kept []byte

func main() {
	block := bytes.Repeat([]byte("1234567\n"), 1<<10)
	switch way := os.Args[1]; way {
	case "spin":
		for {
		}
	case "allocate":
		kept = make([]byte, 1<<30)
	case "sleep":
		time.Sleep(time.Hour)
	case "fail":
		os.Exit(1)
	case "burst":
		os.Stdout.Write(bytes.Repeat(block, 10))
	case "print":
		for range time.Tick(time.Millisecond) {
			os.Stdout.Write(block)
		}
	default:
		os.WriteFile(way, bytes.Repeat(block, 200), 0o666)
	}
}
