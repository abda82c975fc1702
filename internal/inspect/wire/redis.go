package wire

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

// redisSession numbers the transactions of a connection. One lasts from WATCH or MULTI to its end.
type redisSession struct {
	transactions      int
	watching, queuing bool
}

// redisRead matches the names of commands that change nothing. Any unknown command may write.
var redisRead = regexp.MustCompile(`^(?:[HM]*GET(?:ALL|BIT)?|(?:GET|[LZX](?:REV)?)RANGE(?:BY\w+)?|H?(?:EXISTS|KEYS|VALS|P?TTL)|TYPE|XREAD|XPENDING|XINFO|` +
	`LINDEX|LPOS|[SZ](?:INTER|UNION|DIFF)|\w*(?:LEN|CARD|COUNT|SCAN|MEMBERS?|_RO)|ZM?SCORE|Z(?:REV)?RANK|DBSIZE|TIME|WAIT\w*)$`)

// describeCommand takes the name of a command and its arguments.
func (s *redisSession) describeCommand(words []string) *dbcall.Call {
	name, arguments := strings.ToUpper(words[0]), words[1:]
	call := &dbcall.Call{Role: dbcall.Control, Template: name}
	wasOpen := s.watching || s.queuing
	switch name {
	case "AUTH", "HELLO", "ACL", "CONFIG", "CLIENT", "SELECT", "PING", "INFO", "COMMAND", "SCRIPT", "SENTINEL", "REPLCONF", "QUIT":
		call.Role = dbcall.Overhead
		arguments = arguments[:min(len(arguments), 1)] // the others may be passwords
		if name == "AUTH" {
			arguments = nil
		}
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "MONITOR", "PSYNC", "SYNC":
		call.Role = dbcall.Overhead // no reply is paired with it
	case "WATCH":
		s.watching = true
	case "UNWATCH":
		s.watching = false
	case "MULTI":
		call.Role = dbcall.Begin
		s.queuing = true
	case "EXEC", "DISCARD", "RESET":
		call.Commits = name == "EXEC"
		*s = redisSession{transactions: s.transactions}
	default:
		call.Role = dbcall.Read
		if !redisRead.MatchString(name) {
			call.Role = dbcall.Write
			call.Commits = !s.queuing
		}
		arguments = describeArguments(call, arguments)
	}
	isOpen := s.watching || s.queuing
	if isOpen && !wasOpen {
		s.transactions++
	}
	if isOpen || wasOpen {
		call.Transaction = s.transactions
	}
	call.Text = strings.TrimSpace(name + " " + collect.Join(arguments, " ", formatRedisWord))
	return call
}

// describeArguments sets the keys and the arguments of a call, and returns the words to show.
func describeArguments(call *dbcall.Call, arguments []string) []string {
	const scriptRunes = 8
	call.Arguments = arguments
	call.Objects = arguments[:min(len(arguments), 1)]
	switch name := call.Template; {
	case len(arguments) >= 2 && (strings.HasPrefix(name, "EVAL") || strings.HasPrefix(name, "FCALL")):
		keys, _ := strconv.Atoi(arguments[1])
		call.Template += " " + arguments[0]
		call.Arguments = arguments[2:]
		call.Objects = call.Arguments[:min(max(keys, 0), len(call.Arguments))]
		if strings.HasPrefix(name, "EVAL") {
			return append([]string{printable(strings.TrimSpace(arguments[0]), scriptRunes)}, arguments[1:]...)
		}
	case strings.HasPrefix(name, "XREAD"):
		streams := arguments[1+slices.IndexFunc(arguments, func(a string) bool { return strings.EqualFold(a, "STREAMS") }):]
		call.Objects = streams[:len(streams)/2]
	}
	return arguments
}

func formatRedisWord(word string) string {
	const maxRunes = 60
	short := printable(word, maxRunes)
	if short == "" || strings.Contains(short, " ") {
		return `"` + short + `"`
	}
	return short
}

// recordReply completes a call.
func recordReply(call *dbcall.Call, reply *respValue) {
	const maxShown = 6
	call.Outcome = reply.describeReply()
	call.Failed = reply.kind == '-' || reply.kind == '!'
	if call.Failed || call.Role == dbcall.Overhead {
		return
	}
	call.Results = reply.scalars
	if n := len(reply.scalars); n > 0 && strings.IndexByte("*~%", reply.kind) >= 0 {
		call.Outcome += ": " + collect.Join(reply.scalars[:min(n, maxShown)], " ", formatRedisWord)
		if n > maxShown {
			call.Outcome += " …"
		}
	}
}
