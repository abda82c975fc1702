// Package dbcall describes SQL statements and Redis commands for the views of a trace. It parses no protocol.
package dbcall

// Call is a statement or a command with its outcome. Its strings may hold any bytes: clean them before printing.
type Call struct {
	Role        Role
	Transaction int  // counts the connection's transactions from 1; 0 outside any
	Commits     bool // the call asks the server to make its transaction's writes visible
	Failed      bool

	Text    string // with its parameters
	Outcome string // empty if the client was sent none

	Template  string   // equal for calls that differ only in their arguments
	Objects   []string // the tables or keys that it names
	Arguments []string // its parameters and literals
	Results   []string // the first values that it returned
}

// MaxValues is the number of Results after which a decoder keeps no more.
const MaxValues = 512

// Role is what a call does, as far as its text reveals.
type Role int

const (
	Overhead Role = iota // a login, a ping, or the preparation of a statement
	Begin                // without options
	Control              // any other call that begins or ends a transaction
	Read
	Write
)

// Exchange locates a call in the two streams of its connection. An empty span means that there is no such message: the server has
// not answered, or it has pushed the call.
type Exchange struct {
	Call
	Request, Response Span
	OneWay            bool // it is neither a request nor a response, and has one span
}

// Span is a range of bytes.
type Span struct{ Start, End int }

// PostgresDecoder is a service's configuration that can decode PostgreSQL's protocol. If views imported the codec, every module that
// tests only models would need pgx.
type PostgresDecoder interface {
	// DecodePostgres takes all that a client and its server have sent. It returns nil for another protocol.
	DecodePostgres(requests, responses []byte) []Exchange
}
