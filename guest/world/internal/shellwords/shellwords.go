// Package shellwords converts between a command line and its arguments.
package shellwords

import (
	"encoding/json"
	"fmt"
	"strings"
)

const blanks = " \t\r\n"

// Split splits a command line with the quoting rules of a shell, and expands nothing. Two exceptions keep arguments intact
// that never needed quotes here: a backslash is literal unless a quote or a blank follows (as in \d+), and a JSON object or array
// without blanks keeps its quotes.
func Split(text string) (words []string, err error) {
	for text = strings.TrimLeft(text, blanks); text != ""; text = strings.TrimLeft(text, blanks) {
		var word string
		if word, text, err = cutWord(text); err != nil {
			return nil, err
		}
		words = append(words, word)
	}
	return words, nil
}

func cutWord(text string) (word, rest string, err error) {
	plain := text
	if end := strings.IndexAny(text, blanks); end >= 0 {
		plain = text[:end]
	}
	if start := strings.IndexAny(plain, `{["'`); start >= 0 && plain[start] != '"' && json.Valid([]byte(plain[start:])) {
		return plain, text[len(plain):], nil
	}
	var b strings.Builder
	var quote byte // that is open
	for i := 0; i < len(text); i++ {
		escapable := blanks + `"'`
		if quote == '"' {
			escapable = "\"\\$`"
		}
		switch c := text[i]; {
		case c == '\\' && quote != '\'' && i+1 < len(text) && strings.IndexByte(escapable, text[i+1]) >= 0:
			i++
			b.WriteByte(text[i])
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == 0 && strings.IndexByte(blanks, c) >= 0:
			return b.String(), text[i:], nil
		default:
			b.WriteByte(c)
		}
	}
	if quote != 0 {
		return "", "", fmt.Errorf(`the quote %c is not closed: close it, or write \%[1]c for the character itself`, quote)
	}
	return b.String(), "", nil
}

// Join is the inverse of Split, for showing a command line.
func Join(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		if quoted[i] = word; word == "" || strings.ContainsAny(word, blanks+`"'\`) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
