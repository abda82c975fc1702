// Command store is a key-value server with a log, snapshots and a manifest. It is correct unless -bug names a bug to inject.
package main

import (
	"bufio"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"log"
	"net"
	"net/textproto"
	"os"
	"strconv"
	"strings"
	"sync"
)

var bug = flag.String("bug", "", "the bug to inject")

const recordsPerSnapshot = 6

type store struct {
	mu         sync.Mutex
	values     map[string]string
	generation int // of the current snapshot and log
	log        *os.File
	records    int // in the log
}

func main() {
	flag.Parse()
	s := &store{values: map[string]string{}}
	s.open()
	listener := must(net.Listen("tcp", ":80"))
	for {
		go s.serve(must(listener.Accept()))
	}
}

// serve speaks just enough HTTP; net/http would make each run several times as expensive.
func (s *store) serve(conn net.Conn) {
	defer conn.Close()
	in := textproto.NewReader(bufio.NewReader(conn))
	for {
		line, lineErr := in.ReadLine()
		header, headerErr := in.ReadMIMEHeader()
		length, _ := strconv.Atoi(header.Get("Content-Length"))
		body := make([]byte, length)
		if _, err := io.ReadFull(in.R, body); cmp.Or(lineErr, headerErr, err) != nil {
			return
		}
		words := strings.Fields(line)
		status, value := s.handle(words[0], words[1], string(body))
		fmt.Fprintf(conn, "HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s", status, len(value), value)
	}
}

func (s *store) handle(method, key, body string) (status, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if method == "PUT" {
		must(s.log.WriteString(encodeRecord(key, body)))
		check(s.log.Sync())
		s.values[key] = body
		if s.records++; s.records >= recordsPerSnapshot {
			s.compact()
		}
	}
	if value, ok := s.values[key]; ok {
		return "200 OK", value
	}
	return "404 Not Found", ""
}

func (s *store) open() {
	if manifest, err := os.ReadFile("manifest"); !errors.Is(err, fs.ErrNotExist) {
		s.generation = must(strconv.Atoi(string(manifest)))
		s.replay(string(must(os.ReadFile(s.path("snapshot")))))
	}
	s.openLog()
	data := string(must(io.ReadAll(s.log)))
	if valid := s.replay(data); valid < len(data) {
		log.Printf("dropping a torn tail of %d bytes", len(data)-valid)
		if *bug == "repair-in-place" {
			writeFile(s.path("log"), data[:valid])
		}
		check(s.log.Truncate(int64(valid)))
	}
	if *bug != "recovered-log-not-synced" { // a killed process leaves its last record in the page cache
		check(s.log.Sync())
	}
	log.Printf("recovered %d keys", len(s.values))
}

func (s *store) path(kind string) string { return fmt.Sprintf("%s-%d", kind, s.generation) }

func (s *store) openLog() {
	s.log, s.records = must(os.OpenFile(s.path("log"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)), 0
	syncPath(".")
}

// replay applies records up to the first damaged one, and returns their size.
func (s *store) replay(data string) (valid int) {
	for line := range strings.Lines(data) {
		words := strings.Fields(line)
		if len(words) != 3 || line != encodeRecord(words[0], words[1]) {
			break
		}
		s.values[words[0]] = words[1]
		s.records++
		valid += len(line)
	}
	return valid
}

func encodeRecord(key, value string) string {
	return fmt.Sprintf("%s %s %08x\n", key, value, crc32.ChecksumIEEE([]byte(key+value)))
}

func (s *store) compact() {
	oldLog, oldSnapshot := s.path("log"), s.path("snapshot")
	check(s.log.Close())
	s.generation++
	log.Printf("writing snapshot %d", s.generation)
	var snapshot strings.Builder
	for key, value := range s.values {
		snapshot.WriteString(encodeRecord(key, value))
	}
	check(os.WriteFile(s.path("snapshot"), []byte(snapshot.String()), 0o644))
	if *bug != "snapshot-synced-late" {
		syncPath(s.path("snapshot"))
	}
	switch generation := strconv.Itoa(s.generation); *bug {
	case "manifest-in-place":
		writeFile("manifest", generation)
	case "manifest-removed-first":
		writeFile("manifest.tmp", generation)
		os.Remove("manifest")
		check(os.Rename("manifest.tmp", "manifest"))
	case "log-removed-early":
		writeFile("manifest.tmp", generation)
		os.Remove(oldLog)
		check(os.Rename("manifest.tmp", "manifest"))
	default:
		writeFile("manifest.tmp", generation)
		check(os.Rename("manifest.tmp", "manifest"))
	}
	if *bug == "snapshot-synced-late" {
		syncPath(s.path("snapshot"))
	}
	s.openLog()
	os.Remove(oldLog)
	os.Remove(oldSnapshot)
}

func writeFile(name, data string) {
	check(os.WriteFile(name, []byte(data), 0o644))
	syncPath(name)
}

func syncPath(name string) {
	f := must(os.Open(name))
	check(f.Sync())
	check(f.Close())
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal("fatal: ", err)
	}
}
