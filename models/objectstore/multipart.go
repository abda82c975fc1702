package objectstore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
)

type upload struct {
	Upload
	version  uint64   // of the store at its creation
	template Object   // the attributes that the object gets from the upload's creation
	checksum Checksum // without a value
	parts    []part   // sorted by number
}

type part struct {
	Part
	body string
}

func (u *upload) searchPart(number int) (int, bool) {
	return slices.BinarySearchFunc(u.parts, number, func(p part, number int) int { return cmp.Compare(p.Number, number) })
}

func (s *Store) createUpload(now clock.Time, b *bucket, r *Request) *Response {
	checksum := Checksum{Algorithm: r.Checksum.Algorithm, Composite: r.Checksum.Composite}
	if _, failure := checksum.verify(""); failure != nil {
		return failure
	}
	s.uploads++
	id := fmt.Sprintf("upload-%08d", s.uploads)
	template := Object{Modified: now, Metadata: r.Metadata, StorageClass: r.StorageClass, Tags: r.Tags}
	b.uploads = append(b.uploads, &upload{Upload: Upload{r.Key, id, now}, version: s.version, template: template, checksum: checksum})
	return &Response{Status: 200, UploadID: id}
}

func (s *Store) continueUpload(now clock.Time, b *bucket, r *Request) *Response {
	i := slices.IndexFunc(b.uploads, func(u *upload) bool { return u.ID == r.UploadID && u.Key == r.Key })
	if i < 0 {
		return cmp.Or(b.repeatResponse(r), noSuchUpload())
	}
	u, response := b.uploads[i], &Response{Status: 204}
	switch r.Op {
	case UploadPart:
		return s.uploadPart(u, r, r.Body)
	case UploadPartCopy:
		return s.copyPart(u, r)
	case ListParts:
		return s.listParts(u, r)
	case CompleteMultipartUpload:
		response = s.completeUpload(now, b, u, r)
	}
	if response.OK() {
		b.uploads = slices.Delete(b.uploads, i, i+1)
		b.finished[u.ID] = finishedUpload{u.Key, r.Op, *response}
	}
	return response
}

type finishedUpload struct {
	key      string
	op       Op // that completed or aborted it
	response Response
}

// repeatResponse returns the earlier response if r repeats the request that finished its upload, or else nil. A repetition writes
// nothing, so its conditions do not matter.
func (b *bucket) repeatResponse(r *Request) *Response {
	u, found := b.finished[r.UploadID]
	if !found || u.key != r.Key || u.op != r.Op {
		return nil
	}
	if r.Op == CompleteMultipartUpload && !slices.EqualFunc(r.Parts, u.response.Parts, Part.identifies) {
		return nil
	}
	return &u.response
}

// identifies reports whether a part that a completion lists is the stored one.
func (p Part) identifies(stored Part) bool {
	if p.Checksum.Algorithm == stored.Checksum.Algorithm && p.Checksum.Value != stored.Checksum.Value {
		return false
	}
	return p.Number == stored.Number && strings.Trim(p.ETag, `"`) == strings.Trim(stored.ETag, `"`)
}

func noSuchUpload() *Response {
	return fail(404, "NoSuchUpload", "The upload does not exist; it may have been completed or aborted.")
}

func (s *Store) uploadPart(u *upload, r *Request, body string) *Response {
	algorithm := cmp.Or(u.checksum.Algorithm, r.Checksum.Algorithm)
	switch {
	case r.PartNumber < 1 || r.PartNumber > maxParts:
		return fail(400, "InvalidArgument", "The part number must be from 1 to %d.", maxParts)
	case r.Checksum.Algorithm != "" && r.Checksum.Algorithm != algorithm:
		return fail(400, "InvalidRequest", "The upload uses the checksum %s, not %s.", algorithm, r.Checksum.Algorithm)
	}
	checksum, mismatch := Checksum{Algorithm: algorithm, Value: r.Checksum.Value}.verify(body)
	if failure := cmp.Or(s.checkSize(len(body)), mismatch); failure != nil {
		return failure
	}
	p := part{Part{r.PartNumber, computeETag(body), len(body), checksum}, body}
	if i, found := u.searchPart(p.Number); found {
		u.parts[i] = p
	} else {
		u.parts = slices.Insert(u.parts, i, p)
	}
	return &Response{Status: 200, Object: Object{ETag: p.ETag, Size: p.Size, Checksum: checksum, Modified: u.Initiated}}
}

func (s *Store) copyPart(u *upload, r *Request) *Response {
	source, failure := s.readSource(r.Source)
	if failure != nil {
		return failure
	}
	start, end, _ := parseRange(r.Range, source.Size)
	if r.Range != "" && r.Range != fmt.Sprintf("bytes=%d-%d", start, end-1) {
		return fail(400, "InvalidArgument", "The range must be bytes=first-last, within the source's %d bytes.", source.Size)
	}
	return s.uploadPart(u, r, source.body[start:end])
}

func (s *Store) completeUpload(now clock.Time, b *bucket, u *upload, r *Request) *Response {
	o, failure := s.assembleParts(u, r.Parts)
	if failure = cmp.Or(failure, r.checkWrite(b.findObject(r.Key))); failure != nil {
		return failure
	}
	if r.guardsWrite() && b.hasChangedSince(u.version, r.Key) {
		return conflict()
	}
	checksum := u.checksum
	checksum.Value = r.Checksum.Value
	if o.Checksum, failure = checksum.verifyParts(o); failure != nil {
		return failure
	}
	s.commitChange(now, b, r.Key, o)
	return &Response{Status: 200, Object: o.Object}
}

func (s *Store) assembleParts(u *upload, listed []Part) (o *object, failure *Response) {
	if len(listed) == 0 {
		return nil, fail(400, "MalformedXML", "The request lists no parts.")
	}
	for n := 1; n < len(listed); n++ {
		if listed[n].Number <= listed[n-1].Number {
			return nil, fail(400, "InvalidPartOrder", "The parts are not in ascending order.")
		}
	}
	o = &object{Object: u.template}
	var bodies []string
	for n, want := range listed {
		i, found := u.searchPart(want.Number)
		if !found || !want.identifies(u.parts[i].Part) {
			return nil, fail(400, "InvalidPart", "Part %d is missing, or has another ETag or checksum.", want.Number)
		}
		if algorithm := u.checksum.Algorithm; u.checksum.Composite && algorithm != "" && want.Checksum.Algorithm != algorithm {
			return nil, fail(400, "InvalidRequest", "The upload uses the checksum %s, which the request lacks for part %d.", algorithm, want.Number)
		}
		p := u.parts[i]
		if n < len(listed)-1 && p.Size < s.config.MinPartSize {
			return nil, fail(400, "EntityTooSmall", "Part %d has %d bytes; all but the last need %d.", p.Number, p.Size, s.config.MinPartSize)
		}
		o.Parts, o.Size, bodies = append(o.Parts, p.Part), o.Size+p.Size, append(bodies, p.body)
	}
	if failure := s.checkSize(o.Size); failure != nil {
		return nil, failure
	}
	o.ETag, o.body = computeMultipartETag(o.Parts), strings.Join(bodies, "")
	return o, nil
}
