package s3

//seedbed:ok-file environment net/http only parses and formats bytes here, and writes headers in sorted order

import (
	"bytes"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/objectstore"
)

func (x *exchange) formatTime(t clock.Time, layout string) string {
	return x.epoch.Add(time.Duration(t)).Format(layout)
}

func (x *exchange) encodeResponse(now clock.Time, r *objectstore.Response, d objectstore.Delivery) (head []byte, body string) {
	h := http.Header{"Date": {x.formatTime(now, http.TimeFormat)}, "X-Amz-Request-Id": {fmt.Sprintf("%016X", int64(now))}}
	length := 0
	switch {
	case r.Status == http.StatusNotModified:
		h.Set("Etag", r.ETag)
	case r.OK() && (x.Op == "GetObject" || x.Op == "HeadObject"):
		x.describeObject(h, r)
		body, length = r.Body, r.Length
	case r.OK() && (x.Op == "PutObject" || x.Op == "UploadPart"):
		h.Set("Etag", r.ETag)
		describeChecksum(h, r.Checksum)
	case r.OK() && x.Op == "HeadBucket":
		h.Set("X-Amz-Bucket-Region", region)
	case x.Method != http.MethodHead:
		h.Set("Content-Type", "application/xml")
		body = x.encodeDocument(r)
		length = len(body)
	}
	if r.Status != http.StatusNoContent && r.Status != http.StatusNotModified {
		h.Set("Content-Length", strconv.Itoa(length))
	}
	if x.Close {
		h.Set("Connection", "close")
	}
	if r.OK() && x.Op == "GetObjectAttributes" {
		h.Set("Last-Modified", x.formatTime(r.Modified, http.TimeFormat))
	}
	status := r.Status
	if d == objectstore.ErrorInBody {
		status = http.StatusOK
	}
	var out bytes.Buffer
	fmt.Fprintf(&out, "HTTP/1.1 %d %s\r\n", status, http.StatusText(status))
	_ = h.Write(&out) // a buffer cannot fail
	out.WriteString("\r\n")
	return out.Bytes(), body
}

func (x *exchange) describeObject(h http.Header, r *objectstore.Response) {
	h.Set("Etag", r.ETag)
	h.Set("Last-Modified", x.formatTime(r.Modified, http.TimeFormat))
	h.Set("Accept-Ranges", "bytes")
	h.Set("Content-Type", "binary/octet-stream")
	for _, m := range r.Metadata {
		h.Set(m.Name, m.Value)
	}
	if r.StorageClass != "" && r.StorageClass != standardClass {
		h.Set("X-Amz-Storage-Class", r.StorageClass)
	}
	if len(r.Tags) > 0 {
		h.Set("X-Amz-Tagging-Count", strconv.Itoa(len(r.Tags)))
	}
	for _, name := range storedHeaders {
		if value := x.Query.Get("response-" + strings.ToLower(name)); value != "" {
			h.Set(name, value)
		}
	}
	if x.Query.Has("partNumber") && len(r.Parts) > 0 {
		h.Set("X-Amz-Mp-Parts-Count", strconv.Itoa(len(r.Parts)))
	}
	if r.Status == http.StatusPartialContent {
		h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", r.Offset, r.Offset+r.Length-1, r.Size))
	}
	if r.Length == r.Size && x.Header.Get(checksumPrefix+"Mode") == "ENABLED" {
		describeChecksum(h, r.Checksum)
	}
}

func describeChecksum(h http.Header, c objectstore.Checksum) {
	if c.Algorithm == "" {
		return
	}
	h.Set(checksumPrefix+c.Algorithm, c.Value)
	h.Set(checksumPrefix+"Type", nameChecksumType(c))
}
