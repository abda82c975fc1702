package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestS3RequestsAreNamed(t *testing.T) {
	const signed = "\r\nAuthorization: AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/s3/aws4_request"
	for head, want := range map[string]string{
		"PUT /a/7?x-id=PutObject HTTP/1.1\r\nHost: logs.s3:9000\r\nIf-None-Match: *" + signed: "PutObject logs/a/7 If-None-Match",
		"GET /logs?list-type=2&prefix=a%2F HTTP/1.1\r\nHost: 10.0.0.3" + signed:               "ListObjectsV2 logs/a/",
		"GET /logs?acl HTTP/1.1\r\nHost: s3" + signed:                                         "",
		"PUT /keys/a HTTP/1.1\r\nHost: n1":                                                    "",
	} {
		require.Equal(t, want, nameS3Request([]byte(head+"\r\n\r\n")))
	}
}
