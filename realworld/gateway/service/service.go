// Package service serves the store's keys through a cache. Its subdirectories are its releases.
package service

import (
	"context"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/seedbed-sim/seedbed/realworld/gateway/record"
)

// Service is one release.
type Service struct {
	// CachesAbsence saves the store the reads of keys that do not exist. Every release must understand such entries.
	CachesAbsence bool

	cache   *redis.Client
	fromLog bool // the cache is invalidated from the store's log, and not by the writer
}

// Run serves for ever.
func (s Service) Run() {
	s.cache = redis.NewClient(&redis.Options{Addr: "cache:6379", DialTimeout: time.Second, ReadTimeout: time.Second, MaxRetries: -1})
	s.fromLog = os.Getenv("INVALIDATION") == "log"
	http.HandleFunc("GET /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := s.get(r.Context(), r.PathValue("key"))
		respond(w, value, err)
	})
	http.HandleFunc("PUT /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err == nil {
			err = s.put(r.Context(), r.PathValue("key"), string(value))
		}
		respond(w, "", err)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func respond(w http.ResponseWriter, value string, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	io.WriteString(w, value)
}

// valuePrefix tells a cached value from record.Invalid.
const valuePrefix = "="

func (s Service) get(ctx context.Context, key string) (string, error) {
	if top := s.cache.ZRevRange(ctx, key, 0, 0).Val(); len(top) > 0 && top[0] != record.Invalid {
		return strings.TrimPrefix(top[0], valuePrefix), nil
	}
	r, err := record.Call[record.Record](ctx, "GET", "/keys/"+key, "")
	if err == nil && (r.Version > 0 || s.CachesAbsence) {
		s.cache.ZAdd(ctx, key, redis.Z{Score: r.ValueScore(), Member: valuePrefix + r.Value}) // if this fails, the next read misses
	}
	return r.Value, err
}

func (s Service) put(ctx context.Context, key, value string) error {
	if _, err := record.Call[record.Record](ctx, "PUT", "/keys/"+key, value); err != nil || s.fromLog {
		return err
	}
	// Cache-aside. The old value stays for ever if this fails, or if a reader that has already read it stores it after this.
	if err := s.cache.Del(ctx, key).Err(); err != nil {
		log.Printf("ERROR cannot invalidate %s: %v", key, err)
	}
	return nil // the write is durable
}
