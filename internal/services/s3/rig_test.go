package s3

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/sim"
)

// rig is the service's node in a world of its own, with connections in memory.
type rig struct {
	*testing.T
	recorder    *sim.Recorder
	node        *node
	unsupported []string
}

func newRig(t *testing.T, c config) *rig {
	r := &rig{T: t}
	if c.Buckets, c.Port = []string{"bkt"}, 9000; c.MaxObjectBytes == 0 {
		c.MaxObjectBytes = 64 << 20
	}
	r.node = c.newNode(func(request string) { r.unsupported = append(r.unsupported, request) })
	r.recorder = sim.NewRecorder(sim.Config{Seed: 1}, 1, 2, func(sim.NodeID) sim.Node { return r.node })
	t.Cleanup(r.recorder.World.Close)
	return r
}

type pipe struct {
	session              *session
	input                []byte
	output               bytes.Buffer
	ended, closed, reset bool
}

func (*pipe) Peer() sim.NodeID { return 2 }
func (p *pipe) Input() []byte  { return p.input }
func (p *pipe) Consume(n int)  { p.input = p.input[n:] }
func (p *pipe) Ended() bool    { return p.ended }
func (p *pipe) Send(b []byte)  { p.output.Write(b) }
func (p *pipe) Close()         { p.closed = true }
func (p *pipe) Reset()         { p.reset = true }

func (r *rig) dial() *pipe {
	p := &pipe{}
	p.session = &session{node: r.node, conn: p}
	return p
}

func (r *rig) write(p *pipe, data string) *pipe {
	p.input = append(p.input, data...)
	r.recorder.Do(func(sim.Env) { p.session.readRequests() })
	return p
}

// send starts a request such as "PUT /bkt/a", without letting time pass.
func (r *rig) send(line, body string, headers ...string) *pipe {
	headers = append(headers, "Host: s3:9000", fmt.Sprint("Content-Length: ", len(body)))
	return r.write(r.dial(), line+" HTTP/1.1\r\n"+strings.Join(headers, "\r\n")+"\r\n\r\n"+body)
}

func (r *rig) wait(d time.Duration) {
	require.True(r, r.recorder.Advance(d), "the node has panicked")
}

type reply struct {
	*http.Response
	body string
	err  error // of reading the body
}

func (r *rig) receive(p *pipe) reply {
	r.Helper()
	r.wait(100 * time.Millisecond)
	response, err := http.ReadResponse(bufio.NewReader(&p.output), nil)
	require.NoError(r, err)
	body, err := io.ReadAll(response.Body)
	return reply{response, string(body), err}
}

// expect performs a request, whose outcome must be a status, or a status and an error code.
func (r *rig) expect(outcome, line, body string, headers ...string) reply {
	r.Helper()
	got := r.receive(r.send(line, body, headers...))
	require.Equal(r, outcome, got.outcome(), "%s %s: %.300s", line, headers, got.body)
	return got
}

func (r *rig) put(key, body string) (etag string) {
	r.Helper()
	return r.expect("200", "PUT /bkt/"+key, body).Header.Get("ETag")
}

func (r *rig) get(key string) string {
	r.Helper()
	return r.expect("200", "GET /bkt/"+key, "").body
}

func (r reply) outcome() string {
	return strings.TrimSpace(fmt.Sprint(r.StatusCode, " ", r.find("Code")))
}

// find joins the texts of all elements of a name.
func (r reply) find(name string) string {
	var texts []string
	for _, m := range regexp.MustCompile("<"+name+">([^<]+)").FindAllStringSubmatch(r.body, -1) {
		texts = append(texts, strings.ReplaceAll(m[1], "&#34;", `"`))
	}
	return strings.Join(texts, " ")
}
