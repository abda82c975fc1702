package wire

import (
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/simtls"
)

// decodeTLS finds the messages of a connection to a simulated service, whose keys follow from its handshake. Those between programs
// stay encrypted.
func (d *decoder) decodeTLS() {
	up, down := simtls.Decrypt(d.up.data, d.down.data)
	if len(up) == 0 {
		return
	}
	plainUp, plainDown := newPlaintext(d.up.stream, up), newPlaintext(d.down.stream, down)
	inner := decode(&plainUp.stream, &plainDown.stream, d.port)
	if inner.protocol == TCP {
		return
	}
	d.adoptMessages(&d.up, "to", plainUp, inner.up.found)
	d.adoptMessages(&d.down, "from", plainDown, inner.down.found)
	d.protocol = inner.protocol
}

// plaintext is the decrypted form of a stream. It has no segments, and one entry of sent for each record.
type plaintext struct {
	stream
	records []simtls.Record
}

func newPlaintext(encrypted *stream, records []simtls.Record) *plaintext {
	p := &plaintext{stream{closed: encrypted.closed}, records}
	for _, r := range records {
		p.data = append(p.data, r.Data...)
		p.length = int64(len(p.data))
		p.sent = append(p.sent, advance{p.length, encrypted.sent[passing(encrypted.sent, int64(r.Start))].by})
	}
	return p
}

// adoptMessages adds the handshake, and then the messages of the plaintext. Each spans whole records, since the receiver can read
// no part of a record before it has all of it.
func (d *decoder) adoptMessages(dir *direction, preposition string, plain *plaintext, found []located) {
	d.decodeSizes(dir, preposition)
	if len(plain.records) == 0 {
		return
	}
	first, last := int64(plain.records[0].Start), int64(plain.records[len(plain.records)-1].End)
	dir.found = slices.DeleteFunc(dir.found, func(m located) bool { return m.end > first && m.start < last })
	for _, m := range found {
		end := dir.length + 1 // if the rest of it was never sent
		if m.end <= plain.length {
			end = int64(plain.findRecord(m.end - 1).End)
		}
		dir.found = append(dir.found, located{span{int64(plain.findRecord(m.start).Start), end}, m.Message})
	}
}

func (p *plaintext) findRecord(position int64) simtls.Record {
	return p.records[passing(p.sent, position)]
}
