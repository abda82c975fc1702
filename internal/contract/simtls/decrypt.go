package simtls

import (
	"bytes"

	"github.com/seedbed-sim/seedbed/internal/contract/authority"
)

// Record is application data, with the range of its stream that carried it.
type Record struct {
	Start, End int
	Data       []byte // not empty
}

// Decrypt returns the application data of a recorded connection, as far as its streams have whole records. It returns nothing unless
// a Server completed the handshake. It recovers the keys by replaying the client's stream to a new Server.
func Decrypt(fromClient, fromServer []byte) (up, down []Record) {
	var s *Server
	s = newServer(func(string) authority.Certificate { return s.readRecordedCertificate(fromServer) })
	consumed := 0
	for !s.established {
		record := peekRecord(fromClient[consumed:])
		if record == nil {
			return nil, nil
		}
		consumed += len(record)
		_, err := s.Receive(nil, record)
		if err != nil || !bytes.HasPrefix(fromServer, s.output) {
			return nil, nil
		}
	}
	return s.in.openStream(fromClient, consumed), s.out.openStream(fromServer, len(s.output))
}

// readRecordedCertificate returns the certificate in the record that s is about to reproduce, or nil.
func (s *Server) readRecordedCertificate(fromServer []byte) authority.Certificate {
	rest, matches := bytes.CutPrefix(fromServer, s.output)
	record := peekRecord(rest)
	if !matches || record == nil {
		return nil
	}
	out := s.out // a copy, which leaves the sequence number unused
	_, message, err := out.openRecord(record)
	if err != nil {
		return nil
	}
	p := newParser(message)
	p.readInt(1) // the type
	body := p.readVector(3)
	if s.suite.version == version13 {
		body.readVector(1) // the context
	}
	return body.readVector(3).readVector(3).rest
}

func (p *protection) openStream(stream []byte, start int) (records []Record) {
	for {
		record := peekRecord(stream[start:])
		if record == nil {
			return records
		}
		kind, content, err := p.openRecord(record)
		switch {
		case err != nil:
			return records
		case kind == recordHandshake: // only a KeyUpdate can follow the handshake
			p.updateKey()
		case kind == recordData && len(content) > 0:
			records = append(records, Record{start, start + len(record), content})
		}
		start += len(record)
	}
}
