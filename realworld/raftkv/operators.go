package main

import (
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/raft"
)

// handleOperators adds the requests that change the cluster. Each may be repeated, and only the leader accepts those about members.
func handleOperators(mux *http.ServeMux, node *raft.Raft) {
	const anyIndex, timeout = 0, 5 * time.Second
	handle := func(pattern string, start func(id raft.ServerID, address raft.ServerAddress) raft.Future) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			err := start(raft.ServerID(r.PathValue("id")), raft.ServerAddress(r.FormValue("address"))).Error()
			if errors.Is(err, raft.ErrNothingNewToSnapshot) {
				err = nil
			}
			answer(w, "", err)
		})
	}
	handle("PUT /voters/{id}", func(id raft.ServerID, address raft.ServerAddress) raft.Future {
		return node.AddVoter(id, address, anyIndex, timeout) // which also promotes a non-voter
	})
	handle("PUT /nonvoters/{id}", func(id raft.ServerID, address raft.ServerAddress) raft.Future {
		return node.AddNonvoter(id, address, anyIndex, timeout)
	})
	handle("DELETE /members/{id}", func(id raft.ServerID, _ raft.ServerAddress) raft.Future {
		return node.RemoveServer(id, anyIndex, timeout)
	})
	handle("POST /transfer", func(raft.ServerID, raft.ServerAddress) raft.Future { return node.LeadershipTransfer() })
	handle("POST /snapshot", func(raft.ServerID, raft.ServerAddress) raft.Future { return node.Snapshot() })
}
