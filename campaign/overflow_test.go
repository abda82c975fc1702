package campaign

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
)

// startNATS starts a server on loopback, and returns its address.
func startNATS(t *testing.T, options *server.Options) string {
	options.Host, options.Port, options.NoSigs = "127.0.0.1", server.RANDOM_PORT, true
	options.JetStream, options.StoreDir = true, t.TempDir()
	s, err := server.NewServer(options)
	require.NoError(t, err)
	s.Start()
	t.Cleanup(func() {
		s.Shutdown()
		s.WaitForShutdown()
	})
	require.True(t, s.ReadyForConnections(time.Minute))
	return s.Addr().String()
}

// foreignServer returns what connects to a server with a configuration, whose only account has these JetStream limits.
func foreignServer(t *testing.T, config, limits string) (connect func() *queue) {
	file := filepath.Join(t.TempDir(), "nats.conf")
	config += "\nno_auth_user: u\naccounts: {A: {users: [{user: u, password: p}], jetstream: {" + limits + "}}}\n"
	require.NoError(t, os.WriteFile(file, []byte(config), 0o644))
	parsed, err := server.ProcessConfigFile(file)
	require.NoError(t, err)
	url := "nats://" + startNATS(t, parsed)
	return func() *queue {
		o := options{address: address{url: url}, name: "test"}
		q, leave, err := o.joinQueue(t.Context(), io.Discard)
		require.NoError(t, err)
		t.Cleanup(leave)
		return q
	}
}

func newCoordinator(t *testing.T, q *queue) *coordinator {
	s, err := scenarios.Catalogue().Find("raft/deposed")
	require.NoError(t, err)
	c := &coordinator{queue: q, say: io.Discard, crew: map[string]*crewMember{}}
	c.goals = []*goal{newGoal(s, seeds.Ranges{{First: 1, Last: 12}})}
	require.NoError(t, c.resumeCampaign(t.Context()))
	c.cases, err = openCasebook(t.Context(), tempLedger(t), c.id, io.Discard)
	require.NoError(t, err)
	return c
}

// runWithLargeResults runs a campaign whose results are padded to at least 10 KB that do not compress.
func runWithLargeResults(t *testing.T, connect func() *queue) (*coordinator, error) {
	padding := ""
	for range 700 {
		padding += rand.Text()
	}
	return runCampaign(t, connect, func(p *results.Part) { p.Divergence = padding })
}

// runCampaign runs a coordinator and a worker, whose results edit may change.
func runCampaign(t *testing.T, connect func() *queue, edit func(p *results.Part)) (*coordinator, error) {
	c := newCoordinator(t, connect())
	s := c.goals[0].scenario
	w := &worker{queue: connect(), sweep: func(ctx context.Context, j *job) (*results.Part, error) {
		ran := seeds.Ranges{{First: j.First, Last: j.Last}}
		next, stop := iter.Pull(ran.All())
		defer stop()
		tally := s.Sweep(ctx, harness.SweepOptions{Seeds: next, Workers: 1})
		part := &results.Part{Scenario: s, Seeds: ran, Tally: tally}
		edit(part)
		return part, nil
	}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var working sync.WaitGroup
	working.Go(func() { _ = w.processJobs(ctx) })
	t.Cleanup(func() {
		w.js.Conn().Close()
		working.Wait()
	})
	defer cancel()
	err := c.runUntilDone(ctx, func(*Status) {})
	require.NoError(t, ctx.Err(), "the campaign hangs")
	return c, err
}

func TestMessagesAboveTheSizeLimitArrive(t *testing.T) {
	testtier.Long(t)
	connect := foreignServer(t, "max_payload: 2048", "")
	c, err := runWithLargeResults(t, connect)
	require.NoError(t, err)
	assert.Equal(t, "1-12", c.goals[0].done.Seeds.String())

	resumed := newCoordinator(t, connect())
	assert.True(t, resumed.isDone())
	assert.Equal(t, c.goals[0].done.Divergence, resumed.goals[0].done.Divergence)
	left, err := resumed.large.List(t.Context())
	require.NoError(t, err)
	for _, object := range left {
		assert.NotContains(t, object.Name, "answers/")
	}

	l, err := openLedger(t.Context(), "", resumed.js)
	require.NoError(t, err)
	require.NoError(t, l.putFile(t.Context(), "a", pageFile, make([]byte, 10_000)))
	data, err := l.file(t.Context(), "a", pageFile)
	require.NoError(t, err)
	assert.Len(t, data, 10_000)
	err = resumed.retryOperation(t.Context(), "keep it", func(ctx context.Context) error {
		return l.swap(ctx, "a", revision{}, &Entry{About: c.goals[0].done.Divergence})
	})
	assert.ErrorContains(t, err, "raise its max_payload, or keep findings in a database with --ledger")
}

func TestAMessageThatCannotBeStoredEndsTheCampaign(t *testing.T) {
	testtier.Long(t)
	_, err := runWithLargeResults(t, foreignServer(t, "max_payload: 2048", "max_streams: 3"))
	assert.ErrorContains(t, err, "raft/deposed, seeds 1-4: cannot store answers: a message of ")
	assert.ErrorContains(t, err, "raise the server's max_payload")
}

func TestAMisconfiguredScenarioEndsTheCampaign(t *testing.T) {
	testtier.Long(t)
	_, err := runCampaign(t, foreignServer(t, "", ""), func(p *results.Part) { p.Tally.Err = errors.New("no such field") })
	assert.EqualError(t, err, "raft/deposed, seeds 1-4: no such field")
}

func TestStreamsKeepTheOperatorsConfiguration(t *testing.T) {
	testtier.Long(t)
	connect := foreignServer(t, "", "max_file: 64MB, max_bytes_required: true")
	q := connect()
	_, err := openLedger(t.Context(), "", q.js)
	require.NoError(t, err)
	names := []string{"seedbed-test-answers", "KV_seedbed-test", "KV_seedbed-ledger"}
	config := func(name string) jetstream.StreamConfig {
		stream, err := q.js.Stream(t.Context(), name)
		require.NoError(t, err)
		return stream.CachedInfo().Config
	}
	for _, name := range names {
		limited := config(name)
		limited.MaxMsgSize = 4096
		_, err = q.js.UpdateStream(t.Context(), limited)
		require.NoError(t, err)
	}
	c, err := runWithLargeResults(t, connect)
	require.NoError(t, err)
	assert.Equal(t, "1-12", c.goals[0].done.Seeds.String())
	_, err = openLedger(t.Context(), "", q.js)
	require.NoError(t, err)
	for _, name := range names {
		assert.EqualValues(t, 4096, config(name).MaxMsgSize, name)
	}
}
