// Command store is a key-value store with a journal. One flag plants a bug, and another makes an edit that fixes nothing.
package main

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/seedbed-sim/seedbed/assert"
)

var (
	bug  = flag.String("bug", "", "no-sync, torn-tail, wall-clock, in-place, count-first or stale-lock")
	edit = flag.String("edit", "", "no-op, extra-sync, extra-file, slower-start or check-removed")
)

type store struct {
	sync.Mutex
	journal *os.File
	values  map[string]string
	records int
	written time.Time
}

func main() {
	flag.Parse()
	if *edit == "slower-start" {
		time.Sleep(700 * time.Millisecond)
	}
	doExtraWork()
	s := &store{values: map[string]string{}}
	s.replayJournal()
	s.checkFiles()
	must(http.ListenAndServe(":8080", s))
}

func doExtraWork() {
	switch *edit {
	case "no-op":
		fmt.Println("working")
	case "extra-sync":
		writeSynced("status", "working")
	case "extra-file":
		must(os.WriteFile("pid", []byte("1"), 0o644))
	}
}

func (s *store) replayJournal() {
	data, _ := os.ReadFile("journal")
	intact := 0
	for line := range strings.Lines(string(data)) {
		f := strings.Fields(line)
		if len(f) != 3 || f[0] != "set" || !strings.HasSuffix(line, "\n") {
			break
		}
		s.values[f[1]] = f[2]
		s.records++
		intact += len(line)
	}
	var err error
	s.journal, err = os.OpenFile("journal", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	must(err)
	if *bug != "torn-tail" {
		must(s.journal.Truncate(int64(intact)))
	}
	syscall.Sync()
}

func (s *store) checkFiles() {
	count, err := os.ReadFile("count")
	if err == nil && len(count) == 0 {
		fmt.Println("CORRUPT count")
	}
	if *edit != "check-removed" {
		assert.Always(len(count) <= s.records || *bug == "no-sync" || *bug == "torn-tail", "counted records exist", nil)
	}
	if s.records < len(s.values) {
		assert.Unreachable("a value has no record", nil)
	}
	if os.Remove("lock") == nil && *bug == "stale-lock" {
		panic("the store is locked")
	}
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	s.Lock()
	defer s.Unlock()
	if r.Method == http.MethodPut {
		s.put(r.URL.Path, string(value))
	}
	io.WriteString(w, s.values[r.URL.Path])
}

func (s *store) put(key, value string) {
	now := time.Now().Round(0)
	if *bug == "wall-clock" && now.Before(s.written) {
		return
	}
	s.written = now
	doExtraWork()
	must(os.WriteFile("lock", nil, 0o644))
	defer os.Remove("lock")
	s.records++
	if *bug == "count-first" {
		s.writeCount()
	}
	fmt.Fprintf(s.journal, "set %s %s\n", key, value)
	if *bug != "no-sync" {
		must(s.journal.Sync())
		s.writeCount()
	}
	s.values[key] = value
}

func (s *store) writeCount() {
	count := strings.Repeat("|", s.records)
	if *bug == "in-place" {
		writeSynced("count", count)
		return
	}
	writeSynced("count.new", count)
	must(os.Rename("count.new", "count"))
}

func writeSynced(name, text string) {
	f, err := os.Create(name)
	must(err)
	defer f.Close()
	_, err = f.WriteString(text)
	must(err)
	must(f.Sync())
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
