package s3

// These tests hold the store and its protocol against AWS's documentation. "API" cites an operation or a field in the Amazon S3 API
// Reference, as published in the doc comments of github.com/aws/aws-sdk-go-v2/service/s3 v1.116.1. "Guide" cites a page of
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/.

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	failed    = "412 PreconditionFailed"
	missing   = "404 NoSuchKey"
	conflicts = "409 ConditionalRequestConflict"
	past      = "Wed, 01 Jan 2025 00:00:00 GMT"
)

// API PutObject: success means that the whole object was added, and no partial object ever is.
func TestWritesAreAtomicAndVisibleAtOnce(t *testing.T) {
	r := newRig(t, config{})
	for _, value := range []string{"one", "", "two"} {
		r.put("a", value)
		require.Equal(t, value, r.get("a"))
		require.Equal(t, fmt.Sprint(len(value)), r.expect("200", "GET /bkt?list-type=2", "").find("Size"))
	}
	p := r.write(r.dial(), "PUT /bkt/a HTTP/1.1\r\nHost: s3\r\nContent-Length: 9\r\n\r\npart")
	p.ended = true
	require.True(t, r.write(p, "").closed)
	require.Equal(t, "two", r.get("a"))
	r.expect("204", "DELETE /bkt/a", "")
	r.expect(missing, "GET /bkt/a", "")
}

// API Object.ETag: the MD5 of the data, whatever the metadata. So an ETag recurs with its content.
func TestETagIsTheMD5(t *testing.T) {
	r := newRig(t, config{})
	require.Equal(t, `"900150983cd24fb0d6963f7d28e17f72"`, r.put("a", "abc"))
	r.put("a", "other")
	r.expect("200", "PUT /bkt/a", "abc", "x-amz-meta-color: red")
	r.expect("200", "PUT /bkt/a", "", "If-Match: 900150983cd24fb0d6963f7d28e17f72")
}

// API PutObject.IfNoneMatch and IfMatch. Guide conditional-deletes.html: 404 once the key has been deleted.
func TestConditionalPut(t *testing.T) {
	r := newRig(t, config{})
	etag := r.expect("200", "PUT /bkt/a", "1", "If-None-Match: *").Header.Get("ETag")
	r.expect(failed, "PUT /bkt/a", "1", "If-None-Match: *")
	r.expect("501 NotImplemented", "PUT /bkt/a", "1", "If-None-Match: "+etag)
	r.expect("200", "PUT /bkt/a", "2", "If-Match: "+etag)
	r.expect(failed, "PUT /bkt/a", "3", "If-Match: "+etag)
	require.Equal(t, "2", r.get("a"))
	r.expect("204", "DELETE /bkt/a", "")
	r.expect(missing, "PUT /bkt/a", "3", "If-Match: "+etag)
	r.expect("200", "PUT /bkt/a", "4", "If-None-Match: *")
}

// API DeleteObject.IfMatch, and Guide conditional-deletes.html. The operation has no If-None-Match.
func TestConditionalDelete(t *testing.T) {
	r := newRig(t, config{})
	for _, condition := range []string{r.put("a", "1"), "*"} {
		r.put("a", "1")
		r.expect(failed, "DELETE /bkt/a", "", `If-Match: "other"`)
		r.expect("501 NotImplemented", "DELETE /bkt/a", "", "If-None-Match: *")
		r.expect("204", "DELETE /bkt/a", "", "If-Match: "+condition)
		r.expect(missing, "DELETE /bkt/a", "", "If-Match: "+condition)
		r.expect("204", "DELETE /bkt/a", "")
	}
}

// API PutObject.IfNoneMatch and IfMatch: 409 if a conflicting operation occurs during the upload. Guide conditional-deletes.html:
// 409 for a delete that a put overtakes, and 404 for a write that a delete overtakes.
func TestRacesHaveOneWinner(t *testing.T) {
	r := newRig(t, config{})
	race := func(start func(key string) (a, b *pipe)) []string {
		seen := map[string]bool{}
		for i := range 40 {
			a, b := start(fmt.Sprint("k", i))
			seen[r.receive(a).outcome()+", "+r.receive(b).outcome()] = true
		}
		return slices.Collect(maps.Keys(seen))
	}
	require.ElementsMatch(t, []string{"200, " + failed, "200, " + conflicts, failed + ", 200", conflicts + ", 200"},
		race(func(key string) (a, b *pipe) {
			return r.send("PUT /bkt/"+key, "a", "If-None-Match: *"), r.send("PUT /bkt/"+key, "b", "If-None-Match: *")
		}))
	require.ElementsMatch(t, []string{"200, " + failed, "200, " + conflicts, missing + ", 204"},
		race(func(key string) (a, b *pipe) {
			condition := "If-Match: " + r.put(key, "old")
			return r.send("PUT /bkt/"+key, "new", condition), r.send("DELETE /bkt/"+key, "", condition)
		}))
}

