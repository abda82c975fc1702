package postgres

import (
	"regexp"
	"slices"
	"strings"
)

// command is one SQL statement, as far as its tokens reveal it. The proxy uses it to aim faults and to label events, so a wrong guess
// costs a fault or a label, and never changes a result.
type command struct {
	text   string
	offset int // of text in its query
	effect effect
	// extended says that it came in a Parse message, and not in a simple query.
	extended bool
}

type effect int

const (
	noEffect effect = iota
	beginsTransaction
	commitsTransaction
	abortsTransaction
	writesRows // or calls a function that may
	// runsProcedure may write too, but can commit by itself, which it cannot if further statements share its query.
	runsProcedure
)

// splitCommands returns the statements of a query, without empty ones.
func splitCommands(query string) (commands []command) {
	var tokens []string
	var start, end, depth int
	finish := func() {
		if len(tokens) > 0 {
			commands = append(commands, command{text: query[start:end], offset: start, effect: classifyTokens(tokens)})
		}
		tokens = tokens[:0]
	}
	for next := skipBlanks(query, 0); next < len(query); next = skipBlanks(query, next) {
		at := next
		next += measureToken(query[at:])
		token := strings.ToLower(query[at:next])
		switch {
		case token == ";" && depth == 0:
			finish()
			continue
		case token == "(", token == "case", token == "atomic" && slices.Contains(tokens, "begin"):
			depth++
		case token == ")", token == "end":
			depth = max(depth-1, 0)
		}
		if len(tokens) == 0 {
			start = at
		}
		end = next
		tokens = append(tokens, token)
	}
	finish()
	return commands
}

// skipBlanks returns the offset of the next byte that is neither white space nor in a comment.
func skipBlanks(query string, at int) int {
	for depth := 0; at < len(query); {
		switch rest := query[at:]; {
		case strings.HasPrefix(rest, "/*"):
			depth++
			at += 2
		case depth > 0 && strings.HasPrefix(rest, "*/"):
			depth--
			at += 2
		case depth > 0 || rest[0] <= ' ':
			at++
		case strings.HasPrefix(rest, "--"):
			at += measureThrough(rest, 0, "\n")
		default:
			return at
		}
	}
	return at
}

var (
	dollarQuote  = regexp.MustCompile(`^\$([\pL_][\pL\d_]*)?\$`)
	escapeString = regexp.MustCompile(`(?s)^[eE]'([^'\\]|\\.|'')*'?`)
)

// measureToken returns the length of the first token, which is at least 1. A doubled quote begins a new token.
func measureToken(text string) int {
	switch first := text[0]; {
	case first == '\'' || first == '"':
		return measureThrough(text, 1, text[:1])
	case first == '$':
		tag := dollarQuote.FindString(text)
		return max(measureThrough(text, len(tag), tag), 1)
	case strings.HasPrefix(text, "e'") || strings.HasPrefix(text, "E'"):
		return len(escapeString.FindString(text))
	}
	length := 0
	for length < len(text) && isWordByte(text[length]) {
		length++
	}
	return max(length, 1)
}

func measureThrough(text string, from int, closing string) int {
	if i := strings.Index(text[from:], closing); i >= 0 {
		return from + i + len(closing)
	}
	return len(text)
}

func isWordByte(b byte) bool {
	return b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b >= '0' && b <= '9' || b == '_' || b == '$' || b >= 0x80
}

func classifyTokens(tokens []string) effect {
	switch tokens[0] {
	case "begin", "start":
		return beginsTransaction
	case "commit", "end":
		if slices.Contains(tokens, "prepared") {
			return runsProcedure
		}
		return commitsTransaction
	case "rollback", "abort":
		if !slices.Contains(tokens, "to") {
			return abortsTransaction
		}
	case "insert", "update", "delete", "merge", "truncate", "execute":
		return writesRows
	case "call", "do":
		return runsProcedure
	case "copy":
		if slices.Contains(tokens, "stdin") {
			return writesRows
		}
	case "with", "select":
		if mayWrite(tokens) {
			return writesRows
		}
	}
	return noEffect
}

// readOnlyCalls are the usual words before a parenthesis that name no function of the application.
var readOnlyCalls = strings.Fields("select from as in and or not where cast array exists coalesce now version current_schema " +
	"current_database current_setting set_config unnest generate_series")

// mayWrite recognizes data-modifying WITH clauses, SELECT f(…) and SELECT … FROM f(…).
func mayWrite(tokens []string) bool {
	hasFrom := slices.Contains(tokens, "from")
	for i := 1; i < len(tokens); i++ {
		previous := tokens[i-1]
		switch tokens[i] {
		case "insert", "update", "delete", "merge":
			if previous == "(" || previous == ")" {
				return true
			}
		case "(":
			isCall := isWordByte(previous[0]) && !slices.Contains(readOnlyCalls, previous) && !strings.HasPrefix(previous, "pg_")
			if isCall && (!hasFrom || i >= 2 && (tokens[i-2] == "from" || tokens[i-2] == ".")) {
				return true
			}
		}
	}
	return false
}
