package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/hashicorp/raft"
)

func newAPI(node *raft.Raft) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if f := node.Apply(must(json.Marshal(command{r.Method, r.PathValue("key"), string(value)})), timeout); await(w, f) {
			fmt.Fprint(w, f.Response())
		}
	})
	handle := func(pattern string, start func(raft.ServerID) raft.Future) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { await(w, start(raft.ServerID(r.PathValue("id")))) })
	}
	handle("PUT /voters/{id}", func(id raft.ServerID) raft.Future { return node.AddVoter(id, addressOf(id), 0, timeout) })
	handle("PUT /nonvoters/{id}", func(id raft.ServerID) raft.Future { return node.AddNonvoter(id, addressOf(id), 0, timeout) })
	handle("DELETE /voters/{id}", func(id raft.ServerID) raft.Future { return node.DemoteVoter(id, 0, timeout) })
	handle("DELETE /members/{id}", func(id raft.ServerID) raft.Future { return node.RemoveServer(id, 0, timeout) })
	handle("POST /snapshot", func(raft.ServerID) raft.Future { return node.Snapshot() })
	handle("POST /verify", func(raft.ServerID) raft.Future { return node.VerifyLeader() })
	t := &transfers{node: node}
	handle("POST /transfer", t.transferTo)
	handle("POST /transfer/{id}", t.transferTo)
	return mux
}

// await reports whether a future succeeds. If not, it responds with 503 if the request had no effect, or else with 504.
func await(w http.ResponseWriter, f raft.Future) bool {
	err, status := f.Error(), http.StatusGatewayTimeout
	if err == nil {
		return true
	}
	for _, refusal := range []error{raft.ErrNotLeader, raft.ErrEnqueueTimeout, raft.ErrLeadershipTransferInProgress} {
		if errors.Is(err, refusal) {
			status = http.StatusServiceUnavailable
		}
	}
	http.Error(w, err.Error(), status)
	return false
}
