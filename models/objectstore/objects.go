package objectstore

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
)

// matchesETag compares an ETag with a list, whose quotes are optional.
func matchesETag(list, etag string) bool {
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.Trim(item, `" `); item == "*" || item == strings.Trim(etag, `"`) {
			return true
		}
	}
	return false
}

func (c Conditions) guardsWrite() bool { return c.IfMatch != "" || c.IfNoneMatch != "" }

// checkWrite returns the failure of a write to a key that holds o, or nil. o is nil for an absent key.
func (c Conditions) checkWrite(o *object) *Response {
	switch {
	case c.IfNoneMatch != "" && c.IfNoneMatch != "*":
		return notImplemented("If-None-Match with an ETag on a write")
	case c.IfMatch != "" && o == nil:
		return noSuchKey()
	case c.IfMatch != "" && !matchesETag(c.IfMatch, o.ETag), c.IfNoneMatch != "" && o != nil:
		return preconditionFailed()
	}
	return nil
}

// checkRead is checkWrite for a read. A condition on the ETag overrides the corresponding one on the time.
func (c Conditions) checkRead(o *object) *Response {
	switch {
	case o == nil:
		return noSuchKey()
	case c.IfMatch != "" && !matchesETag(c.IfMatch, o.ETag),
		c.IfMatch == "" && c.IfUnmodifiedSince != nil && o.Modified > *c.IfUnmodifiedSince:
		return preconditionFailed()
	case c.IfNoneMatch != "" && matchesETag(c.IfNoneMatch, o.ETag),
		c.IfNoneMatch == "" && c.IfModifiedSince != nil && o.Modified <= *c.IfModifiedSince:
		return &Response{Status: 304, Code: "NotModified", Object: o.Object}
	}
	return nil
}

func readObject(o *object, r *Request) *Response {
	if failure := r.checkRead(o); failure != nil {
		return failure
	}
	start, end, ranged := parseRange(r.Range, o.Size)
	switch {
	case r.PartNumber > 0 && r.Range != "":
		return fail(400, "InvalidRequest", "A read cannot have both a range and a part number.")
	case r.PartNumber > max(len(o.Parts), 1):
		return fail(416, "InvalidPartNumber", "The object has no part %d.", r.PartNumber)
	case r.PartNumber > 0:
		start, end = o.locatePart(r.PartNumber)
		ranged = start < end
	case ranged && start >= end:
		return fail(416, "InvalidRange", "The range is outside the object's %d bytes.", o.Size)
	}
	response := &Response{Status: 200, Object: o.Object, Offset: start, Length: end - start}
	if ranged {
		response.Status = 206
	}
	if r.Op == GetObject {
		response.Body = o.body[start:end]
	}
	return response
}

func (o *object) locatePart(number int) (start, end int) {
	if len(o.Parts) == 0 {
		return 0, o.Size
	}
	for _, p := range o.Parts[:number] {
		start, end = end, end+p.Size
	}
	return start, end
}

// parseRange selects the whole object for anything but one well-formed range.
func parseRange(text string, size int) (start, end int, ranged bool) {
	spec, inBytes := strings.CutPrefix(text, "bytes=")
	from, to, hasDash := strings.Cut(spec, "-")
	if !inBytes || !hasDash {
		return 0, size, false
	}
	first, firstErr := strconv.ParseUint(from, 10, 63)
	last, lastErr := strconv.ParseUint(to, 10, 63)
	clamp := func(n uint64) int { return int(min(n, uint64(size))) }
	switch {
	case from == "" && lastErr == nil:
		return size - clamp(last), size, true
	case firstErr == nil && to == "":
		return clamp(first), size, true
	case firstErr == nil && lastErr == nil && first <= last:
		return clamp(first), clamp(last + 1), true
	}
	return 0, size, false
}

func (s *Store) checkSize(size int) *Response {
	if size > s.config.MaxObjectSize {
		return fail(400, "EntityTooLarge", "The object has %d bytes; the simulated store's limit is %d.", size, s.config.MaxObjectSize)
	}
	return nil
}

func (s *Store) putObject(now clock.Time, b *bucket, r *Request) *Response {
	checksum, mismatch := r.Checksum.verify(r.Body)
	if failure := cmp.Or(s.checkSize(len(r.Body)), mismatch, r.checkWrite(b.findObject(r.Key))); failure != nil {
		return failure
	}
	o := &object{Object{
		ETag: computeETag(r.Body), Modified: now, Metadata: r.Metadata, Checksum: checksum, StorageClass: r.StorageClass, Tags: r.Tags,
	}, r.Body}
	s.commitChange(now, b, r.Key, o)
	return &Response{Status: 200, Object: o.Object}
}

func (s *Store) readSource(source *Source) (o *object, failure *Response) {
	if source == nil {
		return nil, fail(400, "InvalidArgument", "The copy has no source.")
	}
	b := s.findBucket(source.Bucket)
	if b == nil {
		return nil, noSuchBucket(source.Bucket)
	}
	o = b.findObject(source.Key)
	if failure = source.checkRead(o); failure != nil && failure.Status == 304 {
		failure = preconditionFailed()
	}
	return o, failure
}

func (s *Store) copyObject(now clock.Time, b *bucket, r *Request) *Response {
	source, failure := s.readSource(r.Source)
	if failure != nil {
		return failure
	}
	put := *r
	put.Body, put.Checksum = source.body, Checksum{Algorithm: cmp.Or(r.Checksum.Algorithm, source.Checksum.Algorithm)}
	if !r.Source.ReplaceMetadata {
		if source == b.findObject(r.Key) && r.Checksum.Algorithm == "" && r.StorageClass == "" {
			return fail(400, "InvalidRequest", "A copy of an object onto itself must change its metadata, storage class or encryption.")
		}
		put.Metadata = source.Metadata
	}
	if !r.Source.ReplaceTags {
		put.Tags = source.Tags
	}
	return s.putObject(now, b, &put)
}

func (s *Store) deleteObject(now clock.Time, b *bucket, key string, c Conditions) *Response {
	if c.IfNoneMatch != "" {
		return notImplemented("If-None-Match on a delete")
	}
	o := b.findObject(key)
	if failure := c.checkWrite(o); failure != nil {
		return failure
	}
	if o != nil {
		s.commitChange(now, b, key, nil)
	}
	return &Response{Status: 204}
}

// deleteObjects keeps the objects for which fails is true, and reports an internal error for each.
func (s *Store) deleteObjects(now clock.Time, b *bucket, objects []Object, fails func(index int) bool) *Response {
	if len(objects) == 0 || len(objects) > maxPageSize {
		return fail(400, "MalformedXML", "A batch must have 1 to %d keys, not %d.", maxPageSize, len(objects))
	}
	response := &Response{Status: 200}
	for i, o := range objects {
		result := internalError()
		if !fails(i) {
			result = s.deleteObject(now, b, o.Key, Conditions{IfMatch: o.ETag})
		}
		result.Key = o.Key
		response.Results = append(response.Results, *result)
	}
	return response
}
