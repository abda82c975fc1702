// Command durability relies on one behavior of the file system, which its argument names, and prints "damaged" if that fails it.
package main

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

const valid = "valid"

func main() {
	switch idiom := os.Args[1]; idiom {
	case "append":
		appendUntilFull()
	case "second-descriptor", "read-back":
		syncUntilError(idiom)
	default:
		if _, err := os.Stat("started"); err == nil {
			data, _ := os.ReadFile("state")
			expect(string(data) == valid)
			break
		}
		writeWithoutSync(idiom)
	}
	time.Sleep(time.Hour)
}

func writeWithoutSync(idiom string) {
	writeFile("started", "")
	if idiom != "rename-to-new" {
		writeFile("state", "stale")
	}
	syscall.Sync()
	switch idiom {
	case "rewrite":
		writeFile("state", valid)
	case "map":
		storeToMap("state")
	case "map-and-rename":
		storeToMap("next")
		must(os.Rename("next", "state"))
	case "rename", "rename-to-new":
		writeFile("next", valid)
		must(os.Rename("next", "state"))
		dir, err := os.Open(".")
		must(err)
		must(dir.Sync())
		writeFile("harmless", "lost with its name")
	case "rename-synced":
		writeFile("next", valid)
		must(open("next").Sync())
		must(os.Rename("next", "state"))
		writeFile("started", "a harmless loss")
	}
}

func storeToMap(name string) {
	f := open(name)
	must(f.Truncate(int64(len(valid))))
	memory, err := syscall.Mmap(int(f.Fd()), 0, len(valid), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	must(err)
	time.Sleep(200 * time.Millisecond)
	time.Sleep(time.Millisecond) // the kernel has just looked for stores
	copy(memory, valid)
}

func appendUntilFull() {
	f := open("log")
	for range time.Tick(100 * time.Millisecond) {
		if _, err := f.Write(make([]byte, 1000)); err != nil {
			info, _ := f.Stat()
			expect(info.Size()%4096 == 0)
			return
		}
	}
}

func syncUntilError(idiom string) {
	f, other := open("state"), open("state")
	written, read := []byte{0}, []byte{0}
	f.WriteAt(written, 0)
	for f.Sync() == nil {
		time.Sleep(100 * time.Millisecond)
		written[0]++
		f.WriteAt(written, 0)
	}
	if idiom == "second-descriptor" {
		expect(other.Sync() != nil)
		return
	}
	f.ReadAt(read, 0)
	expect(read[0] == written[0])
}

func open(name string) *os.File {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	must(err)
	return f
}

func writeFile(name, text string) { must(os.WriteFile(name, []byte(text), 0o600)) }

func expect(ok bool) {
	if !ok {
		fmt.Println("damaged")
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
