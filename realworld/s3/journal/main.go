// Journal serves lists from a log in S3. Each record is a numbered object, and a lease chooses the node that appends.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

const leaseTime, requestTimeout = time.Second, 4 * time.Second

var (
	bucket = flag.String("bucket", "journal", "the bucket that holds the log")
	fixed  = flag.Bool("fixed", false, "recognize our own record after a failed condition")
)

type record struct{ ID, List, Value string }

type journal struct {
	s3 *s3.Client
	id string // of this process

	mu         sync.Mutex
	records    []record
	leaseETag  string    // as last seen
	leaseSince time.Time // when it was first seen
	leaseOurs  bool
}

func main() {
	flag.Parse()
	cfg, err := config.LoadDefaultConfig(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	j := &journal{s3: s3.NewFromConfig(cfg), id: rand.Text()}
	http.Handle("GET /{list}", j)
	http.Handle("POST /{list}/{value}", j)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func (j *journal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	j.mu.Lock()
	defer j.mu.Unlock()
	var err error
	if r.Method == http.MethodGet {
		err = j.printList(ctx, w, r.PathValue("list"))
	} else if j.holdLease(ctx) {
		err = j.appendRecord(ctx, record{rand.Text(), r.PathValue("list"), r.PathValue("value")})
	} else {
		http.Error(w, "this node does not hold the lease", http.StatusServiceUnavailable)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// holdLease acquires or renews the lease. A lease expires when its ETag has not changed for leaseTime, so clocks need not agree.
// It only avoids contention: the condition in appendRecord fences a holder that was paused.
func (j *journal) holdLease(ctx context.Context) bool {
	if j.leaseOurs && time.Since(j.leaseSince) < leaseTime/2 {
		return true
	}
	if !j.leaseOurs && j.leaseETag != "" && time.Since(j.leaseSince) < leaseTime {
		return false
	}
	put := &s3.PutObjectInput{
		Bucket: bucket, Key: new("lease"), Metadata: map[string]string{"holder": j.id},
		Body: strings.NewReader(rand.Text()), IfNoneMatch: new("*"),
	}
	if j.leaseETag != "" {
		put.IfMatch, put.IfNoneMatch = &j.leaseETag, nil
	}
	out, err := j.s3.PutObject(ctx, put)
	if j.leaseOurs = err == nil; j.leaseOurs {
		j.leaseETag, j.leaseSince = *out.ETag, time.Now()
	} else if head, err := j.s3.HeadObject(ctx, &s3.HeadObjectInput{Bucket: bucket, Key: put.Key}); err == nil {
		j.leaseETag, j.leaseSince, j.leaseOurs = *head.ETag, time.Now(), head.Metadata["holder"] == j.id
	}
	return j.leaseOurs
}

// appendRecord writes the record into the first free slot.
func (j *journal) appendRecord(ctx context.Context, r record) error {
	body, _ := json.Marshal(r)
	for {
		slot := len(j.records)
		_, err := j.s3.PutObject(ctx, &s3.PutObjectInput{
			Bucket: bucket, Key: slotKey(slot), Body: bytes.NewReader(body), IfNoneMatch: new("*"),
		})
		if err == nil {
			j.records = append(j.records, r)
		}
		if !hasStatus(err, http.StatusPreconditionFailed) {
			return err
		}
		// The slot is taken. Read what we have missed, and try the next one.
		if err := j.catchUp(ctx); err != nil {
			return err
		}
		if *fixed && j.records[slot].ID == r.ID {
			return nil
		}
	}
}

// catchUp reads records up to the end of the log.
func (j *journal) catchUp(ctx context.Context) error {
	for {
		out, err := j.s3.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: slotKey(len(j.records))})
		if hasStatus(err, http.StatusNotFound) {
			return nil
		} else if err != nil {
			return err
		}
		var r record
		if err := errors.Join(json.NewDecoder(out.Body).Decode(&r), out.Body.Close()); err != nil {
			return err
		}
		j.records = append(j.records, r)
	}
}

func (j *journal) printList(ctx context.Context, w http.ResponseWriter, list string) error {
	if err := j.catchUp(ctx); err != nil {
		return err
	}
	for _, r := range j.records {
		if r.List == list {
			fmt.Fprint(w, r.Value, " ")
		}
	}
	return nil
}

func slotKey(slot int) *string { return new(fmt.Sprintf("log/%06d", slot)) }

func hasStatus(err error, status int) bool {
	var response interface{ HTTPStatusCode() int }
	return errors.As(err, &response) && response.HTTPStatusCode() == status
}
