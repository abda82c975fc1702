package main

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seedbed-sim/seedbed/sdk"
)

// publish retries after a timeout. That is safe, since the server drops a message whose id it has already stored.
func publish(ctx context.Context, js jetstream.JetStream, subject, value string) (sdk.Result, error) {
	for {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		ack, err := js.Publish(attempt, subject, []byte(value), jetstream.WithMsgID(value))
		cancel()
		switch {
		case err == nil:
			return sdk.Result{Number: int64(ack.Sequence)}, nil
		case ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded):
			return sdk.Result{}, err
		}
	}
}

// read gets a few messages, one request at a time.
func read(ctx context.Context, stream jetstream.Stream, subject string, from uint64) (result sdk.Result, _ error) {
	for range 8 {
		message, err := stream.GetMsg(ctx, from, jetstream.WithGetMsgSubject(subject))
		switch {
		// A replica that is behind serves no direct reads. An error would send the read to another, and hide one that never catches up.
		case errors.Is(err, jetstream.ErrMsgNotFound), *direct && errors.Is(err, nats.ErrNoResponders):
			return result, nil
		case err != nil && result.Records == nil:
			return result, err
		case err != nil:
			return result, nil
		}
		result.Records = append(result.Records, sdk.Record{Offset: int64(message.Sequence), Value: string(message.Data)})
		from = message.Sequence + 1
	}
	return result, nil
}

// watch collects what an ordered consumer delivers.
func watch(ctx context.Context, stream jetstream.Stream, subject string, from uint64, d time.Duration) (result sdk.Result, _ error) {
	consumer, err := stream.OrderedConsumer(ctx, jetstream.OrderedConsumerConfig{
		FilterSubjects: []string{subject}, DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: from,
		InactiveThreshold: 5 * time.Second, MaxResetAttempts: 1,
	})
	if err != nil {
		return result, err
	}
	messages, err := consumer.Messages()
	if err != nil {
		return result, err
	}
	defer messages.Stop()
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for {
		message, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return result, nil
		}
		meta, err := message.Metadata()
		if err != nil {
			return result, err
		}
		result.Records = append(result.Records, sdk.Record{Offset: int64(meta.Sequence.Stream), Value: string(message.Data())})
	}
}

// transferLeaders asks the leader of each stream to step down. It succeeds if one does: under faults, some streams have no leader.
func transferLeaders(ctx context.Context, js jetstream.JetStream) error {
	errs := make([]error, *streams)
	var requests sync.WaitGroup
	for i := range errs {
		requests.Go(func() { errs[i] = stepDown(ctx, js, streamName(i)) })
	}
	if requests.Wait(); slices.Contains(errs, nil) {
		return nil
	}
	return errs[0]
}

func stepDown(ctx context.Context, js jetstream.JetStream, stream string) error {
	reply, err := js.Conn().RequestWithContext(ctx, "$JS.API.STREAM.LEADER.STEPDOWN."+stream, nil)
	if err != nil {
		return err
	}
	var response struct{ Error *jetstream.APIError }
	if err := json.Unmarshal(reply.Data, &response); err != nil || response.Error == nil {
		return err
	}
	return response.Error
}
