package main

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

// misbehave prints and stores what could trick a terminal or an extraction, and exits.
func misbehave() {
	fmt.Print("\x1b[31m[ERR]\x1b[0m \x1b]0;title\a<script>\xff\u202e\n")
	for i := range 200 {
		fmt.Println("line", i)
	}
	os.MkdirAll("data/sub", 0o755)
	os.WriteFile("data/next.tmp", []byte("value"), 0o644)
	os.Rename("data/next.tmp", "data/key")
	os.Rename("data/missing", "data/other")
	os.WriteFile("data/\x1b[2J", []byte("x"), 0o644)
	os.Symlink("/data/key", "data/sub/absolute")
	os.Symlink("../../../../../etc/passwd", "data/sub/outside")
	os.WriteFile("doomed", []byte("12345"), 0o644)
	os.Truncate("doomed", 2)
	os.Remove("doomed")
	mapped, _ := os.Create("mapped")
	mapped.Truncate(6)
	memory, _ := syscall.Mmap(int(mapped.Fd()), 0, 6, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	copy(memory, "stored")
	time.Sleep(5 * time.Second)
	os.Exit(3)
}
