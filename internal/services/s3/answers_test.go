package s3

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/models/objectstore"
)

const noUpload = "404 NoSuchUpload"

// AWS's text allows 404, but S3 answers 200 (minio/minio#13318), even with a condition (getmoto/moto#9209).
func TestFinishingAnUploadIsIdempotent(t *testing.T) {
	r := newRig(t, config{MinPartBytes: 1})
	path, parts := r.upload([]string{"1", "2"})
	first := r.expect("200", "POST "+path, completion(parts...), "If-None-Match: *")
	r.put("a", "newer")
	require.Equal(t, first.body, r.expect("200", "POST "+path, completion(parts...), "If-None-Match: *").body)
	require.Equal(t, "newer", r.get("a"))
	r.expect(noUpload, "POST "+path, completion(parts[0]))
	r.expect(noUpload, "PUT "+path+"&partNumber=1", "")

	aborted, _ := r.upload([]string{"1", "2"})
	r.expect("204", "DELETE "+aborted, "")
	r.expect("204", "DELETE "+aborted, "")
	r.expect(noUpload, "POST "+aborted, completion(parts...))
	r.expect(noUpload, "DELETE /bkt/a?uploadId=other", "")

	r.inject(objectstore.Fault{Effect: objectstore.ForgottenUpload})
	r.expect(noUpload, "DELETE "+aborted, "")
	path, parts = r.upload([]string{"3"})
	r.expect("200", "POST "+path, completion(parts...))
	r.expect(noUpload, "POST "+path, completion(parts...))
}

func TestAMultipartObjectDatesFromItsInitiation(t *testing.T) {
	r := newRig(t, config{})
	r.wait(3 * time.Second)
	path, parts := r.upload([]string{"1"})
	r.wait(time.Minute)
	r.expect("200", "POST "+path, completion(parts...))
	require.Contains(t, r.expect("200", "GET /bkt/a", "").Header.Get("Last-Modified"), "00:00:03")
}

func TestErrorsInsideA200(t *testing.T) {
	const embedded, source = "200 InternalError", "x-amz-copy-source: bkt/k0"
	r := newRig(t, config{})
	heal := r.inject(objectstore.Fault{Effect: objectstore.EmbeddedError})
	batch := ""
	for i := range 10 {
		r.put(fmt.Sprint("k", i), "x")
		batch += fmt.Sprintf("<Object><Key>k%d</Key></Object>", i)
	}
	path, parts := r.upload([]string{"1"})
	r.expect(embedded, "PUT /bkt/a", "", source)
	r.expect(embedded, "PUT "+path+"&partNumber=1", "", source)
	r.expect(embedded, "POST "+path, completion(parts...))
	r.expect(missing, "GET /bkt/a", "")

	deletion := r.receive(r.send("POST /bkt?delete", "<Delete><Quiet>true</Quiet>"+batch+"</Delete>"))
	require.Regexp(t, "^200( InternalError){1,9}$", deletion.outcome())
	require.Equal(t, deletion.find("Key"), r.expect("200", "GET /bkt", "").find("Key"), "exactly the reported keys remain")
	heal()
	r.expect("200", "POST "+path, completion(parts...))
}

func TestACompositeChecksumNeedsThoseOfItsParts(t *testing.T) {
	r := newRig(t, config{})
	sum := regexp.MustCompile("<ChecksumCRC32>.*</ChecksumCRC32>")
	for kind, outcome := range map[string]string{"COMPOSITE": "400 InvalidRequest", "FULL_OBJECT": "200"} {
		path, parts := r.upload([]string{"1"}, "x-amz-checksum-algorithm: CRC32", "x-amz-checksum-type: "+kind)
		r.expect("400 InvalidPart", "POST "+path, sum.ReplaceAllString(completion(parts...), "<ChecksumCRC32>AAAAAA==</ChecksumCRC32>"))
		r.expect(outcome, "POST "+path, sum.ReplaceAllString(completion(parts...), ""))
	}
}

func TestUserMetadataIsLimited(t *testing.T) {
	r := newRig(t, config{})
	half := strings.Repeat("x", 1023)
	for _, line := range []string{"PUT /bkt/a", "POST /bkt/a?uploads"} {
		r.expect("200", line, "", "x-amz-meta-a: "+half, "x-amz-meta-b: "+half, "Content-Type: text/plain")
		r.expect("400 MetadataTooLarge", line, "", "x-amz-meta-a: "+half, "x-amz-meta-bc: "+half)
	}
}

func TestPresignedURLsExpire(t *testing.T) {
	const signed = "PUT /bkt/a?X-Amz-Date=20260101T000000Z&X-Amz-Expires="
	for _, line := range []string{signed + "60", "PUT /bkt/a?Signature=x&Expires=1767225660"} {
		r := newRig(t, config{})
		r.wait(59 * time.Second)
		slow := r.write(r.dial(), line+" HTTP/1.1\r\nHost: s3\r\nContent-Length: 1\r\n\r\n")
		r.wait(2 * time.Second)
		r.expect("403 AccessDenied", line, "")
		require.Equal(t, "200", r.receive(r.write(slow, "x")).outcome())
		r.expect("400 AuthorizationQueryParametersError", signed+"604801", "")
	}
}

