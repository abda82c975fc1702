// Package objectstore models an object store with the documented semantics of Amazon S3's general purpose buckets, and its
// failures. It has no versioning, access control or lifecycle rules, and knows nothing of HTTP beyond status codes.
//
// A [Server] is a node that answers each *[Request] with a *[Response]. It stands for a service that never loses data, so add it
// where no crash strikes, with harness.Run.AddBystander. Package nemesis/objectfaults puts its faults into plans. A [Store] is the
// same state without latency or faults.
package objectstore

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
)

// Op is the name of an operation in S3's API.
type Op string

// The supported operations. Any other fails with NotImplemented.
const (
	GetObject               Op = "GetObject"
	HeadObject              Op = "HeadObject"
	PutObject               Op = "PutObject"
	CopyObject              Op = "CopyObject"
	DeleteObject            Op = "DeleteObject"
	DeleteObjects           Op = "DeleteObjects"
	PutObjectTagging        Op = "PutObjectTagging"
	DeleteObjectTagging     Op = "DeleteObjectTagging"
	ListObjects             Op = "ListObjects"
	CreateMultipartUpload   Op = "CreateMultipartUpload"
	UploadPart              Op = "UploadPart"
	UploadPartCopy          Op = "UploadPartCopy"
	CompleteMultipartUpload Op = "CompleteMultipartUpload"
	AbortMultipartUpload    Op = "AbortMultipartUpload"
	ListParts               Op = "ListParts"
	ListMultipartUploads    Op = "ListMultipartUploads"
	CreateBucket            Op = "CreateBucket"
	HeadBucket              Op = "HeadBucket"
	DeleteBucket            Op = "DeleteBucket"
	ListBuckets             Op = "ListBuckets"
)

func (op Op) isListing() bool { return strings.HasPrefix(string(op), "List") }

func (op Op) isWrite() bool {
	return !op.isListing() && op != GetObject && op != HeadObject && op != HeadBucket
}

// Request is one attempt at an operation. Fields that the operation does not use are ignored.
type Request struct {
	ID          uint64 // repeated in the response
	Op          Op
	Bucket, Key string // for a listing, Key is the prefix
	Conditions

	Body     string
	Metadata []Header
	Checksum Checksum // without a Value, it only chooses the algorithm
	Range    string   // of a read or of UploadPartCopy's source, such as "bytes=0-9"
	Source   *Source  // of a copy
	Objects  []Object // that DeleteObjects removes: each has a Key, and may have an ETag as its condition

	StorageClass string   `sim:"aside"` // as in Object
	Tags         []Header `sim:"aside"`

	Delimiter string
	After     string // a listing starts after this key; pass Response.Next for the next page
	Limit     int    // of a page; 0 means Config.PageSize

	UploadID   string // for ListMultipartUploads, the last upload of the previous page
	PartNumber int    // for ListParts, the last part of the previous page
	Parts      []Part // that CompleteMultipartUpload assembles
}

// Conditions are HTTP's preconditions. Writes ignore the times.
type Conditions struct {
	IfMatch, IfNoneMatch               string // an ETag, or "*" for any object
	IfModifiedSince, IfUnmodifiedSince *clock.Time
}

// Source is the object that a copy reads.
type Source struct {
	Bucket, Key string
	Conditions
	ReplaceMetadata bool // with the request's
	ReplaceTags     bool `sim:"aside"`
}

// Header is an item of an object's metadata, or a tag.
type Header struct{ Name, Value string }

// Object is a stored object.
type Object struct {
	Key      string
	ETag     string // in quotes
	Size     int
	Modified clock.Time // in whole seconds; for a multipart upload, when it was created
	Metadata []Header
	Checksum Checksum
	Parts    []Part // of a multipart upload

	// Hashes leave these out, so that the saved runs of clients without them stay valid.
	StorageClass string   `sim:"aside"` // empty means STANDARD
	Tags         []Header `sim:"aside"`
}

// Part is a part of a multipart upload.
type Part struct {
	Number   int
	ETag     string
	Size     int
	Checksum Checksum
}

// Upload is a multipart upload in progress.
type Upload struct {
	Key, ID   string
	Initiated clock.Time
}

// Response is the result of a request.
type Response struct {
	ID      uint64
	Status  int    // HTTP's; 0 if the connection broke
	Code    string // S3's error code, such as "PreconditionFailed"; empty on success
	Message string
	// Unsupported names the missing feature if Code is "NotImplemented". Message repeats it, so hashes leave it out.
	Unsupported string `sim:"aside"`

	Object        // that was read or written; ListParts sets only its Parts
	Body   string // of GetObject
	// Offset and Length locate the selected range in the object.
	Offset, Length int

	Objects  []Object // a page of a listing; ListBuckets sets only their Key
	Prefixes []string // the common prefixes on that page
	Uploads  []Upload
	Next     string // empty on the last page

	UploadID string
	Results  []Response // of DeleteObjects, for each object
}

// OK reports success. A write that fails with a status of 0 or 500 may have been applied, or may be applied later.
func (r *Response) OK() bool { return r.Status/100 == 2 }

func (r *Request) String() string {
	text := strings.TrimSpace(string(r.Op) + " " + r.Bucket)
	if r.Key != "" {
		text += "/" + r.Key
	}
	if r.PartNumber > 0 {
		text += " part " + strconv.Itoa(r.PartNumber)
	}
	if r.Source != nil {
		text += " of " + r.Source.Bucket + "/" + r.Source.Key
	}
	if r.IfMatch != "" {
		text += " If-Match:" + shortenETag(r.IfMatch)
	}
	if r.IfNoneMatch != "" {
		text += " If-None-Match:" + shortenETag(r.IfNoneMatch)
	}
	return text
}

func (r *Response) String() string {
	switch {
	case r.Status == 0:
		return r.Code
	case r.Code != "":
		return fmt.Sprintf("%d %s", r.Status, r.Code)
	case r.ETag != "":
		return fmt.Sprintf("%d ETag:%s", r.Status, shortenETag(r.ETag))
	}
	return strconv.Itoa(r.Status)
}

func shortenETag(etag string) string { return fmt.Sprintf("%.6s", strings.Trim(etag, `"`)) }

func fail(status int, code, format string, args ...any) *Response {
	return &Response{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

func noSuchKey() *Response { return fail(404, "NoSuchKey", "The key does not exist.") }

func preconditionFailed() *Response {
	return fail(412, "PreconditionFailed", "A condition of the request does not hold.")
}

func conflict() *Response {
	return fail(409, "ConditionalRequestConflict", "Another request changed the key while this one was in progress.")
}
