// Command store is a key-value server with a file for each key. It is correct unless a flag plants a bug.
package main

import (
	"errors"
	"flag"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

var (
	listen        = flag.String("listen", ":80", "the address to listen on")
	skipDirSync   = flag.Bool("skip-dir-sync", false, "bug: do not sync the directory after a rename")
	skipStartSync = flag.Bool("skip-start-sync", false, "bug: take what the files hold at the start for durable")
	commitDelay   = flag.Duration("commit-delay", 0, "the time from a rename to its sync, as in a group commit")
)

const dir = "/data"

type store struct {
	mu      sync.Mutex
	journal *os.File
}

func main() {
	flag.Parse()
	must(os.MkdirAll(dir, 0o755))
	journal, err := os.OpenFile("/journal", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	must(err)
	if _, err := os.Stat("/ready"); err != nil {
		syncDir("/")
		must(os.WriteFile("/ready", nil, 0o644))
	}
	if !*skipStartSync {
		syncDir(dir)
	}
	s := &store{journal: journal}
	go s.exitOnSignal()
	http.HandleFunc("GET /{key}", s.get)
	http.HandleFunc("PUT /{key}", s.put)
	log.Fatal(http.ListenAndServe(*listen, nil))
}

// exitOnSignal lets the write in progress finish, so that SIGTERM leaves nothing unsynced.
func (s *store) exitOnSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	<-signals
	s.mu.Lock()
	os.Exit(0)
}

func (s *store) get(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, err := os.ReadFile(filepath.Join(dir, r.PathValue("key")))
	if errors.Is(err, fs.ErrNotExist) {
		http.NotFound(w, r)
		return
	}
	must(err)
	w.Write(value)
}

func (s *store) put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := os.Create(filepath.Join(dir, "next.tmp"))
	must(err)
	appendAndSync(f, value)
	must(f.Close())
	must(os.Rename(f.Name(), filepath.Join(dir, r.PathValue("key"))))
	time.Sleep(*commitDelay)
	appendAndSync(s.journal, []byte(r.URL.Path+"\n")) // on ext4 this commits the rename too
	if !*skipDirSync {
		syncDir(dir)
	}
}

func appendAndSync(f *os.File, data []byte) {
	_, err := f.Write(data)
	must(err)
	must(f.Sync())
}

func syncDir(name string) {
	d, err := os.Open(name)
	must(err)
	must(d.Sync())
	must(d.Close())
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