func TestACopyOntoItselfMustChangeSomething(t *testing.T) {
	const source = "x-amz-copy-source: bkt/a"
	r := newRig(t, config{})
	r.put("a", "1")
	r.expect("400 InvalidRequest", "PUT /bkt/a", "", source)
	r.expect("200", "PUT /bkt/a", "", source, "x-amz-server-side-encryption: AES256")
	r.expect("200", "PUT /bkt/a", "", source, "x-amz-storage-class: STANDARD_IA")
	require.Equal(t, "STANDARD_IA", r.expect("200", "GET /bkt/a", "").Header.Get("x-amz-storage-class"))
	r.expect("200", "PUT /bkt/b", "", source)
	require.Equal(t, "STANDARD_IA STANDARD", r.expect("200", "GET /bkt", "").find("StorageClass"))
}

func TestTags(t *testing.T) {
	const source, tag = "x-amz-copy-source: bkt/a", "<Tag><Key>k</Key><Value>new</Value></Tag>"
	r := newRig(t, config{})
	readValues := func(key string) string { return r.expect("200", "GET /bkt/"+key+"?tagging", "").find("Value") }
	r.expect(missing, "DELETE /bkt/a?tagging", "")
	path, parts := r.upload([]string{"data"}, "x-amz-tagging: x=1&y=2")
	r.expect("200", "POST "+path, completion(parts...))
	r.expect("200", "PUT /bkt/b", "", source)
	r.expect("200", "PUT /bkt/c", "", source, "x-amz-tagging-directive: REPLACE", "x-amz-tagging: z=3")
	r.expect("400 InvalidTag", "PUT /bkt/a?tagging", "<Tagging><TagSet>"+tag+tag+"</TagSet></Tagging>")
	r.expect("200", "PUT /bkt/a?tagging", "<Tagging><TagSet>"+tag+"</TagSet></Tagging>")
	require.Equal(t, []string{"new", "1 2", "3"}, []string{readValues("a"), readValues("b"), readValues("c")})
	r.expect("204", "DELETE /bkt/a?tagging", "")
	require.Empty(t, readValues("a"))
	require.Equal(t, "data", r.get("a"))
}

func TestAttributesOwnersAndVersions(t *testing.T) {
	r := newRig(t, config{MinPartBytes: 1, PageSize: 1})
	path, parts := r.upload([]string{"1", "22", "333"}, "x-amz-checksum-algorithm: CRC32")
	r.expect("200", "POST "+path, completion(parts...))
	got := r.expect("200", "GET /bkt/a?attributes", "",
		"x-amz-object-attributes: ObjectSize, ObjectParts", "x-amz-part-number-marker: 1", "x-amz-max-parts: 1")
	for name, want := range map[string]string{"ObjectSize": "6", "PartsCount": "3", "Size": "2", "IsTruncated": "true", "ETag": ""} {
		require.Equal(t, want, got.find(name), name)
	}
	require.Empty(t, r.expect("200", "GET /bkt?list-type=2", "").find("Owner><ID"))
	require.NotEmpty(t, r.expect("200", "GET /bkt?list-type=2&fetch-owner=true", "").find("Owner><ID"))

	r.put("b", "")
	marker := r.expect("200", "GET /bkt?versions", "").find("NextKeyMarker")
	got = r.expect("200", "GET /bkt?versions&version-id-marker=null&key-marker="+marker, "")
	require.Equal(t, "b null", got.find("Version><Key")+" "+got.find("VersionId"))
}

func TestAStoreMayHaveDotsInItsName(t *testing.T) {
	r := newRig(t, config{name: "minio.internal"})
	r.put("a", "1")
	for host, path := range map[string]string{"minio.internal": "/bkt/a", "bkt.minio.internal:9000": "/a"} {
		require.Equal(t, "1", r.receive(r.write(r.dial(), "GET "+path+" HTTP/1.1\r\nHost: "+host+"\r\n\r\n")).body)
	}
}

func TestTheNeedForTLSNamesTheSetting(t *testing.T) {
	r := newRig(t, config{name: "store"})
	watch := r.node.config.watchUnseekableBodies(r.node.unsupported)
	watch(nil, "failed to rewind transport stream for retry, request stream is not seekable") // which TLS does not cure
	watch(nil, "put: unseekable stream is not supported without TLS and trailing checksum")
	r.write(r.dial(), "\x16\x03\x01")
	require.Len(t, r.unsupported, 2)
	for _, hint := range r.unsupported {
		require.Contains(t, hint, "services.store.tls: true")
	}
}
