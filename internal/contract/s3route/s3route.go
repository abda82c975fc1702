// Package s3route maps an HTTP request to an operation of S3's API, a bucket and a key. The simulated store and the readers of
// traces share it.
package s3route

import (
	"cmp"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Route is the meaning of a request line.
type Route struct {
	Op          string // "PutObject"; for an unknown operation, its form: "GET /bucket?lifecycle"
	Known       bool
	Bucket, Key string
	Query       url.Values
}

var operations = map[string]string{
	"GET /":                       "ListBuckets",
	"PUT /bucket":                 "CreateBucket",
	"HEAD /bucket":                "HeadBucket",
	"DELETE /bucket":              "DeleteBucket",
	"GET /bucket":                 "ListObjects",
	"GET /bucket?list-type":       "ListObjectsV2",
	"GET /bucket?location":        "GetBucketLocation",
	"GET /bucket?versioning":      "GetBucketVersioning",
	"GET /bucket?uploads":         "ListMultipartUploads",
	"GET /bucket?versions":        "ListObjectVersions",
	"POST /bucket?delete":         "DeleteObjects",
	"GET /bucket/key":             "GetObject",
	"HEAD /bucket/key":            "HeadObject",
	"PUT /bucket/key":             "PutObject",
	"DELETE /bucket/key":          "DeleteObject",
	"GET /bucket/key?attributes":  "GetObjectAttributes",
	"GET /bucket/key?tagging":     "GetObjectTagging",
	"PUT /bucket/key?tagging":     "PutObjectTagging",
	"DELETE /bucket/key?tagging":  "DeleteObjectTagging",
	"POST /bucket/key?uploads":    "CreateMultipartUpload",
	"PUT /bucket/key?uploadId":    "UploadPart",
	"GET /bucket/key?uploadId":    "ListParts",
	"POST /bucket/key?uploadId":   "CompleteMultipartUpload",
	"DELETE /bucket/key?uploadId": "AbortMultipartUpload",
}

var copies = map[string]string{"PutObject": "CopyObject", "UploadPart": "UploadPartCopy"}

// arguments are the query parameters that do not select an operation. Listing these, not the subresources, keeps an unknown
// request such as PUT ?acl from overwriting an object.
var arguments = strings.Fields(`prefix delimiter marker max-keys start-after continuation-token encoding-type fetch-owner partNumber
	max-parts part-number-marker max-uploads key-marker upload-id-marker version-id-marker max-buckets AWSAccessKeyId Expires Signature`)

func isArgument(name string) bool {
	return slices.Contains(arguments, name) || strings.HasPrefix(strings.ToLower(name), "x-") || strings.HasPrefix(name, "response-")
}

// findBucket returns the labels of a host name that precede the store's own name. If that is unknown, it is taken to begin at the last
// label "s3", or else to be the last label.
func findBucket(host, store string) string {
	host = strings.TrimSuffix((&url.URL{Host: host}).Hostname(), ".")
	if _, err := netip.ParseAddr(host); err == nil || host == store {
		return ""
	}
	if bucket, found := strings.CutSuffix(host, "."+store); found {
		return bucket
	}
	labels := strings.Split(host, ".")
	for i, label := range slices.Backward(labels) {
		if label == "s3" {
			return strings.Join(labels[:i], ".")
		}
	}
	return strings.Join(labels[:len(labels)-1], ".")
}

// Parse finds the route. store is the host name of the store, or empty if it is unknown.
func Parse(method, host, store string, target *url.URL, hasCopySource bool) Route {
	r := Route{Bucket: findBucket(host, store), Key: strings.TrimPrefix(target.Path, "/"), Query: target.Query()}
	if r.Bucket == "" {
		r.Bucket, r.Key, _ = strings.Cut(r.Key, "/")
	}
	form := method + " /"
	if r.Key != "" {
		form += "bucket/key"
	} else if r.Bucket != "" {
		form += "bucket"
	}
	if r.Query.Get("versionId") == "null" { // the only version in an unversioned bucket
		r.Query.Del("versionId")
	}
	if selectors := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Query)), isArgument); len(selectors) > 0 {
		form += "?" + strings.Join(selectors, "&")
	}
	if r.Op, r.Known = operations[form]; !r.Known {
		r.Op = form
	} else if hasCopySource {
		r.Op = cmp.Or(copies[r.Op], r.Op)
	}
	return r
}

// String returns the operation with its key or prefix: "PutObject logs/7".
func (r Route) String() string {
	text := strings.TrimSpace(r.Op + " " + r.Bucket)
	if key := cmp.Or(r.Key, r.Query.Get("prefix")); key != "" {
		text += "/" + key
	}
	return text
}
