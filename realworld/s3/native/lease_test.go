//go:build bugs

// Package native reproduces a bug of Litestream without seedbed. The test fails with "BUG:" while the bug exists.
package native

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	aws "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/benbjohnson/litestream"
	"github.com/benbjohnson/litestream/s3"
)

// lossyStore holds one object, and closes the connection instead of acknowledging its creation.
type lossyStore struct{ object atomic.Pointer[[]byte] }

func (s *lossyStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	switch object := s.object.Load(); {
	case r.Method == http.MethodGet && object == nil:
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	case r.Method == http.MethodGet:
		w.Header().Set("ETag", `"1"`)
		_, _ = w.Write(*object)
	case object != nil && r.Header.Get("If-None-Match") == "*":
		http.Error(w, "<Error><Code>PreconditionFailed</Code></Error>", http.StatusPreconditionFailed)
	default:
		s.object.Store(&body)
		panic(http.ErrAbortHandler)
	}
}

func TestOwnLease(t *testing.T) {
	server := httptest.NewServer(new(lossyStore))
	defer server.Close()
	leaser := s3.NewLeaser()
	leaser.SetClient(aws.New(aws.Options{BaseEndpoint: &server.URL, Region: "test", UsePathStyle: true}))
	leaser.Bucket, leaser.Owner = "bucket", "the caller"
	_, err := leaser.AcquireLease(t.Context())
	if taken, ok := errors.AsType[*litestream.LeaseExistsError](err); ok {
		t.Fatal("BUG: AcquireLease is refused by a lease of", taken.Owner)
	} else if err != nil {
		t.Fatal(err)
	}
}
