package campaign

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Streams and buckets are created if they are missing, and never reconfigured: the server's operator may have given them
// replicas or limits.

// Error codes of JetStream for which the client has no names.
const (
	codeTooManyStreams   jetstream.ErrorCode = 10027
	codeMessageTooLarge  jetstream.ErrorCode = 10054
	codeMaxBytesRequired jetstream.ErrorCode = 10113
)

func hasErrorCode(err error, code jetstream.ErrorCode) bool {
	refusal := new(jetstream.APIError)
	return errors.As(err, &refusal) && refusal.ErrorCode == code
}

func explainJetStream(err error) error {
	if errors.Is(err, jetstream.ErrJetStreamNotEnabled) || errors.Is(err, nats.ErrNoResponders) {
		return errors.New("that NATS server has no JetStream; start it with nats-server -js")
	}
	return fmt.Errorf("JetStream: %w", err)
}

func openStream(ctx context.Context, js jetstream.JetStream, config jetstream.StreamConfig) (jetstream.Stream, error) {
	if stream, err := js.Stream(ctx, config.Name); !errors.Is(err, jetstream.ErrStreamNotFound) {
		return stream, err
	}
	return createWithinQuota(ctx, js, func(maxBytes int64) (jetstream.Stream, error) {
		config.MaxBytes = maxBytes
		return js.CreateStream(ctx, config)
	})
}

func openKeyValue(ctx context.Context, js jetstream.JetStream, bucket string) (jetstream.KeyValue, error) {
	if kv, err := js.KeyValue(ctx, bucket); !errors.Is(err, jetstream.ErrBucketNotFound) {
		return kv, err
	}
	return createWithinQuota(ctx, js, func(maxBytes int64) (jetstream.KeyValue, error) {
		return js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: bucket, MaxBytes: maxBytes})
	})
}

// objects is an object store whose chunks fit the server's size limit.
type objects struct {
	jetstream.ObjectStore
	conn *nats.Conn
}

func openObjects(ctx context.Context, js jetstream.JetStream, bucket string) (*objects, error) {
	store, err := js.ObjectStore(ctx, bucket)
	if errors.Is(err, jetstream.ErrBucketNotFound) {
		store, err = createWithinQuota(ctx, js, func(maxBytes int64) (jetstream.ObjectStore, error) {
			return js.CreateObjectStore(ctx, jetstream.ObjectStoreConfig{Bucket: bucket, MaxBytes: maxBytes})
		})
	}
	if err != nil {
		return nil, err
	}
	return &objects{store, js.Conn()}, nil
}

func (o *objects) put(ctx context.Context, name string, data []byte) error {
	chunk := uint32(min(o.conn.MaxPayload(), 128<<10))
	meta := jetstream.ObjectMeta{Name: name, Opts: &jetstream.ObjectMetaOptions{ChunkSize: chunk}}
	_, err := o.Put(ctx, meta, bytes.NewReader(data))
	return err
}

// createWithinQuota creates a stream without a size limit, or with one if the account demands that.
func createWithinQuota[T any](ctx context.Context, js jetstream.JetStream, create func(maxBytes int64) (T, error)) (T, error) {
	created, err := create(0)
	if !hasErrorCode(err, codeMaxBytesRequired) {
		return created, err
	}
	account, err := js.AccountInfo(ctx)
	if err != nil {
		return created, err
	}
	limits := account.Limits
	if tier, ok := account.Tiers["R1"]; ok { // streams with one replica
		limits = tier.Limits
	}
	maxBytes := int64(256 << 20)
	// The limit is reserved, and the quota must suffice for the ledger's two streams and four for each of a few campaigns.
	for _, limit := range []int64{limits.MaxStore / 16, limits.StoreMaxStreamBytes} {
		if limit > 0 {
			maxBytes = min(maxBytes, limit)
		}
	}
	return create(maxBytes)
}
