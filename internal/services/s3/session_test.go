package s3

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

const awsChunks = "4;chunk-signature=00\r\n1234\r\n5\r\n56789\r\n0\r\nx-amz-checksum-crc32:y/Q5Jg==\r\n\r\n"

var chunkedPut = "PUT /dir/a HTTP/1.1\r\nHost: bkt.s3:9000\r\nTransfer-Encoding: chunked\r\nContent-Encoding: aws-chunked\r\n" +
	"x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER\r\nx-amz-decoded-content-length: 9\r\n\r\n" +
	fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(awsChunks), awsChunks)

func TestNestedChunksByteByByte(t *testing.T) {
	r := newRig(t, config{})
	p := r.dial()
	for _, b := range chunkedPut + "GET /bkt/dir/a HTTP/1.1\r\nHost: 10.0.0.3\r\n\r\n" {
		r.write(p, string(b))
	}
	r.wait(time.Second)
	require.Regexp(t, `(?s)^HTTP/1.1 200 .*HTTP/1.1 200 .*\r\n123456789$`, p.output.String())
	require.NotContains(t, p.output.String(), "aws-chunked")
	require.Equal(t, "400 BadDigest", r.receive(r.write(r.dial(), strings.Replace(chunkedPut, "1234", "4321", 1))).outcome())
	require.Equal(t, "400 IncompleteBody", r.receive(r.write(r.dial(), strings.Replace(chunkedPut, "length: 9", "length: 10", 1))).outcome())
}

func FuzzSession(f *testing.F) {
	for _, input := range []string{
		chunkedPut, "\x16\x03\x01", "nonsense\r\n\r\n", strings.Repeat("x", maxHeadSize), "POST /bkt?delete HTTP/1.0\r\nContent-Length: 1\r\n\r\n<",
		"GET /bkt/a?partNumber=1 HTTP/1.1\r\nRange: bytes=-0\r\n\r\n", "PUT /bkt/b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n",
	} {
		f.Add(input)
	}
	f.Fuzz(func(t *testing.T, input string) {
		r := newRig(t, config{})
		r.put("a", "123")
		p := r.dial()
		p.ended = true
		r.write(p, input)
		r.wait(time.Hour)
		require.True(t, p.closed)
		r.expect("200", "GET /", "")
	})
}

func (r *rig) inject(f objectstore.Fault) (heal func()) {
	f.Rate = sim.Million
	return r.node.Inject(f)
}

func TestAmbiguousWrites(t *testing.T) {
	for effect, outcomes := range map[objectstore.Effect][2]string{ // of a read at once, and much later
		objectstore.LostResponse: {"200", "200"}, objectstore.LateWrite: {missing, "200"}, objectstore.Outage: {missing, missing},
	} {
		for _, d := range []objectstore.Delivery{objectstore.InternalError, objectstore.Reset, objectstore.Silence} {
			r := newRig(t, config{})
			heal := r.inject(objectstore.Fault{Effect: effect, Delivery: d, Until: 10 * time.Second})
			p := r.send("PUT /bkt/a", "1", "If-None-Match: *")
			heal()
			r.wait(time.Second)
			require.Equal(t, d == objectstore.Reset, p.reset)
			if d == objectstore.InternalError {
				require.Equal(t, "500 InternalError", r.receive(p).outcome())
			}
			r.expect(outcomes[0], "GET /bkt/a", "")
			r.wait(silenceLimit)
			r.expect(outcomes[1], "GET /bkt/a", "")
			require.Zero(t, p.output.Len())
			require.Equal(t, d != objectstore.InternalError, p.reset)
		}
	}
}

func TestDegradedService(t *testing.T) {
	r := newRig(t, config{})
	r.put("a", "old")
	heal := r.inject(objectstore.Fault{Effect: objectstore.SlowDown})
	r.expect("503 SlowDown", "PUT /bkt/a", "new")
	heal()
	heal = r.inject(objectstore.Fault{Effect: objectstore.TruncatedBody})
	require.ErrorIs(t, r.expect("200", "GET /bkt/a", "").err, io.ErrUnexpectedEOF)
	require.ErrorIs(t, r.expect("200", "GET /bkt", "").err, io.ErrUnexpectedEOF)
	heal()
	r.inject(objectstore.Fault{Effect: objectstore.HeavyTail, Delay: 100 * time.Second})
	p := r.send("GET /bkt/a", "")
	r.wait(time.Second)
	require.Zero(t, p.output.Len())
	r.wait(100 * time.Second)
	require.Equal(t, "old", r.receive(p).body)
}

func TestWeakerStores(t *testing.T) {
	r := newRig(t, config{})
	r.inject(objectstore.Fault{Effect: objectstore.StaleListing, Delay: time.Second})
	r.inject(objectstore.Fault{Effect: objectstore.IgnoredConditions})
	r.put("old", "")
	r.wait(time.Second)
	r.expect("204", "DELETE /bkt/old", "", "If-Match: other")
	r.expect("200", "PUT /bkt/new", "", "If-Match: other")
	require.Equal(t, "old", r.expect("200", "GET /bkt", "").find("Key"))
	r.wait(time.Second)
	require.Equal(t, "new", r.expect("200", "GET /bkt", "").find("Key"))
}
