// Command store is a user's real program, as written for release 9fc9850: a key-value server, a Maelstrom echo node, or a
// workload. It is never edited. It parses HTTP itself, because net/http would triple the time that it takes to compile.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/textproto"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/seedbed-sim/seedbed/assert"
)

func main() {
	switch mode := os.Args[1]; mode {
	case "durable", "forgetful":
		serve(&store{durable: mode == "durable", values: map[string]string{}})
	case "echo":
		echo()
	case "workload":
	default:
		log.Fatalf("unknown mode %q", mode)
	}
}

type store struct {
	mu      sync.Mutex
	durable bool
	values  map[string]string
}

func serve(s *store) {
	if data, err := os.ReadFile("/values"); err == nil {
		assert.Always(json.Unmarshal(data, &s.values) == nil, "the file of values is whole", nil)
	}
	listener, err := net.Listen("tcp", ":80")
	check(err)
	fmt.Println("leader of term 1")
	for {
		conn, err := listener.Accept()
		check(err)
		go s.handle(conn)
	}
}

func (s *store) handle(conn net.Conn) {
	defer conn.Close()
	r := textproto.NewReader(bufio.NewReader(conn))
	for {
		line, _ := r.ReadLine()
		header, err := r.ReadMIMEHeader()
		if err != nil {
			return
		}
		length, _ := strconv.Atoi(header.Get("Content-Length"))
		body := make([]byte, length)
		if _, err := io.ReadFull(r.R, body); err != nil {
			return
		}
		words := strings.Fields(line)
		status, value := s.apply(words[0], words[1], string(body))
		fmt.Fprintf(conn, "HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s", status, len(value), value)
	}
}

func (s *store) apply(method, key, body string) (status, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if method == "PUT" {
		s.values[key] = body
		if s.durable {
			s.save()
		}
		return "200 OK", ""
	}
	if value, ok := s.values[key]; ok {
		return "200 OK", value
	}
	return "404 Not Found", ""
}

func (s *store) save() {
	f, err := os.Create("/values.new")
	check(err)
	check(json.NewEncoder(f).Encode(s.values))
	check(f.Sync())
	check(f.Close())
	check(os.Rename("/values.new", "/values"))
	dir, err := os.Open("/")
	check(err)
	check(dir.Sync())
	check(dir.Close())
}

func echo() {
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var m struct {
			Src  string         `json:"src"`
			Dest string         `json:"dest"`
			Body map[string]any `json:"body"`
		}
		check(in.Decode(&m))
		m.Src, m.Dest = m.Dest, m.Src
		m.Body = map[string]any{"type": fmt.Sprint(m.Body["type"], "_ok"), "in_reply_to": m.Body["msg_id"], "echo": m.Body["echo"]}
		check(json.NewEncoder(os.Stdout).Encode(m))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
