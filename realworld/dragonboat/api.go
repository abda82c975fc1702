package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
)

const requestTimeout, attemptTimeout = 3 * time.Second, 700 * time.Millisecond

// errNotProposed marks a request that certainly had no effect.
var errNotProposed = errors.New("not proposed")

type api struct {
	host *dragonboat.NodeHost
	idle chan *client.Session // registered, and without a proposal in progress
}

func newAPI(host *dragonboat.NodeHost) http.Handler {
	a, mux := api{host, make(chan *client.Session, 8)}, http.NewServeMux()
	mux.Handle("GET /keys/{key}", handler(a.readKey))
	mux.Handle("PUT /keys/{key}", handler(a.writeKey))
	mux.Handle("POST /keys/{key}", handler(a.writeKey))
	mux.Handle("PUT /members/{name}", handler(a.changeMembership))
	mux.Handle("DELETE /members/{name}", handler(a.changeMembership))
	mux.Handle("POST /transfer/{name}", handler(func(_ context.Context, r *http.Request) (any, error) {
		return "", host.RequestLeaderTransfer(shard, parseReplicaID(r.PathValue("name")))
	}))
	mux.Handle("POST /snapshot", handler(func(ctx context.Context, _ *http.Request) (any, error) {
		return host.SyncRequestSnapshot(ctx, shard, dragonboat.DefaultSnapshotOption)
	}))
	return mux
}

type handler func(context.Context, *http.Request) (any, error)

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	switch result, err := h(ctx, r); {
	case errors.Is(err, errNotProposed):
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		_, _ = fmt.Fprint(w, result)
	}
}

func (a api) readKey(ctx context.Context, r *http.Request) (any, error) {
	return a.host.SyncRead(ctx, shard, r.PathValue("key"))
}

// writeKey retries a proposal that times out, and relies on its session to apply it only once.
func (a api) writeKey(ctx context.Context, r *http.Request) (any, error) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	proposal, err := json.Marshal(command{r.PathValue("key"), string(value), r.Method == http.MethodPost})
	if err != nil {
		return nil, err
	}
	session, err := a.takeSession(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotProposed, err)
	}
	for err = dragonboat.ErrTimeout; errors.Is(err, dragonboat.ErrTimeout) && ctx.Err() == nil; {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		_, err = a.host.SyncPropose(attempt, session, proposal)
		cancel()
	}
	if err != nil {
		return nil, err // the session is abandoned
	}
	session.ProposalCompleted()
	select {
	case a.idle <- session:
	default:
	}
	return "", nil
}

func (a api) takeSession(ctx context.Context) (*client.Session, error) {
	select {
	case session := <-a.idle:
		return session, nil
	default:
		return a.host.SyncGetSession(ctx, shard)
	}
}

// changeMembership adds or removes a replica, unless an earlier request has done so.
func (a api) changeMembership(ctx context.Context, r *http.Request) (any, error) {
	members, err := a.host.SyncGetShardMembership(ctx, shard)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotProposed, err)
	}
	name := r.PathValue("name")
	id := parseReplicaID(name)
	switch _, isMember := members.Nodes[id]; {
	case r.Method == http.MethodPut && !isMember:
		err = a.host.SyncRequestAddReplica(ctx, shard, id, addressOf(name), members.ConfigChangeID)
	case r.Method == http.MethodDelete && isMember:
		err = a.host.SyncRequestDeleteReplica(ctx, shard, id, members.ConfigChangeID)
	}
	return "", err
}
