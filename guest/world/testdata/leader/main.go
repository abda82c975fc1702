// Command leader says that it leads: after it has reached another node, or at once if its only argument is "alone". With "fails" it ends.
package main

import (
	"fmt"
	"log"
	"net"
	"os"
	"time"
)

func main() {
	if os.Args[1] == "fails" {
		log.Fatal("cannot lead")
	}
	if os.Args[1] != "alone" {
		listener, err := net.Listen("tcp", ":7000")
		if err != nil {
			log.Fatal(err)
		}
		for {
			if conn, err := net.Dial("tcp", os.Args[1]); err == nil {
				conn.Close()
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
		defer listener.Close()
	}
	fmt.Println("I lead")
	time.Sleep(time.Hour)
}
