package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// performContainerHabit has the habits that show a node's ports, date, files and shutdown.
func performContainerHabit(habit, value string) {
	switch habit {
	case "date":
		time.Sleep(time.Second)
		fmt.Println("say", time.Now().Format(time.DateOnly))
	case "list":
		entries, err := os.ReadDir(value)
		fmt.Println("say", entries, err)
	case "greet":
		l, _ := net.Listen("tcp", value)
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				io.WriteString(conn, os.Getenv("HOSTNAME"))
				conn.Close()
			}
		}()
	case "ask":
		conn, err := net.DialTimeout("tcp", value, time.Second)
		if err != nil {
			fmt.Println("say no answer")
			return
		}
		name, _ := io.ReadAll(conn)
		fmt.Println("say", string(name), "at", conn.RemoteAddr())
	case "fetch":
		if conn, err := net.Dial("tcp", value); err == nil {
			io.WriteString(conn, "GET / HTTP/1.1\r\nHost: s3\r\nConnection: close\r\n\r\n")
			response, _ := io.ReadAll(conn)
			fmt.Printf("say %q\n", response)
		}
	case "drain":
		stop := make(chan os.Signal, 1)
		signal.Notify(stop, syscall.SIGTERM)
		<-stop
		pause, _ := time.ParseDuration(value)
		time.Sleep(pause)
		fmt.Println("say drained")
		os.Exit(0)
	}
}
