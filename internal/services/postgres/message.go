package postgres

import (
	"encoding/binary"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// message is a whole message of the protocol: its type, its length and its body.
type message []byte

const (
	lengthBytes = 4
	headerBytes = 1 + lengthBytes
)

// The types of a client's messages.
const (
	queryMessage        = 'Q'
	parseMessage        = 'P'
	bindMessage         = 'B'
	executeMessage      = 'E'
	closeMessage        = 'C'
	syncMessage         = 'S'
	functionCallMessage = 'F'
	copyDataMessage     = 'd'
	copyDoneMessage     = 'c'
	copyFailMessage     = 'f'
)

// The types of a server's messages.
const (
	backendKeyMessage     = 'K'
	rowDescriptionMessage = 'T'
	dataRowMessage        = 'D'
	completeMessage       = 'C'
	emptyQueryMessage     = 'I'
	suspendedMessage      = 's'
	errorMessage          = 'E'
	copyInMessage         = 'G'
	copyBothMessage       = 'W'
	readyMessage          = 'Z'
)

// idleStatus in a ReadyForQuery means that no transaction is open.
const idleStatus = 'I'

func (m message) kind() byte   { return m[0] }
func (m message) body() []byte { return m[headerBytes:] }

// peekMessage returns the first message, or nil if it is incomplete. An impossible length yields a bare header, for the server to refuse.
func peekMessage(input []byte) message {
	if len(input) < headerBytes {
		return nil
	}
	length := max(int(int32(binary.BigEndian.Uint32(input[1:]))), lengthBytes)
	if len(input) <= length {
		return nil
	}
	return input[: 1+length : 1+length]
}

func encodeMessage(m pgproto3.Message) message {
	encoded, _ := m.Encode(nil) // it fails only beyond 1 GiB
	return encoded
}

// encodeStartup takes names and values in turn. pgproto3 would write them in the random order of a map.
func encodeStartup(parameters ...string) []byte {
	body := binary.BigEndian.AppendUint32(nil, pgproto3.ProtocolVersion30)
	body = append(body, strings.Join(parameters, "\x00")+"\x00\x00"...)
	return append(binary.BigEndian.AppendUint32(nil, uint32(lengthBytes+len(body))), body...)
}
