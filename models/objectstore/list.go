package objectstore

import (
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
)

func (s *Store) listBuckets() *Response {
	page := &Response{Status: 200}
	for _, b := range s.buckets {
		page.Objects = append(page.Objects, Object{Key: b.name})
	}
	return page
}

func (s *Store) limitPage(r *Request) int {
	if r.Limit > 0 {
		return min(r.Limit, s.config.PageSize)
	}
	return s.config.PageSize
}

// listObjects returns one page. Only its last name links it to the next, so a listing is not a snapshot.
func (s *Store) listObjects(objects []*object, r *Request) *Response {
	page, last := &Response{Status: 200}, r.After
	start, _ := searchKey(objects, max(r.Key, r.After))
	for _, o := range objects[start:] {
		if !strings.HasPrefix(o.Key, r.Key) {
			break
		}
		name, isPrefix := rollUpKey(o.Key, r)
		switch {
		case name <= last:
			continue
		case len(page.Objects)+len(page.Prefixes) == s.limitPage(r):
			page.Next = last
			return page
		case isPrefix:
			page.Prefixes = append(page.Prefixes, name)
		default:
			page.Objects = append(page.Objects, o.Object)
		}
		last = name
	}
	return page
}

// rollUpKey returns the name under which a listing shows a key that has its prefix.
func rollUpKey(key string, r *Request) (name string, isPrefix bool) {
	if i := strings.Index(key[len(r.Key):], r.Delimiter); r.Delimiter != "" && i >= 0 {
		return key[:len(r.Key)+i+len(r.Delimiter)], true
	}
	return key, false
}

// rewindObjects returns the bucket's objects as of an earlier time, and whether they have changed since.
func (b *bucket) rewindObjects(to clock.Time) (objects []*object, changed bool) {
	objects = slices.Clone(b.objects)
	for i := len(b.changes) - 1; i >= 0 && b.changes[i].at > to; i-- {
		objects, changed = replaceKey(objects, b.changes[i].key, b.changes[i].before), true
	}
	return objects, changed
}

func (s *Store) listUploads(b *bucket, r *Request) *Response {
	uploads := slices.DeleteFunc(slices.Clone(b.uploads), func(u *upload) bool { return !strings.HasPrefix(u.Key, r.Key) })
	slices.SortStableFunc(uploads, func(a, b *upload) int { return strings.Compare(a.Key, b.Key) })
	page, last, lastID := &Response{Status: 200}, r.After, r.UploadID
	for _, u := range uploads {
		name, isPrefix := rollUpKey(u.Key, r)
		switch {
		case name < last, name == last && (isPrefix || lastID == "" || u.ID <= lastID):
			continue
		case len(page.Uploads)+len(page.Prefixes) == s.limitPage(r):
			page.Next, page.UploadID = last, lastID
			return page
		case isPrefix:
			page.Prefixes = append(page.Prefixes, name)
		default:
			page.Uploads = append(page.Uploads, u.Upload)
		}
		last, lastID = name, u.ID
	}
	return page
}

func (s *Store) listParts(u *upload, r *Request) *Response {
	page := &Response{Status: 200}
	for _, p := range u.parts {
		if n := len(page.Parts); n == s.limitPage(r) {
			page.Next = strconv.Itoa(page.Parts[n-1].Number)
			break
		}
		if p.Number > r.PartNumber {
			page.Parts = append(page.Parts, p.Part)
		}
	}
	return page
}
