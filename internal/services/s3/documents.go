package s3

import (
	"cmp"
	"encoding/base64"
	"encoding/xml"
	"net/url"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/objectstore"
)

// markup is XML whose text is escaped. Responses are built from it directly: their elements depend on the request, and some are
// named after a checksum algorithm, which struct tags cannot express.
type markup string

func element(name string, children ...markup) markup {
	var b strings.Builder
	for _, child := range children {
		b.WriteString(string(child))
	}
	return markup("<" + name + ">" + b.String() + "</" + name + ">")
}

func text(name, value string) markup {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(value)) // a builder cannot fail
	return element(name, markup(b.String()))
}

func optionalText(name, value string) markup {
	if value == "" {
		return ""
	}
	return text(name, value)
}

func each[T any](items []T, encode func(T) markup) markup {
	var b strings.Builder
	for _, item := range items {
		b.WriteString(string(encode(item)))
	}
	return markup(b.String())
}

func number(name string, n int) markup { return text(name, strconv.Itoa(n)) }

func (x *exchange) timestamp(name string, t clock.Time) markup {
	return text(name, x.formatTime(t, "2006-01-02T15:04:05.000Z"))
}

func checksum(c objectstore.Checksum) markup { return optionalText("Checksum"+c.Algorithm, c.Value) }

func truncation(r *objectstore.Response) markup {
	return text("IsTruncated", strconv.FormatBool(r.Next != ""))
}

// encodeDocument returns the XML body of a response, if it has one.
func (x *exchange) encodeDocument(r *objectstore.Response) string {
	if !r.OK() {
		return xml.Header + string(encodeError(x.Key, r))
	}
	result := string(x.encodeResult(r))
	if result == "" {
		return ""
	}
	return xml.Header + strings.Replace(result, ">", ` xmlns="http://s3.amazonaws.com/doc/2006-03-01/">`, 1)
}

func encodeError(key string, r *objectstore.Response) markup {
	return element("Error", text("Code", r.Code), text("Message", r.Message), optionalText("Key", key))
}

func (x *exchange) encodeResult(r *objectstore.Response) markup {
	location, content := text("Bucket", x.Bucket)+text("Key", x.Key), text("ETag", r.ETag)+checksum(r.Checksum)
	switch x.Op {
	case "GetBucketLocation":
		return element("LocationConstraint")
	case "GetBucketVersioning":
		return element("VersioningConfiguration")
	case "ListBuckets":
		return element("ListAllMyBucketsResult", owner, element("Buckets", each(r.Objects, func(b objectstore.Object) markup {
			return element("Bucket", text("Name", b.Key), x.timestamp("CreationDate", b.Modified))
		})))
	case "GetObjectAttributes":
		return x.encodeAttributes(r.Object)
	case "GetObjectTagging":
		return element("Tagging", element("TagSet", each(r.Tags, encodeTag)))
	case "ListObjects", "ListObjectsV2", "ListObjectVersions":
		return x.encodeObjects(r)
	case "ListMultipartUploads":
		return x.encodeUploads(r)
	case "ListParts":
		return element("ListPartsResult", location, text("UploadId", x.Query.Get("uploadId")), truncation(r),
			optionalText("NextPartNumberMarker", r.Next), each(r.Parts, encodePart))
	case "CopyObject":
		return element("CopyObjectResult", content, x.timestamp("LastModified", r.Modified))
	case "UploadPartCopy":
		return element("CopyPartResult", content, x.timestamp("LastModified", r.Modified))
	case "CreateMultipartUpload":
		return element("InitiateMultipartUploadResult", location, text("UploadId", r.UploadID))
	case "CompleteMultipartUpload":
		return element("CompleteMultipartUploadResult", text("Location", x.scheme+"://"+x.Host+x.URL.EscapedPath()), location, content)
	case "DeleteObjects":
		return element("DeleteResult", each(r.Results, x.encodeDeletion))
	}
	return ""
}

