// Command habits does what its arguments say, one after the other, and then sleeps.
package main

import (
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

var version = "unset"

func init() {
	fmt.Println("initialising")
	if len(os.Args) > 1 && os.Args[1] == "panic-in-init" {
		panic("too early")
	}
}

func main() {
	for _, arg := range os.Args[1:] {
		switch habit, value, _ := strings.Cut(arg, "="); habit {
		case "print-version":
			fmt.Println("version", version)
		case "print":
			fmt.Println(value)
		case "print-without-newline":
			fmt.Print(value)
		case "exit":
			os.Exit(int(value[0] - '0'))
		case "once": // on each disk
			if os.Mkdir("done", 0o755) != nil {
				time.Sleep(time.Hour)
			}
		case "panic":
			panicAtRandomDepth(rand.IntN(3))
		case "panic-here-or-there":
			if rand.IntN(2) == 0 {
				panic("broken")
			}
			panic("broken")
		case "unlock":
			new(sync.Mutex).Unlock()
		case "panic-if-sync-fails":
			for f, _ := os.Create("log"); ; time.Sleep(100 * time.Millisecond) {
				f.WriteString("entry")
				if err := f.Sync(); err != nil {
					panic(err)
				}
			}
		case "listen":
			if _, err := net.Listen("tcp", value); err != nil {
				log.Fatal(err)
			}
		case "dial":
			for range 20 {
				if conn, err := net.DialTimeout("tcp", value, time.Second); err == nil {
					conn.Close()
					break
				}
				time.Sleep(time.Second)
			}
		case "gossip":
			gossip(value)
		}
	}
	time.Sleep(time.Hour)
}

func panicAtRandomDepth(depth int) {
	if depth < 0 {
		panic(fmt.Sprintf("unlucky letters %c%c", 'a'+rand.IntN(26), 'a'+rand.IntN(26)))
	}
	panicAtRandomDepth(depth - 1)
}

func gossip(peer string) {
	conn, err := net.ListenPacket("udp", ":7000")
	to, unresolved := net.ResolveUDPAddr("udp", peer)
	if err != nil || unresolved != nil {
		log.Fatal(err, unresolved)
	}
	go conn.ReadFrom(make([]byte, 16))
	for range 20 {
		conn.WriteTo([]byte("hello"), to)
		time.Sleep(time.Second)
	}
}
