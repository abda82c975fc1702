package main

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	aws "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/benbjohnson/litestream"
	"github.com/benbjohnson/litestream/s3"

	"github.com/seedbed-sim/seedbed/sdk"
)

// watchedClient notes whether the leaser has tried to write.
type watchedClient struct {
	s3.S3API
	hasPut bool
}

func (c *watchedClient) PutObject(ctx context.Context, in *aws.PutObjectInput, o ...func(*aws.Options)) (*aws.PutObjectOutput, error) {
	c.hasPut = true
	return c.S3API.PutObject(ctx, in, o...)
}

// serveLocks maps each lock to one of Litestream's leases.
func serveLocks() {
	store := newAWSStore()
	newLeaser := func(r request) *s3.Leaser {
		l := s3.NewLeaser()
		l.SetClient(store.Client)
		l.Bucket, l.Path, l.Owner, l.TTL = bucket, r.key, r.value, 3*time.Second
		return l
	}
	handle("PUT /{key}/{value}", func(ctx context.Context, r request) (string, error) {
		leaser, client := newLeaser(r), &watchedClient{S3API: store.Client}
		leaser.SetClient(client)
		_, err := leaser.AcquireLease(ctx)
		taken, ok := errors.AsType[*litestream.LeaseExistsError](err)
		if !ok {
			return "", err
		}
		sdk.AlwaysOrUnreachable(!*strict || taken.Owner != r.value, "a caller is not refused because of its own lease", nil)
		if client.hasPut {
			return "", err // an attempt that the SDK has retried may have been applied, or may yet be
		}
		return "", errAbsent
	})
	// Any node may be asked to release a lease, so its ETag comes from the bucket.
	handle("DELETE /{key}/{value}", func(ctx context.Context, r request) (string, error) {
		text, etag, err := store.get(ctx, r.key+"/"+s3.DefaultLeasePath, 0)
		if errors.Is(err, errAbsent) {
			return "", nil
		} else if err != nil {
			return "", err
		}
		lease := litestream.Lease{ETag: etag}
		if err := json.Unmarshal([]byte(text), &lease); err != nil || lease.Owner != r.value {
			return "", err
		}
		return "", newLeaser(r).ReleaseLease(ctx, &lease)
	})
}
