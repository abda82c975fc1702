//go:build bugs

// Package native reproduces a bug of franz-go without seedbed, against franz-go's own fake broker. The test fails with
// "BUG:" while the bug exists.
package native

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCommitReportedAborted(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "in", "out"))
	check(t, err)
	defer cluster.Close()
	brokers, readCommitted := kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.FetchIsolationLevel(kgo.ReadCommitted())
	observer, err := kgo.NewClient(brokers, readCommitted, kgo.ConsumeTopics("out"), kgo.DefaultProduceTopic("in"))
	check(t, err)
	defer observer.Close()
	ctx := t.Context()
	check(t, observer.ProduceSync(ctx, kgo.StringRecord("a"), kgo.StringRecord("b")).FirstErr())

	session, err := kgo.NewGroupTransactSession(brokers, readCommitted, disturbFirstCommit(cluster),
		kgo.TransactionalID("copier"), kgo.ConsumerGroup("copier"), kgo.ConsumeTopics("in"), kgo.DefaultProduceTopic("out"))
	check(t, err)
	defer session.Close()
	for done := false; !done; {
		value := pollValue(t, session.Client())
		check(t, session.Begin())
		check(t, session.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr())
		committed, err := session.End(ctx, kgo.TryCommit)
		if err != nil {
			return // correct: the caller must not continue
		}
		done = committed && value == "b"
	}
	if first, second := pollValue(t, observer), pollValue(t, observer); first == second {
		t.Fatalf("BUG: record %q was committed twice, and End returned no error", first)
	}
}

// disturbFirstCommit loses the response to the first EndTxn, and refuses its retry with UNKNOWN_SERVER_ERROR.
func disturbFirstCommit(cluster *kfake.Cluster) kgo.Opt {
	var attempts atomic.Int32
	cluster.ControlKey(kmsg.EndTxn.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		response := request.ResponseKind().(*kmsg.EndTxnResponse)
		response.ErrorCode = kerr.UnknownServerError.Code
		return response, nil, attempts.Add(1) == 2
	})
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return &lossyConn{Conn: conn, attempts: &attempts}, err
	})
}

type lossyConn struct {
	net.Conn
	attempts   *atomic.Int32
	sentEndTxn atomic.Bool
}

func (c *lossyConn) Write(request []byte) (int, error) {
	if kmsg.Key(request[5]) == kmsg.EndTxn { // the key's low byte, after the length
		c.sentEndTxn.Store(true)
	}
	return c.Conn.Write(request)
}

func (c *lossyConn) Read(response []byte) (int, error) {
	n, err := c.Conn.Read(response)
	if c.sentEndTxn.Load() && c.attempts.Load() == 1 {
		return 0, io.EOF
	}
	return n, err
}

func pollValue(t *testing.T, client *kgo.Client) string {
	for {
		fetches := client.PollRecords(t.Context(), 1)
		check(t, fetches.Err())
		if !fetches.Empty() {
			return string(fetches.Records()[0].Value)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
