package redis

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// Command is the fact that a server has answered a command of a program, or that the connection has ended first.
type Command struct {
	Client, Server sim.NodeID
	Connection     int      // counts the service's connections from 1
	Transaction    int      // counts the connection's transactions, from WATCH or MULTI to their end, from 1; 0 outside of them
	Name           string   // in upper case
	Args           []string // abbreviated, and without passwords
	// At most one of Reply and Error is set. With neither, the outcome is unknown.
	Reply string // abbreviated, such as OK, QUEUED, 3, (nil) or ["a" "b"]
	Error string
	// Wrote says that the command may have changed data. In a transaction, only EXEC does.
	Wrote bool
}

// String omits the numbers, since views show those of package wire, which counts all connections of a run.
func (c Command) String() string {
	return c.formatRequest() + " → " + cmp.Or(c.Reply, c.Error, "no answer")
}

// formatRequest writes the command as it would be typed into redis-cli.
func (c Command) formatRequest() string {
	words := append([]string{c.Name}, c.Args...)
	for i, word := range words {
		if quoted := strconv.Quote(word); word == "" || strings.Contains(word, " ") || quoted != `"`+word+`"` {
			words[i] = quoted
		}
	}
	return strings.Join(words, " ")
}

// Facts stay in the trace, so their size is bounded.
const (
	maxFactArgs  = 24
	maxFactBytes = 200 // of an argument, and roughly of a reply
	ellipsis     = "…"
)

func abbreviate(s string) string {
	if len(s) > maxFactBytes {
		return s[:maxFactBytes] + ellipsis
	}
	return s
}

func abbreviateArgs(name string, args []string) (kept []string) {
	limit := maxFactArgs
	switch name {
	case "AUTH":
		limit = 0
	case "HELLO", "ACL":
		limit = 1
	}
	for i, arg := range args {
		if i == limit {
			return append(kept, ellipsis)
		}
		kept = append(kept, abbreviate(arg))
	}
	return kept
}

func appendReply(b []byte, v value) []byte {
	switch {
	case v.kind == nullKind:
		return append(b, "(nil)"...)
	case v.kind == stringKind || v.kind == verbatimKind:
		return strconv.AppendQuote(b, abbreviate(v.text))
	case !v.isAggregate():
		return append(b, harness.Printable(abbreviate(v.text))...)
	}
	b = append(b, '[')
	for i, element := range v.elements {
		if i > 0 {
			b = append(b, ' ')
		}
		if len(b) > maxFactBytes {
			return append(b, ellipsis+"]"...)
		}
		b = appendReply(b, element)
	}
	return append(b, ']')
}

// housekeeping are the commands whose success does not show that a program uses the server.
var housekeeping = []string{"AUTH", "CLIENT", "COMMAND", "DISCARD", "HELLO", "MULTI", "PING", "QUIT", "RESET", "SELECT", "SENTINEL"}

func (c *cluster) reportCommand(command Command) {
	c.proxy.Env.Emit(command)
	switch code := errorCode(command.Error); {
	case command.Name == "CLIENT" || code == "NOSCRIPT": // libraries expect these errors
	case command.Error != "":
		c.run.Contents.Add(errorPrefix(c.name)+code, 1)
	case command.Reply != "" && !slices.Contains(housekeeping, command.Name) && slices.Contains(c.servers, command.Server):
		c.run.Situation(commandSucceeds(c.name))()
	}
	for _, f := range c.onCommand {
		f(command)
	}
}

// errorCode returns the first word of an error, unless a script has put data there.
func errorCode(message string) string {
	code, _, _ := strings.Cut(message, " ")
	if strings.ContainsFunc(code, func(r rune) bool { return r < 'A' || r > 'Z' }) {
		return "ERR"
	}
	return code
}
