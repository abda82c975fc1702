// Command groupcommit serves a durable counter, whose value is the size of a file. Requests share syncs. With the argument "early",
// a request is acknowledged as soon as another has taken on its sync.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var (
	file    *os.File
	dirty   atomic.Bool
	syncing sync.Mutex
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func add(http.ResponseWriter, *http.Request) {
	_, err := file.WriteString("1")
	must(err)
	dirty.Store(true)
	time.Sleep(100 * time.Millisecond) // lets a group gather
	if os.Args[1] != "early" {
		syncing.Lock()
		defer syncing.Unlock()
	}
	if dirty.Swap(false) {
		must(file.Sync())
	}
}

func read(w http.ResponseWriter, _ *http.Request) {
	info, err := file.Stat()
	must(err)
	must(file.Sync())
	fmt.Fprint(w, info.Size())
}

func main() {
	var err error
	file, err = os.OpenFile("/count", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(err)
	http.HandleFunc("POST /", add)
	http.HandleFunc("GET /", read)
	log.Fatal(http.ListenAndServe(":80", nil))
}
