package sdk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"
)

// Op is an operation to perform. Which fields are set depends on Model and Kind: see docs/reference/workloads.md.
type Op struct {
	Model string `json:"model"` // such as keys or bank; "operator" for an action of the spec's operators, whose subject is Key
	Kind  string `json:"kind"`  // such as get or put
	// Client numbers the logical client, from 1. Each has one operation in progress, unless an earlier one outlives its context.
	Client int `json:"client"`
	// Node is the host name of the server to ask. It changes when an attempt fails.
	Node string `json:"node"`

	Key    string `json:"key"`
	Value  string `json:"value"`  // to write; never empty, and unique in the run
	Old    string `json:"old"`    // that a cas expects
	To     string `json:"to"`     // the account that a transfer credits; Key is the one that it debits
	Amount int64  `json:"amount"` // of a transfer, or of an addition to a counter
	Steps  []Step `json:"steps"`  // of a transaction

	Offset   int64         `json:"offset"`   // at which a read, poll or watch of a log begins, or that a commit stores
	Duration time.Duration `json:"duration"` // for which a watch stays open; its context lasts that much longer
}

// Record is an entry of a log.
type Record struct {
	Offset int64  `json:"offset"`
	Value  string `json:"value"`
}

// Step is one read or write of a transaction.
type Step struct {
	Kind  string `json:"kind"` // read, append or write
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Result is what an operation returned. A write needs none of its fields.
type Result struct {
	// Value is what a get, read or dequeue found; empty means nothing. It may hold a list or set, with spaces or commas between elements.
	Value string `json:"value,omitempty"`
	// Values are the elements of a list or set. For a transaction, they are what each of its reads found, in order.
	Values []string `json:"values,omitempty"`
	// OK reports that a cas swapped, that a lock was acquired, or that a log has a committed offset.
	OK bool `json:"ok,omitempty"`
	// Number is the value of a counter, the fencing token of a lock, or an appended or committed offset.
	Number int64 `json:"number,omitempty"`
	// Balances are the accounts of a bank. A missing account has 0.
	Balances map[string]int64 `json:"balances,omitempty"`
	// Records are what a read, poll or watch of a log delivered, in the order in which they arrived.
	Records []Record `json:"records,omitempty"`
	// Oldest is the first offset that the log still has, if compaction has discarded records from the requested one on.
	Oldest int64 `json:"oldest,omitempty"`
}

// ErrRefused marks an operation that certainly had no effect, and never will. Such an operation is retried at another node. Any other
// error leaves the outcome unknown, which is always safe. Wrap it to keep the cause: fmt.Errorf("%w: %w", sdk.ErrRefused, err).
var ErrRefused = errors.New("refused")

// ErrAborted marks a write that was rolled back. Unlike a refused one it is not retried, so a read that ever sees it is a violation.
var ErrAborted = errors.New("aborted")

// Serve calls perform for each operation, in a goroutine of its own, with a context that ends at the spec's timeout. perform makes one
// attempt: retrying a write whose outcome is unknown could apply it twice. It returns errors.ErrUnsupported for a kind that it lacks.
//
// In the simulator Serve never returns. Elsewhere it reads operations as JSON from standard input and prints their results, so that a
// client can be tried against a real server:
//
//	echo '{"kind": "get", "node": "localhost", "key": "a"}' | go run ./client
func Serve(perform func(ctx context.Context, op Op) (Result, error)) {
	var out io.Writer = os.Stdout
	if simulator != nil {
		out = simulator
	}
	if err := serve(os.Stdin, out, perform); err != nil {
		log.Fatal(err)
	}
}

// request and response are the protocol. The simulator has its own copy of them, since neither module imports the other.
type (
	request struct {
		Op
		ID      int           `json:"id"`
		Timeout time.Duration `json:"timeout"`
	}
	response struct {
		Result
		ID      int    `json:"id"`
		Outcome string `json:"outcome"` // ok, fail, aborted, info or unsupported
		Error   string `json:"error,omitempty"`
	}
)

const defaultTimeout = 5 * time.Second

func serve(in io.Reader, out io.Writer, perform func(context.Context, Op) (Result, error)) error {
	var running sync.WaitGroup
	defer running.Wait()
	var writing sync.Mutex
	for requests := json.NewDecoder(in); ; {
		r := request{Timeout: defaultTimeout}
		if err := requests.Decode(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("sdk: standard input is not a JSON operation: %w", err)
		}
		running.Add(1)
		go func() {
			defer running.Done()
			ctx, cancel := context.WithTimeout(context.Background(), r.Timeout+r.Duration)
			defer cancel()
			result, err := perform(ctx, r.Op)
			writing.Lock()
			defer writing.Unlock()
			writeRecord(out, "seedbed_response", newResponse(r.ID, result, err))
		}()
	}
}

func newResponse(id int, result Result, err error) response {
	switch {
	case err == nil:
		return response{ID: id, Outcome: "ok", Result: result}
	case errors.Is(err, ErrRefused):
		return response{ID: id, Outcome: "fail", Error: err.Error()}
	case errors.Is(err, ErrAborted):
		return response{ID: id, Outcome: "aborted", Error: err.Error()}
	case err == errors.ErrUnsupported: // not errors.Is: a failed system call may wrap it
		return response{ID: id, Outcome: "unsupported"}
	}
	return response{ID: id, Outcome: "info", Error: err.Error()}
}

// writeRecord writes one line with a single call, so that lines of several goroutines do not mix.
func writeRecord[T response | assertion](out io.Writer, key string, record T) {
	line, _ := json.Marshal(map[string]T{key: record}) // both types always encode
	_, _ = out.Write(append(line, '\n'))               // the simulator takes a missing response for a timeout
}
