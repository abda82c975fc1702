// Command habits does what its arguments say, one after the other, and then sleeps.
package main

import (
	"context"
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
		case "sleep":
			pause, _ := time.ParseDuration(value)
			time.Sleep(pause)
		case "upload": // an object to this bucket, every second
			go upload(value)
		case "thrice": // on each disk
			if os.Mkdir("1", 0o755) != nil && os.Mkdir("2", 0o755) != nil && os.Mkdir("3", 0o755) != nil {
				time.Sleep(time.Hour)
			}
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
			l, err := net.Listen("tcp", value)
			if err != nil {
				log.Fatal(err)
			}
			defer l.Close() // or else the collector may close it
		case "listen-udp":
			conn, err := net.ListenPacket("udp", value)
			if err != nil {
				log.Fatal(err)
			}
			go conn.ReadFrom(make([]byte, 16))
		case "hold": // a connection for 3 s, and then write to it
			time.Sleep(time.Second)
			conn, err := net.Dial("tcp", value)
			if err != nil {
				log.Fatal(err)
			}
			time.Sleep(3 * time.Second)
			conn.Write([]byte("goodbye"))
			defer conn.Close()
		case "read":
			readOneByte(value)
		case "reach":
			for _, err := net.Dial("tcp", value); err != nil; _, err = net.Dial("tcp", value) {
				time.Sleep(500 * time.Millisecond)
			}
		case "send":
			if conn, err := net.Dial("udp", value); err == nil {
				conn.Write([]byte("hello"))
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
		case "serve-bytes":
			serveBytes(value)
		case "send-bytes":
			sendBytes(value)
		default:
			performContainerHabit(habit, value)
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

// readOneByte waits for data on the first connection, for as long as that takes.
func readOneByte(address string) {
	config := net.ListenConfig{KeepAlive: -1}
	l, err := config.Listen(context.Background(), "tcp", address)
	if err != nil {
		log.Fatal(err)
	}
	conn, err := l.Accept()
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if err != nil {
		log.Fatal(err)
	}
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

func upload(bucket string) {
	for range time.Tick(time.Second) {
		if conn, err := net.DialTimeout("tcp", "s3:9000", time.Second); err == nil {
			fmt.Fprintf(conn, "PUT /%s/key HTTP/1.1\r\nHost: s3\r\nContent-Length: 1\r\n\r\nx", bucket)
			defer conn.Close()
		}
	}
}
