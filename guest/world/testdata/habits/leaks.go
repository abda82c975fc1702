package main

import (
	"net"
	"os"
	"time"
)

var openFiles []*os.File

// serveBytes takes each byte for a request, and handles it in one of several ways, of which some leak.
func serveBytes(mode string) {
	l, _ := net.Listen("tcp", ":80")
	conn, _ := l.Accept()
	for served := 0; ; served++ {
		if _, err := conn.Read(make([]byte, 1)); err != nil {
			return
		}
		if mode == "goroutine" || mode == "pool" && served < 64 {
			go func() { <-requests }()
		}
		if mode == "file" || mode == "pool" && served < 64 {
			f, _ := os.Open("/etc/hosts")
			openFiles = append(openFiles, f)
		}
		if mode == "sender" && served%20 == 19 || mode == "producers" && served >= 20 && served < 23 {
			go func() { replies <- 1 }()
		}
		if mode == "orphan" && served == 5 {
			go func() { make(chan int) <- 1 }()
		}
		if mode == "sleeper" {
			go time.Sleep(time.Hour)
		}
		if mode == "timeout" {
			go func() { <-time.After(5 * time.Second) }()
		}
	}
}

func sendBytes(address string) {
	time.Sleep(50 * time.Millisecond)
	conn, _ := net.Dial("tcp", address)
	for range 120 {
		conn.Write([]byte{0})
		time.Sleep(100 * time.Millisecond)
	}
}

// These stay reachable, so only their growth gives their waiters away.
var requests, replies = make(chan int), make(chan int)
