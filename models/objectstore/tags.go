package objectstore

import (
	"slices"
	"unicode/utf8"
)

// S3's limits on the tags of an object. Lengths are in characters.
const (
	maxTags           = 10
	maxTagKeyLength   = 128
	maxTagValueLength = 256
)

func checkTags(tags []Header) *Response {
	if len(tags) > maxTags {
		return fail(400, "BadRequest", "An object can have %d tags, not %d.", maxTags, len(tags))
	}
	for i, tag := range tags {
		switch {
		case tag.Name == "", utf8.RuneCountInString(tag.Name) > maxTagKeyLength, utf8.RuneCountInString(tag.Value) > maxTagValueLength:
			return fail(400, "InvalidTag", "A tag's key has 1 to %d characters, and its value up to %d.", maxTagKeyLength, maxTagValueLength)
		case slices.ContainsFunc(tags[:i], func(earlier Header) bool { return earlier.Name == tag.Name }):
			return fail(400, "InvalidTag", "Two tags have the key %q.", tag.Name)
		}
	}
	return nil
}

// replaceTags creates no new version of the object, so it keeps the ETag and the time, and conflicts with no conditional write.
func replaceTags(o *object, r *Request) *Response {
	switch {
	case o == nil:
		return noSuchKey()
	case r.Op == DeleteObjectTagging:
		o.Tags = nil
		return &Response{Status: 204}
	}
	o.Tags = r.Tags
	return &Response{Status: 200}
}
