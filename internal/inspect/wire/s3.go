package wire

import (
	"bufio"
	"bytes"
	"net/http"

	"github.com/seedbed-sim/seedbed/internal/contract/s3route"
)

// nameS3Request returns a label such as "PutObject logs/7 If-None-Match" for the head of a request, or "" if it is not one of S3's.
func nameS3Request(head []byte) string {
	if !bytes.Contains(head, []byte("/s3/aws4_request")) && !bytes.Contains(head, []byte("%2Fs3%2Faws4_request")) {
		return ""
	}
	r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(head)))
	if err != nil {
		return ""
	}
	route := s3route.Parse(r.Method, r.Host, "", r.URL, r.Header.Get("X-Amz-Copy-Source") != "")
	if !route.Known {
		return ""
	}
	label := route.String()
	for _, condition := range []string{"If-Match", "If-None-Match"} {
		if r.Header.Get(condition) != "" {
			label += " " + condition
		}
	}
	return label
}