// API GetObject.IfMatch and IfNoneMatch, with their precedence over the dates. Guide conditional-requests.html.
func TestConditionalRead(t *testing.T) {
	r := newRig(t, config{})
	etag := r.put("a", "1")
	modified := r.expect("200", "HEAD /bkt/a", "").Header.Get("Last-Modified")
	r.expect(failed, "GET /bkt/a", "", "If-Match: other")
	r.expect("412", "HEAD /bkt/a", "", "If-Unmodified-Since: "+past)
	r.expect("200", "GET /bkt/a", "", "If-Unmodified-Since: "+modified)
	r.expect("200", "GET /bkt/a", "", "If-Match: "+etag, "If-Unmodified-Since: "+past)
	r.expect("200", "GET /bkt/a", "", "If-None-Match: other")
	r.expect("200", "GET /bkt/a", "", "If-Modified-Since: "+past)
	r.expect("304", "GET /bkt/a", "", "If-Modified-Since: "+modified)
	r.expect("304", "GET /bkt/a", "", "If-None-Match: "+etag, "If-Modified-Since: "+past)
}

// API GetObject.Range: one range of HTTP's. API Error.Code: InvalidRange.
func TestRangedRead(t *testing.T) {
	r := newRig(t, config{})
	r.put("a", "0123456789")
	for ranges, want := range map[string]string{
		"2-4": "234 bytes 2-4/10", "8-": "89 bytes 8-9/10", "-1": "9 bytes 9-9/10", "8-99": "89 bytes 8-9/10", "-99": "0123456789 bytes 0-9/10",
	} {
		got := r.expect("206", "GET /bkt/a", "", "Range: bytes="+ranges)
		require.Equal(t, want, got.body+" "+got.Header.Get("Content-Range"))
	}
	r.expect("416 InvalidRange", "GET /bkt/a", "", "Range: bytes=10-")
	r.expect("200", "GET /bkt/a", "", "Range: bytes=0-1,4-5")
}

// API ListObjectsV2.CommonPrefixes: a group counts as one item. Delimiter: a group not after StartAfter is left out. EncodingType.
func TestListingGroupsKeys(t *testing.T) {
	r := newRig(t, config{})
	for _, key := range []string{"z%01", "n/c", "n/a/2", "n/a/1", "n/b", "m"} {
		r.put(key, "")
	}
	const list = "GET /bkt?list-type=2&prefix=n/&delimiter=/"
	page := r.expect("200", list+"&max-keys=2", "")
	require.Equal(t, []string{"n/ n/a/", "n/b", "2", "true"}, []string{page.find("Prefix"), page.find("Key"), page.find("KeyCount"), page.find("IsTruncated")})
	page = r.expect("200", list+"&max-keys=2&start-after=n/a/1", "")
	require.Equal(t, []string{"n/", "n/b n/c", "false"}, []string{page.find("Prefix"), page.find("Key"), page.find("IsTruncated")})
	require.Equal(t, "z%01", r.expect("200", "GET /bkt?marker=n/c&encoding-type=url", "").find("Key"))
	require.Empty(t, r.expect("200", list+"&max-keys=0", "").find("Key"))
	r.expect("400 InvalidArgument", list+"&max-keys=-1", "")
}

// API ListObjectsV2.MaxKeys: up to 1,000 keys. Each page is a request of its own, and sees the writes before it.
func TestPagesAreNoSnapshot(t *testing.T) {
	r := newRig(t, config{})
	for i := range 1002 {
		r.put(fmt.Sprintf("k%04d", i), "")
	}
	first := r.expect("200", "GET /bkt?list-type=2&max-keys=5000", "")
	require.Equal(t, "1000", first.find("KeyCount"))
	r.put("a", "")
	r.put("z", "")
	r.expect("204", "DELETE /bkt/k1000", "")
	require.Equal(t, "k1001 z", r.expect("200", "GET /bkt?list-type=2&continuation-token="+first.find("NextContinuationToken"), "").find("Key"))
}

// API CopyObject.MetadataDirective, CopySourceIfMatch, CopySourceIfNoneMatch and IfMatch.
func TestCopy(t *testing.T) {
	r := newRig(t, config{})
	const source = "x-amz-copy-source: /bkt/a%20b"
	r.expect(missing, "PUT /bkt/c", "", source)
	etag := r.expect("200", "PUT /bkt/a%20b", "1", "x-amz-meta-color: red").Header.Get("ETag")
	for directive, color := range map[string]string{"COPY": "red", "REPLACE": "blue"} {
		r.expect("200", "PUT /bkt/c", "", source, "x-amz-meta-color: blue", "x-amz-metadata-directive: "+directive)
		got := r.expect("200", "GET /bkt/c", "")
		require.Equal(t, "1"+color, got.body+got.Header.Get("x-amz-meta-color"))
	}
	for _, condition := range []string{"x-amz-copy-source-if-match: x", "x-amz-copy-source-if-none-match: " + etag, "If-Match: x", "If-None-Match: *"} {
		r.expect(failed, "PUT /bkt/c", "", source, condition)
	}
}

