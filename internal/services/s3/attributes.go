package s3

//seedbed:ok-file environment net/http only parses and formats bytes here

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/models/objectstore"
)

const (
	standardClass    = "STANDARD"
	metadataPrefix   = "X-Amz-Meta-"
	maxMetadataBytes = 2 << 10
	defaultMaxParts  = 1000
)

// owner is the account that has all buckets and objects.
var owner = element("Owner", text("ID", strings.Repeat("5eedbed0", 8)), text("DisplayName", "seedbed"))

// decodeAttributes reads the storage class and the tags of a new object, and checks the size of its metadata.
func (x *exchange) decodeAttributes(r *objectstore.Request) *objectstore.Response {
	r.StorageClass = x.Header.Get("X-Amz-Storage-Class")
	// These are not stored, but like an explicit class they make a copy onto itself legal.
	if x.Header.Get("X-Amz-Server-Side-Encryption") != "" || x.Header.Get("X-Amz-Website-Redirect-Location") != "" {
		r.StorageClass = cmp.Or(r.StorageClass, standardClass)
	}
	tags, err := url.ParseQuery(x.Header.Get("X-Amz-Tagging"))
	if err != nil {
		return fail(400, "InvalidArgument", "x-amz-tagging must be encoded as a URL's query.")
	}
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		for _, value := range tags[key] {
			r.Tags = append(r.Tags, objectstore.Header{Name: key, Value: value})
		}
	}
	size := 0
	for _, m := range r.Metadata {
		if key, isUsers := strings.CutPrefix(m.Name, metadataPrefix); isUsers {
			size += len(key) + len(m.Value)
		}
	}
	if size > maxMetadataBytes {
		return fail(400, "MetadataTooLarge", "The user metadata has %d bytes; the limit is %d.", size, maxMetadataBytes)
	}
	return nil
}

func encodeStorageClass(o objectstore.Object) markup {
	return text("StorageClass", cmp.Or(o.StorageClass, standardClass))
}

func encodeTag(tag objectstore.Header) markup {
	return element("Tag", text("Key", tag.Name), text("Value", tag.Value))
}

// encodeAttributes returns the attributes that GetObjectAttributes has asked for.
func (x *exchange) encodeAttributes(o objectstore.Object) markup {
	available := map[string]markup{
		"ETag": text("ETag", strings.Trim(o.ETag, `"`)), "ObjectSize": number("ObjectSize", o.Size), "StorageClass": encodeStorageClass(o),
	}
	if sum := o.Checksum; sum.Algorithm != "" {
		sum.Value, _, _ = strings.Cut(sum.Value, "-") // only this operation leaves out the number of parts
		available["Checksum"] = element("Checksum", checksum(sum), text("ChecksumType", nameChecksumType(sum)))
	}
	if len(o.Parts) > 0 {
		available["ObjectParts"] = element("ObjectParts", number("PartsCount", len(o.Parts)), x.encodePageOfParts(o))
	}
	wanted := strings.Split(strings.Join(x.Header.Values("X-Amz-Object-Attributes"), ","), ",")
	return element("GetObjectAttributesResponse", each(wanted, func(name string) markup { return available[strings.TrimSpace(name)] }))
}

// encodePageOfParts is empty unless the object's checksum covers its parts, as in S3.
func (x *exchange) encodePageOfParts(o objectstore.Object) markup {
	if !o.Checksum.Composite {
		return ""
	}
	marker, _ := strconv.Atoi(x.Header.Get("X-Amz-Part-Number-Marker")) // 0 if absent
	limit, err := strconv.Atoi(x.Header.Get("X-Amz-Max-Parts"))
	if err != nil || limit < 0 {
		limit = defaultMaxParts
	}
	rest := slices.DeleteFunc(slices.Clone(o.Parts), func(p objectstore.Part) bool { return p.Number <= marker })
	page := rest[:min(len(rest), limit)]
	next := 0
	if len(page) > 0 {
		next = page[len(page)-1].Number
	}
	return number("PartNumberMarker", marker) + number("NextPartNumberMarker", next) + number("MaxParts", limit) +
		text("IsTruncated", strconv.FormatBool(len(page) < len(rest))) + each(page, func(p objectstore.Part) markup {
		return element("Part", number("PartNumber", p.Number), number("Size", p.Size), checksum(p.Checksum))
	})
}

func nameChecksumType(c objectstore.Checksum) string {
	if c.Composite {
		return "COMPOSITE"
	}
	return "FULL_OBJECT"
}
