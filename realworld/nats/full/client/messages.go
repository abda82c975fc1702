package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seedbed-sim/seedbed/sdk"
)

const (
	batchSize = 8
	fetchWait = 200 * time.Millisecond
)

// publish retries once after a timeout, and relies on the server to deduplicate by message ID.
func publish(ctx context.Context, js jetstream.JetStream, op sdk.Op) (sdk.Result, error) {
	first, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	ack, err := js.Publish(first, subjectOf(op), []byte(op.Value), jetstream.WithMsgID(op.Value))
	if errors.Is(err, context.DeadlineExceeded) {
		ack, err = js.Publish(ctx, subjectOf(op), []byte(op.Value), jetstream.WithMsgID(op.Value))
	}
	if err != nil {
		return sdk.Result{}, err
	}
	return sdk.Result{Number: int64(ack.Sequence)}, nil
}

// readLog reads the server's own replica, so that the final reads compare all of them. A server without one passes to the leader.
func readLog(ctx context.Context, js jetstream.JetStream, op sdk.Op) (result sdk.Result, _ error) {
	stream, err := js.Stream(ctx, logStream)
	if err != nil {
		return result, err
	}
	cluster := stream.CachedInfo().Cluster
	if cluster == nil || cluster.Leader == "" {
		return result, errNoLeader
	}
	if cluster.Leader != op.Node && !hasPeer(cluster, op.Node) {
		if stream, err = connect(cluster.Leader).Stream(ctx, logStream); err != nil {
			return result, err
		}
	}
	for from := uint64(max(op.Offset, 1)); len(result.Records) < batchSize; {
		message, err := stream.GetMsg(ctx, from, jetstream.WithGetMsgSubject(subjectOf(op)))
		// A lagging replica does not respond. An error would move the read to another, and hide one that never catches up.
		if errors.Is(err, jetstream.ErrMsgNotFound) || errors.Is(err, nats.ErrNoResponders) {
			break
		}
		if err != nil {
			return result, err
		}
		result.Records = append(result.Records, sdk.Record{Offset: int64(message.Sequence), Value: string(message.Data)})
		from = message.Sequence + 1
	}
	return result, nil
}

func hasPeer(cluster *jetstream.ClusterInfo, name string) bool {
	return slices.ContainsFunc(cluster.Replicas, func(p *jetstream.PeerInfo) bool { return p.Name == name })
}

// pollLog fetches through a new ephemeral consumer, which also keeps the metadata group busy.
func pollLog(ctx context.Context, js jetstream.JetStream, op sdk.Op) (result sdk.Result, _ error) {
	consumer, err := js.CreateOrUpdateConsumer(ctx, logStream, jetstream.ConsumerConfig{
		FilterSubject: subjectOf(op), DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: uint64(max(op.Offset, 1)),
		AckPolicy: jetstream.AckNonePolicy, Replicas: 1, MemoryStorage: true,
	})
	if err != nil {
		return result, err
	}
	batch, err := consumer.Fetch(batchSize, jetstream.FetchMaxWait(fetchWait))
	if err != nil {
		return result, err
	}
	for message := range batch.Messages() {
		meta, err := message.Metadata()
		if err != nil || meta.Sequence.Consumer != uint64(len(result.Records)+1) { // the network may drop deliveries
			return result, err
		}
		result.Records = append(result.Records, sdk.Record{Offset: int64(meta.Sequence.Stream), Value: string(message.Data())})
	}
	return result, nil
}

// inbox holds the worker's deliveries until they are dequeued. One consumer serves all queues, since each costs a Raft group.
var inbox = struct {
	sync.Mutex
	bySubject map[string][]string
}{bySubject: map[string][]string{}}

func dequeue(ctx context.Context, js jetstream.JetStream, op sdk.Op) (sdk.Result, error) {
	err := fillInbox(ctx, js)
	inbox.Lock()
	defer inbox.Unlock()
	if values := inbox.bySubject[subjectOf(op)]; len(values) > 0 {
		inbox.bySubject[subjectOf(op)] = values[1:]
		return sdk.Result{Value: values[0]}, nil
	}
	if err != nil {
		return sdk.Result{}, fmt.Errorf("%w: %w", sdk.ErrRefused, err)
	}
	return sdk.Result{}, nil
}

// fillInbox fetches until the consumer has nothing left to deliver.
func fillInbox(ctx context.Context, js jetstream.JetStream) error {
	for {
		consumer, err := js.Consumer(ctx, queueStream, worker)
		if err != nil {
			return err
		}
		info := consumer.CachedInfo()
		if info.Cluster == nil || info.Cluster.Leader == "" {
			return errNoLeader
		}
		pending := int(info.NumPending) + info.NumAckPending
		if pending == 0 {
			return nil
		}
		if err := fetchIntoInbox(ctx, consumer, min(pending, batchSize)); err != nil {
			return err
		}
	}
}

func fetchIntoInbox(ctx context.Context, consumer jetstream.Consumer, count int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	batch, err := consumer.Fetch(count, jetstream.FetchContext(ctx))
	if err != nil {
		return err
	}
	err = errors.New("pending messages are not delivered")
	for message := range batch.Messages() {
		inbox.Lock()
		inbox.bySubject[message.Subject()] = append(inbox.bySubject[message.Subject()], string(message.Data()))
		inbox.Unlock()
		err = message.DoubleAck(ctx)
	}
	return err
}