// API DeleteObjects: up to 1,000 keys, a missing key counts as deleted, quiet mode. Guide conditional-deletes.html: ETags.
func TestBatchDelete(t *testing.T) {
	r := newRig(t, config{})
	r.put("a", "")
	r.put("b", "")
	const objects = "<Object><Key>a</Key></Object><Object><Key>b</Key><ETag>x</ETag></Object><Object><Key>c</Key></Object>"
	require.Equal(t, "a c", r.expect("200 PreconditionFailed", "POST /bkt?delete", "<Delete>"+objects+"</Delete>").find("Deleted><Key"))
	require.Equal(t, "b", r.expect("200 PreconditionFailed", "POST /bkt?delete", "<Delete><Quiet>true</Quiet>"+objects+"</Delete>").find("Key"))
	require.Equal(t, "b", r.expect("200", "GET /bkt", "").find("Key"))
	r.expect("400 MalformedXML", "POST /bkt?delete", "<Delete>"+strings.Repeat(objects, 334)+"</Delete>")
}

// upload returns the path of a new upload to the key a, and the XML of each part.
func (r *rig) upload(bodies []string, headers ...string) (path string, parts []string) {
	path = "/bkt/a?uploadId=" + r.expect("200", "POST /bkt/a?uploads", "", headers...).find("UploadId")
	for i, body := range bodies {
		h := r.expect("200", fmt.Sprintf("PUT %s&partNumber=%d", path, i+1), body).Header
		sum := optionalText("ChecksumCRC32", h.Get("x-amz-checksum-crc32"))
		parts = append(parts, fmt.Sprintf("<Part><PartNumber>%d</PartNumber><ETag>%s</ETag>%s</Part>", i+1, h.Get("ETag"), sum))
	}
	return path, parts
}

func completion(parts ...string) string {
	return "<CompleteMultipartUpload>" + strings.Join(parts, "") + "</CompleteMultipartUpload>"
}

// API CompleteMultipartUpload, with its special errors; UploadPart.PartNumber; GetObject.PartNumber.
func TestMultipartUpload(t *testing.T) {
	r := newRig(t, config{})
	large := strings.Repeat("x", 5<<20)
	path, parts := r.upload([]string{large, large[1:], "end"})
	r.expect(missing, "GET /bkt/a", "")
	r.expect("400 InvalidArgument", "PUT "+path+"&partNumber=10001", "")
	r.expect("400 EntityTooSmall", "POST "+path, completion(parts...))
	r.expect("400 InvalidPartOrder", "POST "+path, completion(parts[2], parts[0]))
	r.expect("400 InvalidPart", "POST "+path, completion(strings.Replace(parts[0], ">1<", ">2<", 1)))
	require.Regexp(t, `^"\w{32}-2"$`, r.expect("200", "POST "+path, completion(parts[0], parts[2])).find("ETag"))
	require.Equal(t, "xend", r.expect("206", "GET /bkt/a", "", "Range: bytes=-4").body)
	require.Equal(t, "end", r.expect("206", "GET /bkt/a?partNumber=2", "").body)
}

// API CompleteMultipartUpload.IfMatch: 412, or 409 after a conflicting operation, which calls for a new upload.
func TestConditionalCompletion(t *testing.T) {
	r := newRig(t, config{})
	path, parts := r.upload([]string{"new"})
	etag := r.put("a", "old")
	r.expect(failed, "POST "+path, completion(parts...), "If-None-Match: *")
	r.expect(conflicts, "POST "+path, completion(parts...), "If-Match: "+etag)
	path, parts = r.upload([]string{"new"})
	r.expect("200", "POST "+path, completion(parts...), "If-Match: "+etag)
}

