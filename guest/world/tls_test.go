package world

import (
	"bytes"
	"os"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/trace"
)

const secureStore = "services: {s3: {buckets: logs, tls: true, aliases: minio}, kafka: {brokers: 1, tls: true, aliases: queue}}\n"

func TestTLSIsTrustedDeterministicAndReadable(t *testing.T) {
	testtier.Long(t)
	d := &specDirectory{T: t, path: "testdata/secure"}
	s := d.mustOpen(secureStore + "program: .\ngroups: {web: {nodes: 2}}")
	first := runWithFaults(s)
	require.Equal(t, checkers.Valid, first.Verdict, first.Detail)
	assert.Subset(t, first.lines, []string{"stored: true", "hello web1", "hello web2"})
	assert.Subset(t, first.lines, []string{"alias: true", "kafka answers 7", "kafka1 answers 7", "queue answers 7"})
	assert.Contains(t, first.Contents, harness.Count{Name: "unsupported request: s3: plaintext at a TLS port", N: 2})

	// The traces have every byte of every packet.
	var files [3]bytes.Buffer
	var workers sync.WaitGroup
	for i := range files {
		recorder, err := trace.NewRecorder(&files[i], trace.Header{})
		require.NoError(t, err)
		workers.Go(func() {
			assert.Equal(t, first.Hash, s.Run(first.Plan, harness.Options{Observer: recorder}).Hash)
			assert.NoError(t, recorder.Close(trace.Outcome{}))
		})
	}
	workers.Wait()
	for i := range files {
		assert.True(t, bytes.Equal(files[0].Bytes(), files[i].Bytes()), "the traces differ")
	}

	traffic, err := wire.Read(wiretest.Open(t, files[0].Bytes()))
	require.NoError(t, err)
	assert.Subset(t, names(traffic.Messages, (*wire.Message).Phrase), []string{"200 OK for PUT /logs/a", "200 OK for GET /a"})
	assert.Subset(t, names(traffic.Messages, (*wire.Message).String), []string{"PUT /logs/a", "200 OK"})
}

func TestNativeProgramsTrustTheAuthority(t *testing.T) {
	testtier.Nightly(t)
	d := useDirectory(t, "testdata/secure")
	r := d.mustPass(secureStore + "program: .\nnative: true\ngroups: {web: {nodes: 2}}")
	assert.Subset(t, r.lines, []string{"stored: true", "hello web2"})

	if _, err := os.Stat("/usr/bin/python3"); err != nil {
		t.Skip(err)
	}
	r = d.mustPass(secureStore + "command: /usr/bin/python3 /client.py\nfiles: {/client.py: client.py}")
	assert.Equal(t, []string{"TLSv1_3 200", "TLSv1_2 200", "bundled 1"}, r.lines)
}
