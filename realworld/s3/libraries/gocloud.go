package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	"gocloud.dev/blob"
	_ "gocloud.dev/blob/s3blob"
	"gocloud.dev/gcerrors"
)

// blobLogs keeps each list as a log of numbered blobs. It relies on both conditional writes and consistent listings.
type blobLogs struct {
	bucket *blob.Bucket
	cache  sync.Map // records by key; they never change
}

func serveLogs() {
	l := &blobLogs{bucket: must(blob.OpenBucket(context.Background(), "s3://"+bucket))}
	handle("GET /{key}", func(ctx context.Context, r request) (string, error) {
		records, err := l.readLog(ctx, r.key)
		return strings.Join(records, " "), err
	})
	handle("POST /{key}/{value}", func(ctx context.Context, r request) (string, error) { return "", l.appendRecord(ctx, r.key, r.value) })
}

func (l *blobLogs) readLog(ctx context.Context, name string) (records []string, err error) {
	for listing := l.bucket.List(&blob.ListOptions{Prefix: name + "/"}); ; {
		object, err := listing.Next(ctx)
		if err == io.EOF { // not errors.Is: a broken connection wraps it
			return records, nil
		} else if err != nil {
			return nil, err
		}
		record, err := l.readRecord(ctx, object.Key)
		if err != nil {
			return nil, err
		}
		records = append(records, record)
	}
}

func (l *blobLogs) readRecord(ctx context.Context, key string) (string, error) {
	if record, ok := l.cache.Load(key); ok {
		return record.(string), nil
	}
	data, err := l.bucket.ReadAll(ctx, key)
	if err == nil {
		l.cache.Store(key, string(data))
	}
	return string(data), err
}

func (l *blobLogs) appendRecord(ctx context.Context, name, value string) error {
	records, err := l.readLog(ctx, name)
	if err != nil {
		return err
	}
	for slot := len(records); ; slot++ {
		key := fmt.Sprintf("%s/%06d", name, slot)
		err := l.bucket.WriteAll(ctx, key, []byte(value), &blob.WriterOptions{IfNotExist: true})
		if gcerrors.Code(err) != gcerrors.FailedPrecondition {
			return err
		}
		if found, err := l.readRecord(ctx, key); err != nil || found == value { // values are unique, so this write is ours
			return err
		}
	}
}
