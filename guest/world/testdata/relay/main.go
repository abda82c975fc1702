// Relay is an echo server, or a client that asks one twice a second. The client panics for a wrong response, or if it has had
// none for too long. Each -bug needs one kind of network fault.
package main

import (
	"bytes"
	"errors"
	"flag"
	"io"
	"log"
	"net"
	"os"
	"time"
)

var (
	listen  = flag.String("listen", "", "the address of the server")
	bug     = flag.String("bug", "", "the kind of fault that the client mishandles")
	lookup  = flag.String("lookup", "", "a group whose records are printed")
	dial    = flag.String("dial", "echo1.prod:7000", "the client's server")
	idle    = flag.Bool("idle", false, "only wait until the connection fails")
	request = bytes.Repeat([]byte("x"), 4000)
)

const maxOutage = 5 * time.Second

func main() {
	flag.Parse()
	log.SetFlags(0)
	if *listen != "" {
		serve()
	}
	time.Sleep(200 * time.Millisecond)
	if *lookup != "" {
		printRecords()
	}
	if *idle {
		conn, _ := net.Dial("tcp", *dial)
		_, err := conn.Read(request)
		log.Print(errors.Unwrap(err))
		return
	}
	var c client
	for served := time.Now(); time.Since(served) < maxOutage; time.Sleep(500 * time.Millisecond) {
		if c.ask() == nil {
			served = time.Now()
		}
	}
	panic("no response")
}

func serve() {
	l, err := net.Listen("tcp", *listen)
	if err != nil {
		panic(err)
	}
	log.Print("listening on ", l.Addr())
	for {
		if conn, err := l.Accept(); err == nil {
			go io.Copy(struct{ io.Writer }{conn}, conn)
		}
	}
}

func printRecords() {
	for _, service := range []string{"raft", "other"} {
		_, records, _ := net.LookupSRV(service, "tcp", *lookup)
		for _, r := range records {
			addresses, _ := net.LookupHost(r.Target)
			names, _ := net.LookupAddr(addresses[0])
			log.Println("record", service, r.Target, r.Port, addresses, names[0])
		}
	}
}

type client struct {
	address     *net.TCPAddr
	lookupError error
	conn        net.Conn
}

func (c *client) ask() (err error) {
	if (c.address == nil || *bug != "new_address") && (c.lookupError == nil || *bug != "dns_failure") {
		c.address, c.lookupError = net.ResolveTCPAddr("tcp", *dial)
	}
	if c.lookupError != nil {
		return c.lookupError
	}
	if c.conn == nil {
		if c.conn, err = net.DialTimeout("tcp", c.address.String(), time.Second); err != nil {
			return err
		}
	}
	err = c.exchange()
	cause := "connection_reset"
	if os.IsTimeout(err) {
		cause = "connection_drop"
	}
	if err != nil && *bug != cause {
		c.conn.Close()
		c.conn = nil
	}
	return err
}

func (c *client) exchange() error {
	c.conn.SetDeadline(time.Now().Add(time.Second))
	if _, err := c.conn.Write(request); err != nil {
		return err
	}
	response, least := make([]byte, len(request)), len(request)
	if *bug == "small_segments" {
		least = 1
	}
	_, err := io.ReadAtLeast(c.conn, response, least)
	if err == nil && !bytes.Equal(request, response) {
		panic("wrong response")
	}
	return err
}
