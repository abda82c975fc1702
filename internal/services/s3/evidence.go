package s3

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

// usage names the coverage points and counts of one store.
type usage struct {
	service string
	buckets []string // that the spec declares
}

func (u usage) servesObjects() string           { return u.service + " serves a request for objects" }
func (u usage) storesObject() string            { return u.service + " stores an object" }
func (u usage) lacksBucket() string             { return u.service + " is asked for a missing bucket" }
func (u usage) servesBucket(name string) string { return u.service + " serves the bucket " + name }
func (u usage) rejection() string               { return "rejected by " + u.service + ": " }

func (u usage) stateEvidence() []harness.Evidence {
	at := "services." + u.service
	list := []harness.Evidence{{
		Point: u.servesObjects(), Causes: u.rejection(),
		Summary: "no request to " + u.service + " succeeded",
		Detail:  at + ": no request for an object or a listing succeeded, so nothing that depends on the store was checked",
	}, {
		Point: u.storesObject(), Given: u.servesObjects(), Expect: harness.InSomeRuns, Causes: u.rejection(),
		Summary: "nothing was stored in " + u.service,
		Detail:  at + ": no upload succeeded, so the store was always empty",
	}}
	if len(u.buckets) < 2 { // servesObjects covers a single bucket
		return list
	}
	for _, bucket := range u.buckets {
		list = append(list, harness.Evidence{
			Point: u.servesBucket(bucket), Given: u.lacksBucket(), Expect: harness.InMostRuns, Causes: u.rejection(),
			Summary: "the bucket " + bucket + " was never used",
			Detail:  fmt.Sprintf("%s.buckets: no request reached %s, while programs asked for a bucket that does not exist", at, bucket),
		})
	}
	return list
}

// Operations on buckets succeed whether or not a program gets to its data, and so are no evidence.
var (
	bucketOperations = []objectstore.Op{objectstore.CreateBucket, objectstore.HeadBucket, objectstore.DeleteBucket, objectstore.ListBuckets}
	storeOperations  = []objectstore.Op{objectstore.PutObject, objectstore.CopyObject, objectstore.CompleteMultipartUpload}
)

// HasStored reports whether a request has created or replaced an object.
func HasStored(served objectstore.Served) bool {
	return served.Response != nil && served.Response.OK() && slices.Contains(storeOperations, served.Request.Op)
}

// countRequests counts the evidence of a run.
func (u usage) countRequests(r *service.Run) {
	sim.On(r.World, func(s *sim.Step, served objectstore.Served) {
		if slices.Contains(r.Nodes, s.Node) && served.Response != nil {
			u.countRequest(r, served)
		}
	})
}

func (u usage) countRequest(r *service.Run, served objectstore.Served) {
	request, response := served.Request, served.Response
	isOnObjects := !slices.Contains(bucketOperations, request.Op)
	switch {
	case response.Code == "NoSuchBucket":
		r.Contents.Add(u.rejection()+response.Code+" "+harness.Printable(request.Bucket), 1)
		if isOnObjects {
			r.Situation(u.lacksBucket())()
		}
	case !isOnObjects:
	case response.OK() || response.Code == "NoSuchKey": // an absent key is a correct answer
		r.Situation(u.servesObjects())()
		if len(u.buckets) > 1 && slices.Contains(u.buckets, request.Bucket) {
			r.Situation(u.servesBucket(request.Bucket))()
		}
		if HasStored(served) {
			r.Situation(u.storesObject())()
		}
	case served.Effect == 0: // not an injected error
		r.Contents.Add(u.rejection()+response.Code, 1)
	}
}
