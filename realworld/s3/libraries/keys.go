package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/sdk"
)

// store is an SDK. put and remove make a single attempt, since a retry could apply them twice; the others use the SDK's retries.
type store interface {
	get(ctx context.Context, key string, offset int64) (value, etag string, err error)
	put(ctx context.Context, key, value, ifMatch string) error
	remove(ctx context.Context, key string) error

	uploadParts(ctx context.Context, key string, parts []string) error
	copyObject(ctx context.Context, from, to string) error
	listKeys(ctx context.Context, prefix string) ([]string, error)
	removeAll(ctx context.Context, keys []string) error
}

// serveKeys keeps each key in an object, and exercises the rest of the SDK in the background.
func serveKeys(s store) {
	handle("GET /{key}", func(ctx context.Context, r request) (string, error) {
		value, _, err := s.get(ctx, r.key, 0)
		return value, err
	})
	handle("PUT /{key}/{value}", func(ctx context.Context, r request) (string, error) { return "", s.put(ctx, r.key, r.value, "") })
	handle("DELETE /{key}", func(ctx context.Context, r request) (string, error) { return "", s.remove(ctx, r.key) })
	handle("POST /{key}/{old}/{value}", func(ctx context.Context, r request) (string, error) {
		value, etag, err := s.get(ctx, r.key, 0)
		if err != nil {
			return "", err
		}
		if value != r.old {
			return "", errAbsent
		}
		return "", s.put(ctx, r.key, r.value, etag)
	})
	go func() {
		time.Sleep(time.Duration(sdk.Intn(10_000)) * time.Millisecond)
		if err := checkRoundTrip(s); err != nil {
			log.Print("round trip: ", err)
		} else {
			log.Printf("round trip complete: %s, virtual host %t", *library, *virtualHost)
		}
	}()
}

// checkRoundTrip uploads, copies, reads, lists and deletes objects. Any step may fail, but none may return wrong data.
func checkRoundTrip(s store) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	prefix := rand.Text() + "/"
	keys := []string{prefix + "a b+ü&", prefix + "copy"}
	parts := []string{strings.Repeat(prefix, 50), "the last part"}
	if err := s.uploadParts(ctx, keys[0], parts); err != nil {
		return fmt.Errorf("upload: %w", err)
	}
	if err := s.copyObject(ctx, keys[0], keys[1]); err != nil {
		return fmt.Errorf("copy: %w", err)
	}
	for i, offset := range []int64{0, 1000} {
		value, _, err := s.get(ctx, keys[i], offset)
		if err != nil && err != errAbsent {
			return fmt.Errorf("get: %w", err)
		}
		sdk.AlwaysOrUnreachable(value == strings.Join(parts, "")[offset:], "a read returns the uploaded parts", nil)
	}
	listed, err := s.listKeys(ctx, prefix)
	if err != nil {
		return fmt.Errorf("list: %w", err)
	}
	sdk.AlwaysOrUnreachable(slices.Equal(listed, keys), "a listing has all keys", nil)
	return s.removeAll(ctx, keys)
}
