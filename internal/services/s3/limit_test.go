package s3

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestStoringBeyondTheLimitEndsTheRun(t *testing.T) {
	const exceeded = "services.s3.max_total_mb"
	body := strings.Repeat("x", 400_000)
	put := func(key string) objectstore.Request {
		return objectstore.Request{Op: objectstore.PutObject, Key: key, Body: body}
	}
	for name, c := range map[string]struct {
		requests []objectstore.Request
		symptom  string
	}{
		"put":       {[]objectstore.Request{put("c")}, exceeded},
		"overwrite": {[]objectstore.Request{put("a"), put("b")}, ""},
		"delete":    {[]objectstore.Request{{Op: objectstore.DeleteObject, Key: "a"}, put("c")}, ""},
		"copy":      {[]objectstore.Request{{Op: objectstore.CopyObject, Key: "c", Source: &objectstore.Source{Bucket: "bkt", Key: "a"}}}, exceeded},
		"part": {[]objectstore.Request{
			{Op: objectstore.CreateMultipartUpload, Key: "c"},
			{Op: objectstore.UploadPart, Key: "c", UploadID: "upload-00000001", PartNumber: 1, Body: body},
		}, exceeded},
	} {
		opened, err := (&config{Buckets: []string{"bkt"}, Latency: time.Millisecond, MaxTotalMB: 1}).Open("s3")
		require.NoError(t, err)
		s := &harness.Scenario{Name: name, Build: func(r *harness.Run) {
			r.AddServers(opened.Start(&service.Run{Run: r, Nodes: r.Servers()}).Node)
			advance := func() { r.World.RunUntil(r.World.Now().Add(time.Second)) }
			advance()
			for _, request := range append([]objectstore.Request{put("a"), put("b")}, c.requests...) {
				request.Bucket = "bkt"
				r.World.Do(1, func(env sim.Env) {
					r.World.Node(1).(*node).Submit(env, 2, &request, func(*objectstore.Response, objectstore.Delivery) {})
				})
				advance()
			}
		}}
		assert.Equal(t, c.symptom, s.Run(s.Calm(1), harness.Options{}).Symptom, name)
	}
}
