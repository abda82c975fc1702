package redis

import (
	"slices"
	"strings"
)

// tracker pairs the commands of a connection with their replies.
type tracker struct {
	origin        Command // the fields that all commands of the connection share
	writeCommands map[string]bool
	pending       []*request // oldest first

	// These follow the commands, which may be far ahead of the replies.
	transactions      int
	watching, queuing bool
	queuedWrite       bool

	// These follow the replies.
	subscriptions map[string]map[string]bool // by the command that subscribes, and by channel or pattern
	arraysArePush bool                       // RESP2 has no type for messages
}

// request is a command that awaits its reply.
type request struct {
	Command
	writes   bool // if it succeeds
	channels int  // that a command of the SUBSCRIBE family names, and the server has yet to confirm
}

func isScript(name string) bool { return name == "EVAL" || name == "EVALSHA" || name == "FCALL" }

func changesSubscriptions(name string) bool {
	return slices.Contains([]string{"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"}, name)
}

func (c Command) subcommand() string {
	if len(c.Args) == 0 {
		return ""
	}
	return strings.ToUpper(c.Args[0])
}

// trackCommand returns nil if replies can no longer be paired with commands after this one.
func (t *tracker) trackCommand(words []string) *request {
	r := &request{Command: t.origin, channels: len(words) - 1}
	r.Name = strings.ToUpper(abbreviate(words[0]))
	r.Args = abbreviateArgs(r.Name, words[1:])
	startsStream := slices.Contains([]string{"MONITOR", "SYNC", "PSYNC"}, r.Name)
	if startsStream || r.Name == "CLIENT" && r.subcommand() == "REPLY" || t.queuing && changesSubscriptions(r.Name) {
		return nil
	}
	isOfModule := strings.Contains(r.Name, ".") // such commands need not be in any category
	r.writes = t.writeCommands[r.Name] || t.writeCommands[r.Name+"|"+r.subcommand()] || isScript(r.Name) || isOfModule ||
		r.Name == "PUBLISH" || r.Name == "SPUBLISH"
	t.trackTransaction(r)
	t.pending = append(t.pending, r)
	return r
}

func (t *tracker) inTransaction() bool { return t.watching || t.queuing }

func (t *tracker) trackTransaction(r *request) {
	begins := !t.inTransaction() && (r.Name == "WATCH" || r.Name == "MULTI")
	if begins {
		t.transactions++
	}
	if begins || t.inTransaction() {
		r.Transaction = t.transactions
	}
	switch {
	case r.Name == "RESET", t.queuing && (r.Name == "EXEC" || r.Name == "DISCARD"):
		r.writes = r.Name == "EXEC" && t.queuedWrite
		t.watching = false
		t.queuing = false
		t.queuedWrite = false
	case t.queuing:
		t.queuedWrite = t.queuedWrite || r.writes
		r.writes = false
	case r.Name == "MULTI":
		t.queuing = true
	case r.Name == "WATCH" || r.Name == "UNWATCH":
		t.watching = r.Name == "WATCH"
	}
}

// trackReply returns the request that a value completes, or nil.
func (t *tracker) trackReply(v value) *request {
	if t.isPush(v) && !t.trackPush(v) || len(t.pending) == 0 {
		return nil
	}
	r := t.pending[0]
	t.pending = t.pending[1:]
	if v.isError() {
		r.Error = string(appendReply(nil, v))
		r.Wrote = isScript(r.Name) && r.writes && errorCode(v.text) != "NOSCRIPT" // a failed script is not rolled back
		return r
	}
	if r.Name == "RESET" {
		t.subscriptions = nil
		t.arraysArePush = false
	}
	r.Reply = string(appendReply(nil, v))
	r.Wrote = r.writes && (v.kind != nullKind || r.writesDespiteNull())
	return r
}

// writesDespiteNull is false where null means that nothing happened: an aborted EXEC, a failed SET NX, a pop from an empty list.
func (r *request) writesDespiteNull() bool {
	isGet := func(arg string) bool { return strings.EqualFold(arg, "GET") }
	return isScript(r.Name) || r.Name == "GETSET" || r.Name == "SET" && slices.ContainsFunc(r.Args, isGet)
}

func (t *tracker) isPush(v value) bool {
	if v.kind != arrayKind || len(v.elements) == 0 {
		return v.kind == pushKind
	}
	return t.arraysArePush && v.elements[0].text != "pong" || len(t.pending) > 0 && changesSubscriptions(t.pending[0].Name)
}

// trackPush reports whether a push is the last confirmation of the oldest request. There is one for each channel, and an UNSUBSCRIBE
// that names none applies to all.
func (t *tracker) trackPush(v value) bool {
	if len(v.elements) < 2 || len(t.pending) == 0 || !strings.EqualFold(v.elements[0].text, t.pending[0].Name) {
		return false
	}
	r, channel := t.pending[0], v.elements[1].text
	family := strings.Replace(r.Name, "UN", "", 1)
	if t.subscriptions == nil {
		t.subscriptions = map[string]map[string]bool{}
	}
	if t.subscriptions[family] == nil {
		t.subscriptions[family] = map[string]bool{}
	}
	channels := t.subscriptions[family]
	if family == r.Name {
		channels[channel] = true
	} else {
		delete(channels, channel)
	}
	if len(channels) == 0 {
		delete(t.subscriptions, family)
	}
	t.arraysArePush = v.kind == arrayKind && len(t.subscriptions) > 0
	r.channels--
	return r.channels == 0 || r.channels < 0 && len(channels) == 0
}
