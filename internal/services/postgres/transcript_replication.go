package postgres

import (
	"bytes"
	"fmt"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

// The first bytes of the CopyData messages of a replication stream.
const (
	walData      = 'w'
	statusUpdate = 'r'
)

const lsnBytes, timestampBytes, oidBytes = 8, 8, 4

// readReplication decodes the changes that the server streams, and the positions that the client acknowledges.
func (t *transcript) readReplication() {
	tables := map[uint64]string{}
	for m := t.responses.peek(); m != nil && m.kind() == copyDataMessage; m = t.responses.peek() {
		fields := fieldReader(t.responses.read().body())
		call := dbcall.Call{Text: "keepalive"}
		if fields.readNumber(1) == walData {
			position := fields.readLSN()
			fields.readBytes(lsnBytes + timestampBytes)
			call = describeChange(fields, tables)
			call.Text = "WAL " + position + ": " + call.Text
		}
		t.addOneWay(&t.responses, call)
	}
	flushed := ""
	for m := t.requests.peek(); m != nil && m.kind() == copyDataMessage; m = t.requests.peek() {
		fields := fieldReader(t.requests.read().body())
		call := dbcall.Call{Text: "keepalive"}
		if fields.readNumber(1) == statusUpdate {
			fields.readLSN() // written, which does not move a slot
			if position := fields.readLSN(); position != flushed {
				flushed = position
				call = dbcall.Call{Role: dbcall.Control, Text: "acknowledge WAL up to " + position}
			}
		}
		t.addOneWay(&t.requests, call)
	}
}

// describeChange understands version 1 of pgoutput, and plugins that write text. tables has the names that the stream has announced.
func describeChange(fields fieldReader, tables map[uint64]string) dbcall.Call {
	size := wording.Plural(len(fields), "byte")
	if bytes.IndexByte(fields, 0) < 0 {
		return dbcall.Call{Role: dbcall.Read, Text: string(fields), Template: "change", Results: []string{string(fields)}}
	}
	switch kind := fields.readNumber(1); kind {
	case 'B':
		return dbcall.Call{Text: "begin"}
	case 'C':
		return dbcall.Call{Text: "commit"}
	case 'R':
		oid := fields.readNumber(oidBytes)
		fields.readString() // the schema
		tables[oid] = fields.readString()
		return dbcall.Call{Text: "the columns of " + tables[oid]}
	case 'I', 'U', 'D':
		table, known := tables[fields.readNumber(oidBytes)]
		if !known {
			break
		}
		var row []datum
		for len(fields) > 0 { // an update may have the old row first
			row = fields.readTuple()
		}
		action := map[uint64]string{'I': "insert into ", 'U': "update ", 'D': "delete from "}[kind] + table
		return dbcall.Call{
			Role: dbcall.Read, Text: action + " " + formatTuple(row), Template: action, Objects: []string{table},
			Results: collect.Map(row, func(d datum) string { return d.text }),
		}
	}
	return dbcall.Call{Text: size}
}

// fieldReader is the unread part of a message. Beyond its end it yields zero values.
type fieldReader []byte

func (r *fieldReader) readBytes(n uint64) []byte {
	field := (*r)[:min(n, uint64(len(*r)))]
	*r = (*r)[len(field):]
	return field
}

func (r *fieldReader) readNumber(size uint64) (n uint64) {
	for _, b := range r.readBytes(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (r *fieldReader) readLSN() string {
	lsn := r.readNumber(lsnBytes)
	return fmt.Sprintf("%X/%X", lsn>>32, uint32(lsn))
}

func (r *fieldReader) readString() string {
	text, rest, _ := bytes.Cut(*r, []byte{0})
	*r = rest
	return string(text)
}

func (r *fieldReader) readTuple() (row []datum) {
	r.readBytes(1) // whether it is a key, an old row or a new one
	for columns := r.readNumber(2); columns > 0 && len(*r) > 0; columns-- {
		switch r.readNumber(1) {
		case 'n':
			row = append(row, datum{null: true})
		case 'u':
			row = append(row, datum{text: "(unchanged)"})
		default:
			row = append(row, datum{text: string(r.readBytes(r.readNumber(lengthBytes)))})
		}
	}
	return row
}
