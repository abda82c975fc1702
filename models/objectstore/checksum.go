package objectstore

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"hash/crc32"
	"hash/crc64"
	"strconv"
	"strings"
)

// Checksum is the checksum that a client has chosen for an object or a part. Its zero value is none.
type Checksum struct {
	Algorithm string // CRC32, CRC32C, CRC64NVME, MD5, SHA1, SHA256 or SHA512
	Value     string // in base64
	Composite bool   // it covers the checksums of the parts, not the data
}

var nvmeTable = crc64.MakeTable(0x9a6c9329ac4bc9b5)

func newHash(algorithm string) hash.Hash {
	switch algorithm {
	case "CRC32":
		return crc32.NewIEEE()
	case "CRC32C":
		return crc32.New(crc32.MakeTable(crc32.Castagnoli))
	case "CRC64NVME":
		return crc64.New(nvmeTable)
	case "MD5":
		return md5.New()
	case "SHA1":
		return sha1.New()
	case "SHA256":
		return sha256.New()
	case "SHA512":
		return sha512.New()
	}
	return nil
}

// verify computes the checksum of data, and fails if c has another value.
func (c Checksum) verify(data string) (computed Checksum, failure *Response) {
	if c.Algorithm == "" {
		return Checksum{}, nil
	}
	h := newHash(c.Algorithm)
	if h == nil {
		return c, notImplemented("The checksum " + c.Algorithm)
	}
	h.Write([]byte(data))
	computed = Checksum{Algorithm: c.Algorithm, Value: base64.StdEncoding.EncodeToString(h.Sum(nil))}
	if c.Value != "" && c.Value != computed.Value {
		failure = fail(400, "BadDigest", "The %s checksum does not match the data.", c.Algorithm)
	}
	return computed, failure
}

// verifyParts is verify for an object that is assembled from parts.
func (c Checksum) verifyParts(o *object) (computed Checksum, failure *Response) {
	if !c.Composite || c.Algorithm == "" {
		return c.verify(o.body)
	}
	var sums []byte
	for _, p := range o.Parts {
		sums, _ = base64.StdEncoding.AppendDecode(sums, []byte(p.Checksum.Value)) // the store has encoded it
	}
	suffix := "-" + strconv.Itoa(len(o.Parts))
	c.Value = strings.TrimSuffix(c.Value, suffix)
	computed, failure = c.verify(string(sums))
	return Checksum{c.Algorithm, computed.Value + suffix, true}, failure
}

func computeETag(data string) string {
	sum := md5.Sum([]byte(data))
	return `"` + hex.EncodeToString(sum[:]) + `"`
}

func computeMultipartETag(parts []Part) string {
	var sums []byte
	for _, p := range parts {
		sums, _ = hex.AppendDecode(sums, []byte(strings.Trim(p.ETag, `"`))) // the store has encoded it
	}
	return strings.TrimSuffix(computeETag(string(sums)), `"`) + "-" + strconv.Itoa(len(parts)) + `"`
}
