// Command counter serves a counter from memory. Its argument selects the increment: "mutex" and "atomic" lose updates.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
)

var (
	mu     sync.Mutex
	locked int64
	total  atomic.Int64
)

func add(http.ResponseWriter, *http.Request) {
	switch os.Args[1] {
	case "mutex":
		mu.Lock()
		n := locked
		mu.Unlock()
		mu.Lock()
		locked = n + 1
		mu.Unlock()
	case "atomic":
		total.Store(total.Load() + 1)
	default:
		total.Add(1)
	}
}

func read(w http.ResponseWriter, _ *http.Request) {
	mu.Lock()
	defer mu.Unlock()
	fmt.Fprint(w, locked+total.Load())
}

func main() {
	http.HandleFunc("POST /", add)
	http.HandleFunc("GET /", read)
	log.Fatal(http.ListenAndServe(":80", nil))
}
