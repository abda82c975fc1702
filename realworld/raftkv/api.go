package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/hashicorp/raft"
)

func newAPI(s *store) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		got, err := s.do(command{Op: "get", Key: r.PathValue("key")})
		if err == nil && !got.found {
			err = errNotFound
		}
		answer(w, got.value, err)
	})
	mux.HandleFunc("PUT /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		_, err = s.do(command{Op: "put", Key: r.PathValue("key"), Value: string(value)})
		answer(w, "", err)
	})
	mux.HandleFunc("DELETE /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		_, err := s.do(command{Op: "delete", Key: r.PathValue("key")})
		answer(w, "", err)
	})
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, r *http.Request) {
		json.NewEncoder(w).Encode(s.raft.Stats())
	})
	handleOperators(mux, s.raft)
	return mux
}

// answer is 503 if the command did not get into the log, and 504 if nobody knows whether it did.
func answer(w http.ResponseWriter, value string, err error) {
	switch {
	case err == nil:
		io.WriteString(w, value)
	case errors.Is(err, errNotFound):
		http.Error(w, err.Error(), http.StatusNotFound)
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		http.Error(w, err.Error(), http.StatusGatewayTimeout)
	}
}
