// Package record has the entries of the store's log, and their place in the cache.
package record

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Record is a write. Version is its position in the log, from 1; a key that was never written has version 0 and no value.
type Record struct {
	Key, Value string
	Version    int
}

// With invalidation from the log, the cache has a sorted set for each key, and only its highest member counts. Invalid marks a
// version as written, which outranks every value from an earlier version, however late that arrives.
const Invalid = "invalid"

// InvalidScore is the rank of the mark for this record.
func (r Record) InvalidScore() float64 { return float64(2 * r.Version) }

// ValueScore is the rank of this record's value, just above its own mark.
func (r Record) ValueScore() float64 { return r.InvalidScore() + 1 }

var client = http.Client{Timeout: 2 * time.Second}

// Call sends a request to the store, and decodes its response.
func Call[T Record | []Record](ctx context.Context, method, path, body string) (result T, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://store:8080"+path, strings.NewReader(body))
	if err != nil {
		return result, err
	}
	response, err := client.Do(request)
	if err != nil {
		return result, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return result, fmt.Errorf("store: %s", response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&result)
	return result, err
}
