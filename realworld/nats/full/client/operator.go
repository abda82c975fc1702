package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seedbed-sim/seedbed/sdk"
)

var errNoLeader = errors.New("no leader")

func operate(ctx context.Context, js jetstream.JetStream, op sdk.Op) error {
	system := connect("nats://admin:admin@" + op.Node).Conn()
	switch op.Kind {
	case "step_down_meta":
		return callAPI(ctx, system, "$JS.API.META.LEADER.STEPDOWN", "", nil)
	case "step_down_stream":
		return callAPI(ctx, js.Conn(), "$JS.API.STREAM.LEADER.STEPDOWN."+sdk.Choose(logStream, queueStream), "", nil)
	case "step_down_consumer":
		return callAPI(ctx, js.Conn(), "$JS.API.CONSUMER.LEADER.STEPDOWN."+queueStream+"."+worker, "", nil)
	case "scale_down":
		// The queue keeps two replicas. Old releases would reuse the name of its consumer's Raft group for a new one.
		if sdk.Intn(3) == 0 {
			return scaleStream(ctx, js, queueStream, 2)
		}
		return scaleStream(ctx, js, logStream, sdk.Choose(1, 2))
	case "scale_up":
		return scaleStream(ctx, js, sdk.Choose(logStream, logStream, queueStream), sdk.Choose(3, 3, 4, 5))
	case "join":
		return awaitJoin(ctx, system, op.Key)
	case "remove":
		return removeServer(ctx, js, system, op.Key)
	}
	return errors.ErrUnsupported
}

// callAPI decodes the reply's field "data" into data, unless that is nil.
func callAPI(ctx context.Context, conn *nats.Conn, subject, body string, data any) error {
	reply, err := conn.RequestWithContext(ctx, subject, []byte(body))
	if err != nil {
		return err
	}
	response := struct {
		Error *jetstream.APIError
		Data  any
	}{Data: data}
	if err := json.Unmarshal(reply.Data, &response); err != nil || response.Error == nil {
		return err
	}
	return response.Error
}

// scaling keeps scaling and removals apart: a stream with fewer than three replicas need not survive the loss of a server.
var scaling struct {
	sync.Mutex
	suspended bool // during a removal
	inDoubt   bool // a request to scale down has timed out, and may still take effect
}

// settled is after the spec's fault phase and TCP's backoff, when no request is held up any more.
var settled = time.Now().Add(2 * time.Minute)

func scaleStream(ctx context.Context, js jetstream.JetStream, name string, replicas int) error {
	probe, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	if _, err := js.AccountInfo(probe); err != nil { // without a metadata leader, the request would only be left in doubt
		return refuseAfterPause(ctx, err)
	}
	scaling.Lock()
	defer scaling.Unlock()
	if scaling.suspended {
		return fmt.Errorf("%w: a server is being removed", sdk.ErrRefused)
	}
	_, err := js.UpdateStream(ctx, streamConfig(name, replicas))
	if _, replied := errors.AsType[*jetstream.APIError](err); err != nil && !replied && replicas < 3 {
		scaling.inDoubt = true
	}
	return err
}

// suspendScaling reports whether no earlier request can take effect any more.
func suspendScaling(suspended bool) bool {
	scaling.Lock()
	defer scaling.Unlock()
	scaling.suspended = suspended
	return !scaling.inDoubt || time.Now().After(settled)
}

// describeMetaGroup fails unless the connected server is the group's leader.
func describeMetaGroup(ctx context.Context, system *nats.Conn) (*jetstream.ClusterInfo, error) {
	var status struct {
		Meta jetstream.ClusterInfo `json:"meta_cluster"`
	}
	if err := callAPI(ctx, system, "$SYS.REQ.SERVER."+system.ConnectedServerId()+".JSZ", "", &status); err != nil {
		return nil, err
	}
	if status.Meta.Leader != system.ConnectedServerName() {
		return nil, errors.New("not the metadata leader")
	}
	return &status.Meta, nil
}

// awaitJoin only observes: a server joins by itself when it starts.
func awaitJoin(ctx context.Context, system *nats.Conn, name string) error {
	meta, err := describeMetaGroup(ctx, system)
	if err != nil { // the new server is not among the recipients, and may be the leader by now
		meta, err = describeMetaGroup(ctx, connect("nats://admin:admin@"+name).Conn())
	}
	if err == nil && meta.Leader != name && !hasPeer(meta, name) {
		err = errors.New("not a peer yet")
	}
	return refuseAfterPause(ctx, err)
}

// refuseAfterPause marks an error as having had no effect. The pause spaces the retries out, which makes runs cheaper.
func refuseAfterPause(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	select {
	case <-ctx.Done():
	case <-time.After(300 * time.Millisecond):
	}
	return fmt.Errorf("%w: %w", sdk.ErrRefused, err)
}

// removeServer succeeds once a healthy cluster lacks the server. Old releases acknowledge a removal before it is committed.
func removeServer(ctx context.Context, js jetstream.JetStream, system *nats.Conn, name string) error {
	if !suspendScaling(true) {
		<-ctx.Done()
		return fmt.Errorf("%w: a scaling request may be under way", sdk.ErrRefused)
	}
	meta, err := describeMetaGroup(ctx, system)
	if err != nil {
		return refuseAfterPause(ctx, err)
	}
	if err := cmp.Or(checkSurvivors("metadata", meta, name), prepareStreams(ctx, js, name)); err != nil {
		return refuseAfterPause(ctx, err)
	}
	if meta.Leader != name && !hasPeer(meta, name) {
		suspendScaling(false)
		return nil
	}
	if err := callAPI(ctx, system, "$JS.API.SERVER.REMOVE", fmt.Sprintf(`{"peer": %q}`, name), nil); err != nil {
		return err
	}
	return errors.New("the removal is not confirmed yet")
}

// prepareStreams gives each stream three replicas, and checks that all can do without the leaver.
func prepareStreams(ctx context.Context, js jetstream.JetStream, leaver string) error {
	for _, name := range streams {
		// Even if it changes nothing, the update shows that the metadata leader can commit.
		stream, err := js.UpdateStream(ctx, streamConfig(name, 3))
		if err != nil {
			return err
		}
		if err := checkSurvivors(name, stream.CachedInfo().Cluster, leaver); err != nil {
			return err
		}
	}
	consumer, err := js.Consumer(ctx, queueStream, worker)
	if err != nil {
		return err
	}
	return checkSurvivors(worker, consumer.CachedInfo().Cluster, leaver)
}

// checkSurvivors requires two members besides the leaver, and that all of those are up to date.
func checkSurvivors(name string, group *jetstream.ClusterInfo, leaver string) error {
	if group == nil || group.Leader == "" {
		return fmt.Errorf("%s: %w", name, errNoLeader)
	}
	members := append([]*jetstream.PeerInfo{{Name: group.Leader, Current: true}}, group.Replicas...)
	switch survivors := slices.DeleteFunc(members, func(p *jetstream.PeerInfo) bool { return p.Name == leaver }); {
	case len(survivors) < 2:
		return fmt.Errorf("%s has too few members", name)
	case slices.ContainsFunc(survivors, func(p *jetstream.PeerInfo) bool { return !p.Current || p.Offline }):
		return fmt.Errorf("a follower of %s lags or is offline", name)
	}
	return nil
}