func encodePart(p objectstore.Part) markup {
	return element("Part", number("PartNumber", p.Number), text("ETag", p.ETag), number("Size", p.Size), checksum(p.Checksum))
}

func (x *exchange) encodeDeletion(r objectstore.Response) markup {
	switch {
	case !r.OK():
		return encodeError(r.Key, &r)
	case x.quiet:
		return ""
	}
	return element("Deleted", text("Key", r.Key))
}

func (x *exchange) encodeKey(key string) string {
	if x.Query.Get("encoding-type") == "url" {
		return strings.ReplaceAll(url.QueryEscape(key), "%2F", "/")
	}
	return key
}

// encodePage returns the elements that listings of objects and of uploads share.
func (x *exchange) encodePage(r *objectstore.Response) markup {
	return text("Prefix", x.encodeKey(x.Query.Get("prefix"))) + optionalText("Delimiter", x.encodeKey(x.Query.Get("delimiter"))) +
		optionalText("EncodingType", x.Query.Get("encoding-type")) + truncation(r) +
		each(r.Prefixes, func(prefix string) markup { return element("CommonPrefixes", text("Prefix", x.encodeKey(prefix))) })
}

func (x *exchange) encodeObjects(r *objectstore.Response) markup {
	q := x.Query
	if q.Get("max-keys") == "0" { // which the store takes for the default
		r = &objectstore.Response{}
	}
	bucket := text("Name", x.Bucket) + text("MaxKeys", cmp.Or(q.Get("max-keys"), "1000"))
	if x.Op == "ListObjectVersions" {
		return element("ListVersionsResult", bucket, x.encodeVersions(r))
	}
	position := text("Marker", x.encodeKey(q.Get("marker")))
	if x.Op == "ListObjectsV2" {
		position = number("KeyCount", len(r.Objects)+len(r.Prefixes)) + optionalText("StartAfter", x.encodeKey(q.Get("start-after"))) +
			optionalText("ContinuationToken", q.Get("continuation-token")) +
			optionalText("NextContinuationToken", base64.URLEncoding.EncodeToString([]byte(r.Next)))
	} else if q.Get("delimiter") != "" {
		position += optionalText("NextMarker", x.encodeKey(r.Next))
	}
	return element("ListBucketResult", bucket, position, x.encodePage(r),
		each(r.Objects, func(o objectstore.Object) markup { return element("Contents", x.encodeEntry(o)) }))
}

// encodeVersions lists a bucket without versioning, in which each object has the single version "null".
func (x *exchange) encodeVersions(r *objectstore.Response) markup {
	position := text("KeyMarker", x.encodeKey(x.Query.Get("key-marker"))) + text("VersionIdMarker", x.Query.Get("version-id-marker"))
	if r.Next != "" {
		position += text("NextKeyMarker", x.encodeKey(r.Next)) + text("NextVersionIdMarker", "null")
	}
	return position + x.encodePage(r) + each(r.Objects, func(o objectstore.Object) markup {
		return element("Version", x.encodeEntry(o), text("VersionId", "null"), text("IsLatest", "true"))
	})
}

func (x *exchange) encodeEntry(o objectstore.Object) markup {
	entry := text("Key", x.encodeKey(o.Key)) + x.timestamp("LastModified", o.Modified) + text("ETag", o.ETag) +
		number("Size", o.Size) + encodeStorageClass(o)
	if x.Op != "ListObjectsV2" || strings.EqualFold(x.Query.Get("fetch-owner"), "true") {
		entry += owner
	}
	return entry
}

func (x *exchange) encodeUploads(r *objectstore.Response) markup {
	return element("ListMultipartUploadsResult", text("Bucket", x.Bucket), x.encodePage(r),
		optionalText("NextKeyMarker", x.encodeKey(r.Next)), optionalText("NextUploadIdMarker", r.UploadID),
		each(r.Uploads, func(u objectstore.Upload) markup {
			return element("Upload", text("Key", x.encodeKey(u.Key)), text("UploadId", u.ID), x.timestamp("Initiated", u.Initiated))
		}))
}
