// Command journal appends records to one file, and acknowledges each in another. It audits itself at a fixed time after it starts.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"time"
)

var (
	skipSync = flag.Bool("skip-sync", false, "bug: acknowledge a record that is not synced")
	gamble   = flag.Duration("gamble", 0, "bug: at this time, miscount with a probability of 1/8")
	verbose  = flag.Bool("verbose", false, "log each record")
)

const auditAfter = 4 * time.Second

func main() {
	flag.Parse()
	records, acks := open("records"), open("acks")
	lost := size(acks) - size(records)
	for start := time.Now(); time.Since(start) < auditAfter; time.Sleep(time.Duration(40+rand.IntN(20)) * time.Millisecond) {
		if *gamble > 0 && time.Since(start) >= *gamble {
			if *gamble = 0; rand.IntN(8) == 0 {
				lost++
			}
		}
		if *verbose {
			fmt.Println("appending record", size(records), rand.Int())
		}
		appendByte(records, !*skipSync)
		appendByte(acks, true)
	}
	if lost > 0 {
		fmt.Println("WRONG:", lost, "acknowledged records are lost")
	}
	time.Sleep(time.Hour)
}

func open(name string) *os.File {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	must(err)
	must(f.Sync())
	return f
}

func size(f *os.File) int64 {
	info, err := f.Stat()
	must(err)
	return info.Size()
}

func appendByte(f *os.File, sync bool) {
	_, err := f.Write([]byte{1})
	must(err)
	if sync {
		must(f.Sync())
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
