package simtls

import (
	"bytes"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
	"slices"
)

// Content types of records.
const (
	recordChangeCipherSpec = 20
	recordAlert            = 21
	recordHandshake        = 22
	recordData             = 23
)

const (
	version12 = 0x0303
	version13 = 0x0304

	headerBytes      = 5 // content type, version and length
	alertBytes       = 2 // level and description
	maxFragmentBytes = 1 << 14
	nonceBytes       = 12
	sequenceBytes    = 8
	saltBytes        = nonceBytes - sequenceBytes // the part of a nonce that TLS 1.2 does not transmit
)

// suite is a cipher suite with AES-GCM.
type suite struct {
	id, version int
	keyBytes    int
	hash        crypto.Hash
}

// suites are in the order of preference.
var suites = []suite{
	{0x1301, version13, 16, crypto.SHA256}, // TLS_AES_128_GCM_SHA256
	{0x1302, version13, 32, crypto.SHA384}, // TLS_AES_256_GCM_SHA384
	{0xc02b, version12, 16, crypto.SHA256}, // TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
	{0xc02c, version12, 32, crypto.SHA384}, // TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
}

// protection is the cipher state of one direction. The zero value leaves records in the clear. A copy advances on its own.
type protection struct {
	suite    suite
	aead     cipher.AEAD
	iv       []byte
	secret   []byte // of TLS 1.3, from which the key and its successor derive
	sequence uint64
}

func (c suite) newProtection(key, iv []byte) protection {
	return protection{suite: c, aead: must(cipher.NewGCM(must(aes.NewCipher(key)))), iv: iv}
}

// peekRecord returns the record at the start of a stream, or nil if it is incomplete.
func peekRecord(stream []byte) []byte {
	const lengthOffset = 3
	if len(stream) < headerBytes {
		return nil
	}
	size := headerBytes + int(binary.BigEndian.Uint16(stream[lengthOffset:]))
	if len(stream) < size {
		return nil
	}
	return stream[:size]
}

func encodeHeader(kind byte, length int) []byte {
	return slices.Concat([]byte{kind}, encodeInt(2, version12), encodeInt(2, length))
}

func (p *protection) takeSequence() []byte {
	p.sequence++
	return binary.BigEndian.AppendUint64(nil, p.sequence-1)
}

// makeNonce serves both versions, since the IV of TLS 1.2 ends where the counter begins.
func (p *protection) makeNonce(counter []byte) []byte {
	nonce := make([]byte, nonceBytes)
	copy(nonce, p.iv)
	subtle.XORBytes(nonce[saltBytes:], nonce[saltBytes:], counter)
	return nonce
}

// sealRecord appends one record to a stream.
func (p *protection) sealRecord(stream []byte, kind byte, content []byte) []byte {
	plainHeader := encodeHeader(kind, len(content))
	if p.aead == nil {
		return slices.Concat(stream, plainHeader, content)
	}
	sequence := p.takeSequence()
	// Seal grows a slice to the exact size, which would copy the whole stream for each record.
	stream = slices.Grow(stream, headerBytes+sequenceBytes+len(content)+p.aead.Overhead())
	if p.suite.version == version12 {
		stream = append(stream, encodeHeader(kind, sequenceBytes+len(content)+p.aead.Overhead())...)
		stream = append(stream, sequence...)
		return p.aead.Seal(stream, p.makeNonce(sequence), content, slices.Concat(sequence, plainHeader))
	}
	inner := slices.Concat(content, []byte{kind})
	header := encodeHeader(recordData, len(inner)+p.aead.Overhead())
	return p.aead.Seal(append(stream, header...), p.makeNonce(sequence), inner, header)
}

// openRecord decrypts a whole record, without modifying it.
func (p *protection) openRecord(record []byte) (kind byte, content []byte, err error) {
	header, payload := record[:headerBytes], record[headerBytes:]
	if p.aead == nil {
		return header[0], payload, nil
	}
	if p.suite.version == version12 {
		content, err = p.openPayload12(header[0], payload)
		return header[0], content, err
	}
	padded, err := p.aead.Open(nil, p.makeNonce(p.takeSequence()), payload, header)
	inner := bytes.TrimRight(padded, "\x00")
	if err != nil || len(inner) == 0 {
		return 0, nil, errCorrupt
	}
	return inner[len(inner)-1], inner[:len(inner)-1], nil
}

func (p *protection) openPayload12(kind byte, payload []byte) ([]byte, error) {
	length := len(payload) - sequenceBytes - p.aead.Overhead()
	if length < 0 {
		return nil, errCorrupt
	}
	authenticated := slices.Concat(p.takeSequence(), encodeHeader(kind, length))
	content, err := p.aead.Open(nil, p.makeNonce(payload[:sequenceBytes]), payload[sequenceBytes:], authenticated)
	if err != nil {
		return nil, errCorrupt
	}
	return content, nil
}

// must is for calls whose arguments are valid by construction.
func must[T any](value T, err error) T {
	if err != nil {
		panic("simtls: " + err.Error())
	}
	return value
}
