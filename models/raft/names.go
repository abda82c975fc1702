package raft

import (
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// Aliases of the types that Raft shares with other protocols.
//
// Deprecated: Use the types in package replicated.
type (
	// Entry is one entry of the replicated log.
	Entry = replicated.Entry

	// Facts of members.
	BecameFollower     = replicated.BecameFollower
	BecamePreCandidate = replicated.BecamePreCandidate
	BecameCandidate    = replicated.BecameCandidate
	BecameLeader       = replicated.BecameLeader
	SteppedDown        = replicated.SteppedDown
	Voted              = replicated.Voted
	Appended           = replicated.Appended
	Truncated          = replicated.Truncated
	Committed          = replicated.Committed
	Applied            = replicated.Applied
	Recovered          = replicated.Recovered
	ReadServed         = replicated.ReadServed
	ReadRefused        = replicated.ReadRefused
	Stopped            = replicated.Stopped

	// Facts of services.
	DuplicateSuppressed = replicated.DuplicateSuppressed
	Logged              = replicated.Logged

	// Services and their clients.
	Op           = replicated.Op
	Via          = replicated.Via
	Session      = replicated.Session
	Request      = replicated.Request
	Response     = replicated.Response
	Status       = replicated.Status
	Call         = replicated.Call
	Client       = replicated.Client
	ClientConfig = replicated.ClientConfig
	KVKind       = replicated.KVKind
	KVOp         = replicated.KVOp
	KVResult     = replicated.KVResult
	LogKind      = replicated.LogKind
	LogOp        = replicated.LogOp
	LogResult    = replicated.LogResult
	Records      = replicated.Records
)

// Deprecated: Use the constants in package replicated.
const (
	WhyTerm   = replicated.WhyTerm
	WhyQuorum = replicated.WhyQuorum

	ViaLog       = replicated.ViaLog
	ViaReadIndex = replicated.ViaReadIndex

	Done      = replicated.Done
	NotLeader = replicated.NotLeader
	Unready   = replicated.Unready
	Stale     = replicated.Stale

	KVGet    = replicated.KVGet
	KVPut    = replicated.KVPut
	KVAppend = replicated.KVAppend
	KVCAS    = replicated.KVCAS
	KVDelete = replicated.KVDelete

	LogAppend = replicated.LogAppend
	LogRead   = replicated.LogRead
)

// Deprecated: Use [replicated.NewSession].
func NewSession(env sim.Env) Session { return replicated.NewSession(env) }

// Deprecated: Use [replicated.NewClient].
func NewClient(c ClientConfig) *Client { return replicated.NewClient(c) }
