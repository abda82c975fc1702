package campaign

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// A message above the server's size limit goes into an object store, which splits it into chunks. A reference travels
// in its place: this prefix, which starts neither JSON nor zstd, and the name of the object.
const referencePrefix = "object:"

func isTooLarge(err error) bool {
	return errors.Is(err, nats.ErrMaxPayload) || hasErrorCode(err, codeMessageTooLarge)
}

// sendOrSpill sends data, or a reference to it if the server or the stream refuses its size.
func (q *queue) sendOrSpill(ctx context.Context, object string, data []byte, send func(data []byte) error) error {
	err := send(data)
	if !isTooLarge(err) {
		return err
	}
	if err = q.openLarge(ctx); err == nil {
		err = q.large.put(ctx, object, data)
	}
	if err == nil {
		err = send([]byte(referencePrefix + object))
	}
	if isTooLarge(err) || hasErrorCode(err, codeTooManyStreams) {
		return permanent{fmt.Errorf("a message of %d bytes is above the NATS server's size limit, and cannot be stored "+
			"in chunks either (%w); raise the server's max_payload", len(data), err)}
	}
	return err
}

func (q *queue) openLarge(ctx context.Context) (err error) {
	if q.large == nil {
		q.large, err = openObjects(ctx, q.js, q.prefix+"-large")
	}
	return err
}

// resolveSpilled returns the data that sendOrSpill has sent.
func (q *queue) resolveSpilled(ctx context.Context, sent []byte) ([]byte, error) {
	object, spilled := bytes.CutPrefix(sent, []byte(referencePrefix))
	if !spilled {
		return sent, nil
	}
	// Reading waits for chunks that never come if the object is replaced meanwhile.
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := q.openLarge(ctx); err != nil {
		return nil, err
	}
	return q.large.GetBytes(ctx, string(object))
}

// acknowledge removes a message from its stream, together with the object that it refers to.
func (q *queue) acknowledge(ctx context.Context, m jetstream.Msg) {
	_ = m.Ack() // if that is lost, the message comes again, and counts once
	if object, spilled := bytes.CutPrefix(m.Data(), []byte(referencePrefix)); spilled && q.large != nil {
		_ = q.large.Delete(ctx, string(object))
	}
}

// setState stores a value of any size in the campaign's bucket.
func (q *queue) setState(ctx context.Context, key string, data []byte) error {
	return q.sendOrSpill(ctx, "state/"+key, data, func(data []byte) error {
		_, err := q.kept.Put(ctx, key, data)
		return err
	})
}

// getState returns what setState has stored, or jetstream.ErrKeyNotFound.
func (q *queue) getState(ctx context.Context, key string) ([]byte, error) {
	entry, err := q.kept.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	return q.resolveSpilled(ctx, entry.Value())
}
