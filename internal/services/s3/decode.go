package s3

//seedbed:ok-file environment net/http only parses and formats bytes here

import (
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/objectstore"
)

const checksumPrefix = "X-Amz-Checksum-"

var (
	// aliases are the operations that differ from one of the store's only in their encoding.
	aliases = map[string]objectstore.Op{
		"ListObjectsV2": objectstore.ListObjects, "GetBucketLocation": objectstore.HeadBucket, "GetBucketVersioning": objectstore.HeadBucket,
		"ListObjectVersions": objectstore.ListObjects, "GetObjectAttributes": objectstore.HeadObject, "GetObjectTagging": objectstore.HeadObject,
	}
	storedHeaders = strings.Fields("Cache-Control Content-Disposition Content-Encoding Content-Language Content-Type Expires")
	// unsupportedHeaders are the prefixes of headers that would change the meaning of a request, so they cannot be ignored.
	unsupportedHeaders = strings.Fields(`X-Amz-Write-Offset X-Amz-If-Match- X-Amz-Object-Lock- X-Amz-Server-Side-Encryption-Customer-`)
)

func fail(status int, code, format string, args ...any) *objectstore.Response {
	return &objectstore.Response{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

func notImplemented(feature string) *objectstore.Response {
	r := fail(501, "NotImplemented", "%s is not implemented.", feature)
	r.Unsupported = feature
	return r
}

// decodeRequest translates a complete request. With a failure, the request is good only for display.
func (x *exchange) decodeRequest(maxSize int) (r *objectstore.Request, failure *objectstore.Response) {
	r = &objectstore.Request{
		Op: cmp.Or(aliases[x.Op], objectstore.Op(x.Op)), Bucket: x.Bucket, Key: x.Key,
		Conditions: x.decodeConditions(""), Range: x.Header.Get("Range"),
	}
	switch {
	case !x.Known:
		return r, notImplemented(x.Op)
	case x.body.size > x.body.limit:
		return r, fail(400, "EntityTooLarge", "The body has %d bytes; the simulated store's limit is %d.", x.body.size, maxSize)
	}
	payload, failure := x.decodePayload()
	if failure = cmp.Or(x.checkExpiry(), failure, x.decodeHeaders(r), x.decodeAttributes(r), x.decodeQuery(r)); failure != nil {
		return r, failure
	}
	switch r.Op {
	case objectstore.PutObject, objectstore.UploadPart:
		r.Body = string(payload)
	case objectstore.CopyObject, objectstore.UploadPartCopy:
		failure = x.decodeSource(r)
	case objectstore.DeleteObjects, objectstore.CompleteMultipartUpload, objectstore.PutObjectTagging:
		failure = x.decodeDocument(r, payload)
	}
	return r, failure
}

// decodePayload removes the aws-chunked encoding, and verifies the digests that cover the message rather than the object.
func (x *exchange) decodePayload() (payload []byte, failure *objectstore.Response) {
	payload = x.body.data
	switch digest := x.Header.Get("X-Amz-Content-Sha256"); {
	case strings.HasPrefix(digest, "STREAMING-"):
		inner := bodyReader{chunked: true, limit: x.body.limit, trailers: x.Header}
		_, err := inner.feed(payload)
		length := x.Header.Get("X-Amz-Decoded-Content-Length")
		if payload = inner.data; err != nil || !inner.lastChunk || length != "" && length != strconv.Itoa(len(payload)) {
			return nil, fail(400, "IncompleteBody", "The chunks do not add up to the declared length.")
		}
	case len(digest) == hex.EncodedLen(sha256.Size):
		if sum := sha256.Sum256(payload); !strings.EqualFold(digest, hex.EncodeToString(sum[:])) {
			return nil, fail(400, "XAmzContentSHA256Mismatch", "x-amz-content-sha256 does not match the body.")
		}
	}
	if digest := x.Header.Get("Content-Md5"); digest != "" {
		if sum := md5.Sum(payload); digest != base64.StdEncoding.EncodeToString(sum[:]) {
			return nil, fail(400, "BadDigest", "Content-MD5 does not match the body.")
		}
	}
	return payload, nil
}

func (x *exchange) decodeHeaders(r *objectstore.Request) *objectstore.Response {
	for _, name := range slices.Sorted(maps.Keys(x.Header)) {
		value := strings.Join(x.Header[name], ",")
		if name == "Content-Encoding" {
			value = strings.Trim(strings.Replace(value, "aws-chunked", "", 1), ", ")
		}
		switch suffix, isChecksum := strings.CutPrefix(name, checksumPrefix); {
		case slices.ContainsFunc(unsupportedHeaders, func(prefix string) bool { return strings.HasPrefix(name, prefix) }):
			return notImplemented(x.Op + " with " + strings.ToLower(name))
		case strings.HasPrefix(name, metadataPrefix), value != "" && slices.Contains(storedHeaders, name):
			r.Metadata = append(r.Metadata, objectstore.Header{Name: name, Value: value})
		case !isChecksum, suffix == "Mode", suffix == "Type":
		case suffix == "Algorithm":
			r.Checksum.Algorithm = strings.ToUpper(value)
		default:
			r.Checksum = objectstore.Checksum{Algorithm: strings.ToUpper(suffix), Value: value}
		}
	}
	if r.Op == objectstore.CreateMultipartUpload {
		r.Checksum.Composite = x.Header.Get(checksumPrefix+"Type") != "FULL_OBJECT" && r.Checksum.Algorithm != "CRC64NVME"
	}
	return nil
}

func (x *exchange) decodeQuery(r *objectstore.Request) (failure *objectstore.Response) {
	q := x.Query
	number := func(name string) int {
		n, err := strconv.ParseUint(cmp.Or(q.Get(name), "0"), 10, 31)
		if err != nil {
			failure = fail(400, "InvalidArgument", "%s must be a number from 0 to 2147483647.", name)
		}
		return int(n)
	}
	token, err := base64.URLEncoding.DecodeString(q.Get("continuation-token"))
	if err != nil {
		return fail(400, "InvalidArgument", "The continuation token is incorrect.")
	}
	r.Key, r.Delimiter = cmp.Or(r.Key, q.Get("prefix")), q.Get("delimiter")
	r.After = cmp.Or(string(token), q.Get("start-after"), q.Get("marker"), q.Get("key-marker"))
	r.Limit = cmp.Or(number("max-keys"), number("max-parts"), number("max-uploads"))
	r.UploadID = cmp.Or(q.Get("uploadId"), q.Get("upload-id-marker"))
	r.PartNumber = cmp.Or(number("partNumber"), number("part-number-marker"))
	return failure
}

func (x *exchange) decodeConditions(prefix string) objectstore.Conditions {
	parseTime := func(name string) *clock.Time {
		t, err := time.Parse(http.TimeFormat, x.Header.Get(prefix+name))
		if err != nil { // HTTP ignores an invalid date
			return nil
		}
		return new(clock.Time(t.Sub(x.epoch)))
	}
	return objectstore.Conditions{
		IfMatch: x.Header.Get(prefix + "If-Match"), IfNoneMatch: x.Header.Get(prefix + "If-None-Match"),
		IfModifiedSince: parseTime("If-Modified-Since"), IfUnmodifiedSince: parseTime("If-Unmodified-Since"),
	}
}

func (x *exchange) decodeSource(r *objectstore.Request) *objectstore.Response {
	escaped, version, _ := strings.Cut(x.Header.Get("X-Amz-Copy-Source"), "?versionId=")
	path, err := url.QueryUnescape(escaped)
	bucket, key, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	switch {
	case version != "" && version != "null":
		return notImplemented(x.Op + " of a version")
	case err != nil || key == "":
		return fail(400, "InvalidArgument", "The copy source must be bucket/key, URL-encoded.")
	}
	r.Range = x.Header.Get("X-Amz-Copy-Source-Range")
	r.Source = &objectstore.Source{
		Bucket: bucket, Key: key, Conditions: x.decodeConditions("X-Amz-Copy-Source-"),
		ReplaceMetadata: x.Header.Get("X-Amz-Metadata-Directive") == "REPLACE",
		ReplaceTags:     x.Header.Get("X-Amz-Tagging-Directive") == "REPLACE",
	}
	return nil
}

// decodeDocument reads the keys of DeleteObjects, the parts of CompleteMultipartUpload, or the tags of PutObjectTagging.
func (x *exchange) decodeDocument(r *objectstore.Request, payload []byte) *objectstore.Response {
	var document struct {
		Quiet  bool
		Object []struct {
			Key, ETag string
			Version   string `xml:"VersionId"`
		}
		Part []listedPart
		Tags []struct{ Key, Value string } `xml:"TagSet>Tag"`
	}
	if err := xml.Unmarshal(payload, &document); err != nil {
		return fail(400, "MalformedXML", "The body is not valid XML.")
	}
	x.quiet = document.Quiet
	for _, o := range document.Object {
		if o.Version != "" && o.Version != "null" {
			return notImplemented(x.Op + " of a version")
		}
		r.Objects = append(r.Objects, objectstore.Object{Key: o.Key, ETag: o.ETag})
	}
	for _, p := range document.Part {
		r.Parts = append(r.Parts, objectstore.Part{Number: p.PartNumber, ETag: p.ETag, Checksum: p.findChecksum()})
	}
	for _, tag := range document.Tags {
		r.Tags = append(r.Tags, objectstore.Header{Name: tag.Key, Value: tag.Value})
	}
	return nil
}

type listedPart struct {
	PartNumber int
	ETag       string
	Others     []struct { // the element of a checksum is named after its algorithm
		XMLName xml.Name
		Value   string `xml:",chardata"`
	} `xml:",any"`
}

func (p listedPart) findChecksum() objectstore.Checksum {
	for _, e := range p.Others {
		if algorithm, found := strings.CutPrefix(e.XMLName.Local, "Checksum"); found && e.Value != "" {
			return objectstore.Checksum{Algorithm: algorithm, Value: e.Value}
		}
	}
	return objectstore.Checksum{}
}
