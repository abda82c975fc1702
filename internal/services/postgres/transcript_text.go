package postgres

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

// datum is a parameter or a column's value, in the server's text format.
type datum struct {
	text string
	null bool
}

var numericLiteral = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

// String returns a short literal.
func (d datum) String() string {
	const maxBytes = 40 // a UUID fits
	switch short := abbreviateText(d.text, maxBytes); {
	case d.null:
		return "NULL"
	case numericLiteral.MatchString(short):
		return short
	default:
		return "'" + strings.ReplaceAll(short, "'", "''") + "'"
	}
}

func abbreviateText(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}

func formatTuple(values []datum) string { return "(" + collect.Join(values, ", ", datum.String) + ")" }

// chooseFormat applies the rule of Bind: no code means text, and a single code is for all values.
func chooseFormat(codes []int16, i int) int16 {
	if len(codes) == 0 {
		return pgproto3.TextFormat
	}
	return codes[min(i, len(codes)-1)]
}

func decodeDatum(types *pgtype.Map, oid uint32, format int16, raw []byte) datum {
	if raw == nil || format == pgproto3.TextFormat {
		return datum{text: string(raw), null: raw == nil}
	}
	switch known, found := types.TypeForOID(oid); {
	case oid == pgtype.JSONBOID && len(raw) > 0:
		raw = raw[1:] // the version of the format
	case found && oid != pgtype.ByteaOID && oid != pgtype.JSONOID: // payloads are mostly text, and should stay as they are
		if text := convertToText(types, known, raw); text != nil {
			return datum{text: string(text)}
		}
	}
	if utf8.Valid(raw) && !slices.Contains(raw, 0) {
		return datum{text: string(raw)}
	}
	return datum{text: `\x` + hex.EncodeToString(raw)}
}

// convertToText returns nil for a malformed value.
func convertToText(types *pgtype.Map, t *pgtype.Type, raw []byte) (text []byte) {
	if value, err := t.Codec.DecodeValue(types, t.OID, pgproto3.BinaryFormat, raw); err == nil {
		text, _ = types.Encode(t.OID, pgproto3.TextFormat, value, nil)
	}
	return text
}

// resultSet collects the rows of a statement.
type resultSet struct {
	count       int
	first, last []datum
	values      []string
}

func (r *resultSet) addRow(types *pgtype.Map, p *portal, m message) {
	var row pgproto3.DataRow
	_ = row.Decode(m.body())
	r.last = nil
	for i, raw := range row.Values {
		var oid uint32
		if i < len(p.columns) {
			oid = p.columns[i].DataTypeOID
		}
		r.last = append(r.last, decodeDatum(types, oid, chooseFormat(p.resultFormats, i), raw))
		if len(r.values) < dbcall.MaxValues {
			r.values = append(r.values, r.last[i].text)
		}
	}
	if r.count == 0 {
		r.first = r.last
	}
	r.count++
}

// describe returns the outcome of a statement with a tag such as "INSERT 0 1" or "COMMIT".
func (r *resultSet) describe(tag string) string {
	switch affected, err := strconv.Atoi(tag[strings.LastIndexByte(tag, ' ')+1:]); {
	case r.count > 2:
		return fmt.Sprintf("%d rows: %s … %s", r.count, formatTuple(r.first), formatTuple(r.last))
	case r.count == 2:
		return formatTuple(r.first) + ", " + formatTuple(r.last)
	case r.count == 1:
		return formatTuple(r.first)
	case err == nil:
		return wording.Plural(affected, "row")
	}
	return tag
}

// describeCommand puts a statement on one line, without comments. Its parameters take the place of $1, $2 and so on, unless it is
// too long: then they follow its beginning.
func describeCommand(c command, parameters []datum) dbcall.Call {
	const maxInlineBytes, maxPrefixBytes = 120, 70
	call := dbcall.Call{Commits: c.effect == commitsTransaction, Arguments: collect.Map(parameters, func(d datum) string { return d.text })}
	var plain, inlined strings.Builder
	var words []string
	for end, at := 0, 0; at < len(c.text); at = skipBlanks(c.text, end) {
		space := strings.Repeat(" ", min(at-end, 1))
		end = at + measureToken(c.text[at:])
		for c.text[at] == '$' && end < len(c.text) && isDigit(c.text[end]) {
			end++
		}
		token := c.text[at:end]
		word := strings.ToLower(token)
		if token[0] == '\'' || isDigit(token[0]) {
			call.Arguments = append(call.Arguments, strings.Trim(token, "'"))
			word = "?"
		}
		words = append(words, word)
		plain.WriteString(space + token)
		if n, _ := strconv.Atoi(token[1:]); token[0] == '$' && 1 <= n && n <= len(parameters) {
			token = parameters[n-1].String()
		}
		inlined.WriteString(space + token)
	}
	call.Text = inlined.String()
	if len(call.Text) > maxInlineBytes && len(parameters) > 0 {
		call.Text = abbreviateText(plain.String(), maxPrefixBytes) + " with " + formatTuple(parameters)
	} else if call.Text == "" {
		call.Text = "ping"
	}
	call.Role = chooseRole(c.effect, words)
	call.Template = strings.Join(words, " ")
	call.Objects = listTables(words)
	return call
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

func chooseRole(e effect, words []string) dbcall.Role {
	switch {
	case len(words) == 0:
		return dbcall.Overhead
	case e == noEffect:
		return dbcall.Read
	case e == writesRows || e == runsProcedure:
		return dbcall.Write
	case e == beginsTransaction && !slices.Contains(words, "isolation"):
		return dbcall.Begin
	}
	return dbcall.Control
}

// listTables returns the names that follow FROM and the like, without their schemas.
func listTables(words []string) (tables []string) {
	for i := 1; i < len(words); i++ {
		switch words[i-1] {
		case "from", "into", "update", "join", "copy", "truncate":
			for i+2 < len(words) && words[i+1] == "." {
				i += 2
			}
			if !slices.Contains([]string{"(", ")", "set", "skip", "nowait", "of", "stdin"}, words[i]) {
				tables = collect.AppendUnique(tables, strings.Trim(words[i], `"`))
			}
		}
	}
	return tables
}