// API UploadPartCopy.CopySourceRange, ListParts, ListMultipartUploads and AbortMultipartUpload.
func TestUploadsInProgress(t *testing.T) {
	r := newRig(t, config{PageSize: 1})
	r.put("source", "0123456789")
	first, _ := r.upload([]string{"x"})
	second, _ := r.upload(nil)
	r.expect("200", "PUT "+first+"&partNumber=2", "", "x-amz-copy-source: bkt/source", "x-amz-copy-source-range: bytes=2-4")
	r.expect("400 InvalidArgument", "PUT "+first+"&partNumber=2", "", "x-amz-copy-source: bkt/source", "x-amz-copy-source-range: bytes=2-")
	marker := r.expect("200", "GET "+first, "").find("NextPartNumberMarker")
	require.Equal(t, "3", r.expect("200", "GET "+first+"&part-number-marker="+marker, "").find("Size"))
	marker = r.expect("200", "GET /bkt?uploads", "").find("NextUploadIdMarker")
	require.Equal(t, second, "/bkt/a?uploadId="+r.expect("200", "GET /bkt?uploads&key-marker=a&upload-id-marker="+marker, "").find("UploadId"))
	r.expect("204", "DELETE "+first, "")
	r.expect("404 NoSuchUpload", "GET "+first, "")
}

// API PutObject.ContentMD5 and ChecksumAlgorithm. The values are each algorithm's check value, that of "123456789".
func TestChecksums(t *testing.T) {
	r := newRig(t, config{MinPartBytes: 1})
	for algorithm, value := range map[string]string{
		"crc32": "y/Q5Jg==", "crc32c": "4waSgw==", "crc64nvme": "rosUhgp5mIg=", "sha1": "98O8HYCOBHMq32eZZczDTKeuNEE=",
	} {
		header := "x-amz-checksum-" + algorithm
		r.expect("200", "PUT /bkt/a", "123456789", header+": "+value)
		r.expect("400 BadDigest", "PUT /bkt/a", "12345678", header+": "+value)
		require.Equal(t, value, r.expect("200", "GET /bkt/a", "", "x-amz-checksum-mode: ENABLED").Header.Get(header))
	}
	r.expect("400 BadDigest", "PUT /bkt/a", "x", "Content-MD5: 1B2M2Y8AsgTpgAmY7PhCfg==")
	r.expect("400 XAmzContentSHA256Mismatch", "PUT /bkt/a", "x", "x-amz-content-sha256: "+strings.Repeat("0", 64))
	for kind, value := range map[string]string{"FULL_OBJECT": "y/Q5Jg==", "COMPOSITE": "rBMwBw==-2"} {
		path, parts := r.upload([]string{"1234", "56789"}, "x-amz-checksum-algorithm: CRC32", "x-amz-checksum-type: "+kind)
		r.expect("400 BadDigest", "POST "+path, completion(parts...), "x-amz-checksum-crc32: AAAAAA==")
		require.Equal(t, value, r.expect("200", "POST "+path, completion(parts...)).find("ChecksumCRC32"))
	}
}

// API Error.Code: NoSuchBucket, BucketAlreadyOwnedByYou (200 in us-east-1), BucketNotEmpty, InvalidBucketName, KeyTooLongError.
func TestBuckets(t *testing.T) {
	r := newRig(t, config{})
	r.expect("404 NoSuchBucket", "PUT /new/a", "")
	r.expect("400 InvalidBucketName", "PUT /New", "")
	r.expect("200", "PUT /new", "")
	r.expect("200", "PUT /new/a", "")
	r.expect("200", "PUT /new", "")
	r.expect("400 KeyTooLongError", "PUT /new/"+strings.Repeat("k", 1025), "")
	require.Equal(t, "bkt new", r.expect("200", "GET /", "").find("Name"))
	r.expect("409 BucketNotEmpty", "DELETE /new", "")
	r.expect("204", "DELETE /bkt", "")
	r.expect("404", "HEAD /bkt", "")
}

// API Error.Code: NotImplemented and EntityTooLarge.
func TestRefusalsAreNamed(t *testing.T) {
	r := newRig(t, config{MaxObjectBytes: 4, MinPartBytes: 1})
	r.put("a", "1234")
	r.expect("501 NotImplemented", "DELETE /bkt/a", "", "If-None-Match: *") // refused by the store, not the decoder
	r.expect("501 NotImplemented", "PUT /bkt/a?acl", "")
	r.expect("501 NotImplemented", "PUT /bkt/a", "", "x-amz-write-offset-bytes: 4")
	require.Contains(t, r.expect("400 EntityTooLarge", "PUT /bkt/a", "12345").find("Message"), "limit is 4")
	require.Equal(t, []string{
		"If-None-Match on a delete", "PUT /bucket/key?acl", "PutObject with x-amz-write-offset-bytes",
		"an object beyond max_object_bytes (4)",
	}, r.unsupported)
	r.expect("400 EntityTooLarge", "PUT /bkt/a", strings.Repeat("x", 3<<20))
	r.expect("400 EntityTooLarge", "PUT /bkt/a", strings.Repeat("x", 3<<20), "Expect: 100-continue")
	path, parts := r.upload([]string{"123", "45"})
	r.expect("400 EntityTooLarge", "POST "+path, completion(parts...))
	require.Equal(t, "1234", r.get("a"))
}
