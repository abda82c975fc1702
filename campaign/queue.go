package campaign

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// job is some seeds of a scenario, to be run at one go.
type job struct {
	Campaign string `json:"campaign"`
	Scenario string `json:"scenario"`
	First    uint64 `json:"first,string"`
	Last     uint64 `json:"last,string"`
	// Whoever is of this build, and runs the same code, gets this hash for this seed.
	Build  string `json:"build"`
	Digest string `json:"digest,omitempty"`
	Seed   uint64 `json:"seed,string"`
	Hash   uint64 `json:"hash,string"`
}

// answer is what came of a job.
type answer struct {
	Job     job             `json:"job"`
	Worker  string          `json:"worker"`
	Results json.RawMessage `json:"results,omitempty"` // absent if no worker lived through the job
	Error   string          `json:"error,omitempty"`   // why the job has no results and the campaign cannot go on
}

const (
	patience = 10 * time.Second // after which a job is given to somebody else, unless its worker says that it is at it
	trials   = 2                // of a job: whoever takes it then gives it up, since it may have ended all who ran it
)

// queue is a campaign's place on a server.
type queue struct {
	js      jetstream.JetStream
	say     io.Writer
	prefix  string             // of all names there
	jobs    jetstream.Consumer // shared by all workers
	answers jetstream.Consumer // of the coordinator
	kept    jetstream.KeyValue // what the coordinator knows; see its keys
	large   *objects           // messages above the server's size limit; nil until there is one
}

// openQueue makes what is not there yet. Names of campaigns are letters, digits, - and _.
func openQueue(ctx context.Context, c *nats.Conn, campaign string, say io.Writer) (*queue, error) {
	js, err := jetstream.New(c)
	if err != nil {
		return nil, err
	}
	q := &queue{js: js, say: say, prefix: "seedbed-" + campaign}
	q.jobs, err = q.openConsumer(ctx, "jobs", jetstream.ConsumerConfig{AckWait: patience, MaxAckPending: -1, MaxWaiting: 10_000})
	if err == nil {
		q.answers, err = q.openConsumer(ctx, "answers", jetstream.ConsumerConfig{AckWait: patience, MaxAckPending: -1})
	}
	if err == nil {
		q.kept, err = openKeyValue(ctx, js, q.prefix)
	}
	if err != nil {
		return nil, explainJetStream(err)
	}
	return q, nil
}

// clockSkewWarning says how wrong this machine's clock is, by the server's; "" if it is right enough to compare logs by. All limits in time are for
// the server to keep, so nothing else depends on it.
func (q *queue) clockSkewWarning(now time.Time) string {
	off := now.Sub(q.jobs.CachedInfo().TimeStamp).Round(time.Second)
	if off.Abs() < time.Minute {
		return ""
	}
	direction := "ahead of"
	if off < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("this machine's clock is %v %s the server's; results are not affected\n", off.Abs(), direction)
}

// openConsumer makes a stream whose messages are gone once somebody has dealt with them, and what hands them out.
func (q *queue) openConsumer(ctx context.Context, name string, c jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	stream, err := openStream(ctx, q.js, jetstream.StreamConfig{
		Name: q.prefix + "-" + name, Subjects: []string{q.prefix + "." + name}, Retention: jetstream.WorkQueuePolicy,
		Discard: jetstream.DiscardNew, // a full stream makes senders wait, instead of dropping what it holds
	})
	if err != nil {
		return nil, err
	}
	if consumer, err := stream.Consumer(ctx, name); !errors.Is(err, jetstream.ErrConsumerNotFound) {
		return consumer, err
	}
	c.Durable, c.AckPolicy = name, jetstream.AckExplicitPolicy
	return stream.CreateOrUpdateConsumer(ctx, c)
}

// publishMessage stores a message about a job. While the server is away, or its disk is full, it tries again, and says so once.
func (q *queue) publishMessage(ctx context.Context, name string, about *job, message any) error {
	data, err := json.Marshal(message)
	if err != nil {
		return err
	}
	data = packer.EncodeAll(data, nil)
	// A job that is run again replaces its object, so that a worker that dies halfway leaves none behind.
	object := fmt.Sprintf("%s/%s/%s", name, about.Campaign, entryID(about.Scenario, fmt.Sprint(about.First, about.Last)))
	return q.retryOperation(ctx, "store "+name, func(ctx context.Context) error {
		return q.sendOrSpill(ctx, object, data, func(data []byte) error {
			_, err := q.js.Publish(ctx, q.prefix+"."+name, data)
			return err
		})
	})
}

// permanent marks an error that no retry will cure.
type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

func isPermanent(err error) bool { return errors.As(err, new(permanent)) }

// closedError returns an error if the client has given up on the server, as it does when its credentials are revoked.
func (q *queue) closedError() error {
	if conn := q.js.Conn(); conn.IsClosed() {
		cause := cmp.Or(conn.LastError(), nats.ErrConnectionClosed)
		return permanent{fmt.Errorf("the NATS server has closed the connection: %w", cause)}
	}
	return nil
}

// retryOperation does something until it works, or fails permanently.
func (q *queue) retryOperation(ctx context.Context, what string, do func(ctx context.Context) error) error {
	for said, wait := false, 100*time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		once, cancel := context.WithTimeout(ctx, 10*time.Second)
		err := do(once)
		cancel()
		if err == nil || ctx.Err() != nil {
			if said && err == nil {
				fmt.Fprintf(q.say, "the server can %s again\n", what)
			}
			return err
		}
		if !isPermanent(err) {
			err = cmp.Or(q.closedError(), err)
		}
		if isPermanent(err) {
			return fmt.Errorf("cannot %s: %w", what, err)
		}
		if !said && q.js.Conn().IsConnected() { // else that is said already
			fmt.Fprintf(q.say, "the server cannot %s, retrying: %v\n", what, err)
			said = true
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

// decodeMessage unpacks a message. The error is permanent if the message is of no use to anybody.
func (q *queue) decodeMessage(ctx context.Context, m jetstream.Msg, into any) error {
	data, err := q.resolveSpilled(ctx, m.Data())
	if errors.Is(err, jetstream.ErrObjectNotFound) { // it was acknowledged under another copy of this message
		return permanent{err}
	}
	if err != nil {
		return err
	}
	if data, err = unpacker.DecodeAll(data, nil); err == nil {
		err = json.Unmarshal(data, into)
	}
	if err != nil {
		return permanent{err}
	}
	return nil
}

var (
	packer, _   = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	unpacker, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
)
