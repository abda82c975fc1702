package objectstore

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
)

// DefaultMaxObjectSize is far below S3's limit, because objects are kept in memory.
const DefaultMaxObjectSize = 64 << 20

// S3's limits.
const (
	maxKeyLength = 1024
	maxPageSize  = 1000 // also of a batch of deletions
	minPartSize  = 5 << 20
	maxParts     = 10_000
)

// Config describes a store. Its zero value is an empty store with the defaults.
type Config struct {
	Buckets       []string      // that exist from the start
	MaxObjectSize int           // in bytes; DefaultMaxObjectSize
	MinPartSize   int           // of all parts but the last; 5 MiB
	PageSize      int           // the most entries on a page of a listing; 1000
	Latency       time.Duration // a Server's mean service time; 20 ms
}

// Store holds buckets. Each request takes effect atomically.
type Store struct {
	config  Config
	buckets []*bucket // sorted by name
	version uint64    // counts the changes of objects
	uploads int       // counts the uploads ever created
}

type bucket struct {
	name    string
	objects []*object // sorted by key
	uploads []*upload // in order of creation
	changes []change  // in order
	// finished has the completed and aborted uploads by ID, without their data, so that a retry gets the same answer.
	finished map[string]finishedUpload
}

type object struct {
	Object
	body string
}

// change is an undo record, for conflicts and stale listings.
type change struct {
	version uint64
	at      clock.Time
	key     string
	before  *object // without its body; nil if the key was absent
}

// NewStore returns a store with the configured buckets.
func NewStore(c Config) *Store {
	c.MaxObjectSize, c.MinPartSize = cmp.Or(c.MaxObjectSize, DefaultMaxObjectSize), cmp.Or(c.MinPartSize, minPartSize)
	c.PageSize, c.Latency = cmp.Or(c.PageSize, maxPageSize), cmp.Or(c.Latency, 20*time.Millisecond)
	s := &Store{config: c}
	for _, name := range c.Buckets {
		if r := s.createBucket(name); !r.OK() {
			panic("objectstore: " + r.Message)
		}
	}
	return s
}

// Do performs a request at the given time.
func (s *Store) Do(now clock.Time, r *Request) *Response {
	response := s.dispatch(now, r)
	response.ID = r.ID
	return response
}

// Size returns the number of objects and of parts of unfinished uploads, and the bytes in them. It visits them all.
func (s *Store) Size() (count, bytes int64) {
	for _, b := range s.buckets {
		for _, o := range b.objects {
			count++
			bytes += int64(len(o.body))
		}
		for _, u := range b.uploads {
			for _, p := range u.parts {
				count++
				bytes += int64(len(p.body))
			}
		}
	}
	return count, bytes
}

func (s *Store) dispatch(now clock.Time, r *Request) *Response {
	b := s.findBucket(r.Bucket)
	switch {
	case r.Op == ListBuckets:
		return s.listBuckets()
	case r.Op == CreateBucket:
		return s.createBucket(r.Bucket)
	case b == nil:
		return noSuchBucket(r.Bucket)
	case len(r.Key) > maxKeyLength:
		return fail(400, "KeyTooLongError", "The key has %d bytes; the limit is %d.", len(r.Key), maxKeyLength)
	case r.Key == "" && (r.Op == PutObject || r.Op == CopyObject || r.Op == CreateMultipartUpload):
		return fail(400, "InvalidArgument", "The key is empty.")
	}
	if failure := checkTags(r.Tags); failure != nil {
		return failure
	}
	switch r.Op {
	case HeadBucket:
		return &Response{Status: 200}
	case DeleteBucket:
		return s.deleteBucket(b)
	case GetObject, HeadObject:
		return readObject(b.findObject(r.Key), r)
	case PutObject:
		return s.putObject(now, b, r)
	case CopyObject:
		return s.copyObject(now, b, r)
	case DeleteObject:
		return s.deleteObject(now, b, r.Key, r.Conditions)
	case DeleteObjects:
		return s.deleteObjects(now, b, r.Objects, func(int) bool { return false })
	case PutObjectTagging, DeleteObjectTagging:
		return replaceTags(b.findObject(r.Key), r)
	case ListObjects:
		return s.listObjects(b.objects, r)
	case CreateMultipartUpload:
		return s.createUpload(now, b, r)
	case ListMultipartUploads:
		return s.listUploads(b, r)
	case UploadPart, UploadPartCopy, CompleteMultipartUpload, AbortMultipartUpload, ListParts:
		return s.continueUpload(now, b, r)
	}
	return notImplemented(string(r.Op))
}

func notImplemented(feature string) *Response {
	r := fail(501, "NotImplemented", "%s is not implemented.", feature)
	r.Unsupported = feature
	return r
}

func noSuchBucket(name string) *Response {
	return fail(404, "NoSuchBucket", "The bucket %q does not exist.", name)
}

func (s *Store) findBucket(name string) *bucket {
	if i := slices.IndexFunc(s.buckets, func(b *bucket) bool { return b.name == name }); i >= 0 {
		return s.buckets[i]
	}
	return nil
}

var bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]+[a-z0-9]$`)

// createBucket succeeds for an existing bucket, as in the region us-east-1.
func (s *Store) createBucket(name string) *Response {
	if len(name) > 63 || !bucketName.MatchString(name) || strings.Contains(name, "..") {
		return fail(400, "InvalidBucketName", "%q is not a bucket name; use 3 to 63 lowercase letters, digits, dots and hyphens.", name)
	}
	if s.findBucket(name) == nil {
		s.buckets = append(s.buckets, &bucket{name: name, finished: map[string]finishedUpload{}})
		slices.SortStableFunc(s.buckets, func(a, b *bucket) int { return strings.Compare(a.name, b.name) })
	}
	return &Response{Status: 200}
}

func (s *Store) deleteBucket(b *bucket) *Response {
	if len(b.objects) > 0 {
		return fail(409, "BucketNotEmpty", "The bucket is not empty.")
	}
	s.buckets = slices.DeleteFunc(s.buckets, func(other *bucket) bool { return other == b })
	return &Response{Status: 204}
}

func searchKey(objects []*object, key string) (int, bool) {
	return slices.BinarySearchFunc(objects, key, func(o *object, key string) int { return strings.Compare(o.Key, key) })
}

func (b *bucket) findObject(key string) *object {
	if i, found := searchKey(b.objects, key); found {
		return b.objects[i]
	}
	return nil
}

// replaceKey sets a key in a sorted list; nil removes it.
func replaceKey(objects []*object, key string, o *object) []*object {
	switch i, found := searchKey(objects, key); {
	case found && o != nil:
		objects[i] = o
	case found:
		return slices.Delete(objects, i, i+1)
	case o != nil:
		return slices.Insert(objects, i, o)
	}
	return objects
}

// commitChange is the only writer of a bucket's objects. nil deletes the key.
func (s *Store) commitChange(now clock.Time, b *bucket, key string, o *object) {
	s.version++
	c := change{version: s.version, at: now, key: key}
	if old := b.findObject(key); old != nil {
		c.before = &object{Object: old.Object}
	}
	if o != nil {
		o.Key, o.Size = key, len(o.body)
		o.Modified -= o.Modified % clock.Time(time.Second)
	}
	b.objects, b.changes = replaceKey(b.objects, key, o), append(b.changes, c)
}

func (b *bucket) hasChangedSince(version uint64, key string) bool {
	for i := len(b.changes) - 1; i >= 0 && b.changes[i].version > version; i-- {
		if b.changes[i].key == key {
			return true
		}
	}
	return false
}
