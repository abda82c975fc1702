package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"path/filepath"
	"time"

	"github.com/cschleiden/go-workflows/backend"
	"github.com/cschleiden/go-workflows/backend/sqlite"
	"github.com/cschleiden/go-workflows/client"
	"github.com/cschleiden/go-workflows/worker"
)

// startWorker runs payments, and serves those who want one: PUT /payments/ID begins it, and GET /statements/ACCOUNT asks the bank.
func startWorker(folder string, bank *Bank) http.Handler {
	// What a crash has interrupted is locked until these times are over.
	store := sqlite.NewSqliteBackend(filepath.Join(folder, "workflows.db"), sqlite.WithBackendOptions(
		backend.WithWorkerName("worker"),
		backend.WithWorkflowLockTimeout(10*time.Second),
		backend.WithActivityLockTimeout(10*time.Second),
	))
	options := worker.DefaultOptions
	options.WorkflowHeartbeatInterval, options.ActivityHeartbeatInterval = 3*time.Second, 3*time.Second
	options.WorkflowPollers, options.ActivityPollers = 1, 1 // there is only one connection to the database
	w := worker.New(store, &options)
	if err := errors.Join(w.RegisterWorkflow(Pay), w.RegisterActivity(bank), w.Start(context.Background())); err != nil {
		log.Fatal(err)
	}

	payments := client.New(store)
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /payments/{id}", func(w http.ResponseWriter, r *http.Request) {
		id := r.PathValue("id")
		_, err := payments.CreateWorkflowInstance(r.Context(), client.WorkflowInstanceOptions{InstanceID: id}, Pay, id)
		if err != nil && !errors.Is(err, backend.ErrInstanceAlreadyExists) {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	mux.HandleFunc("GET /statements/{account}", func(w http.ResponseWriter, r *http.Request) {
		statement, err := bank.ask(r.Context(), "GET", r.URL.Path, "")
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		fmt.Fprint(w, statement)
	})
	return mux
}
