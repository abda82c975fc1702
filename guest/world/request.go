package world

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// buildRequest fills in the placeholders of an operation's request.
func (q Request) buildRequest(host string, kind *operation, op nemesis.Op) (*http.Request, error) {
	fill := strings.NewReplacer("{key}", op.Key, "{value}", op.Value, "{old}", op.Arg)
	inPath := strings.NewReplacer("{key}", url.PathEscape(op.Key), "{value}", url.QueryEscape(op.Value), "{old}", url.QueryEscape(op.Arg))
	body := q.Body
	if body == "" && kind.Value && !strings.Contains(q.Path, "{value}") {
		body = "{value}"
	}
	r, err := http.NewRequest(q.Method, "http://"+host+inPath.Replace(q.Path), strings.NewReader(fill.Replace(body)))
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		r.Header.Set(name, fill.Replace(q.Header[name]))
	}
	return r, nil
}

// mentions reports whether the request, or the form of its response, uses a placeholder.
func (q Request) mentions(placeholder string) bool {
	texts := slices.AppendSeq([]string{q.Path, q.Body, q.Answer, q.Extract.JSON}, maps.Values(q.Header))
	if q.Extract.Regexp.Regexp != nil {
		texts = append(texts, q.Extract.Regexp.String())
	}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, placeholder) })
}

// hasKeys is false for a server with a single register, set or counter.
func (c Clients) hasKeys() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Operations)), func(q Request) bool { return q.mentions("{key}") })
}

func (e Extract) isSet() bool { return e.JSON != "" || e.Regexp.Regexp != nil }

// parseResponse finds the value in the body of a successful read. Clients never write an empty value, so that means absent. An error
// completes the sentence "the body …".
func (q Request) parseResponse(kind *operation, key, body string) (answer, error) {
	text, err := strings.TrimSpace(body), error(nil)
	switch {
	case text == "":
	case q.Extract.isSet():
		text, err = q.Extract.apply(key, text)
	case q.Answer != "":
		text, err = applyTemplate(strings.ReplaceAll(q.Answer, "{key}", key), text)
	}
	if text == "" || text == "null" || err != nil { // a nil slice or pointer, as encoding/json writes it
		return answer{}, err
	}
	return answer{text, true}, kind.fits(text)
}

func applyTemplate(template, body string) (string, error) {
	before, after, _ := strings.Cut(strings.TrimSpace(template), "{value}")
	value, starts := strings.CutPrefix(body, before)
	value, ends := strings.CutSuffix(value, after)
	if !starts || !ends {
		return "", fmt.Errorf("does not fit the template %s", template)
	}
	return value, nil
}

func (e Extract) apply(key, body string) (value string, err error) {
	var found bool
	if e.JSON != "" {
		if !json.Valid([]byte(body)) {
			return "", errors.New("is not JSON")
		}
		value, found = lookUpJSON([]byte(body), strings.ReplaceAll(e.JSON, "{key}", key))
		err = fmt.Errorf("has no field %s", e.JSON)
	} else {
		value, found = capture(e.Regexp.Regexp, key, body)
		err = fmt.Errorf("does not match %s", e.Regexp)
	}
	if found || e.Optional {
		return value, nil
	}
	return "", fmt.Errorf("%w (add optional: true if that means absent)", err)
}

// lookUpJSON follows a dotted path through valid JSON. It returns a string unquoted, and any other value as JSON.
func lookUpJSON(value json.RawMessage, path string) (text string, found bool) {
	for _, step := range strings.FieldsFunc(path, func(c rune) bool { return c == '.' || c == '[' || c == ']' }) {
		var object map[string]json.RawMessage
		var array []json.RawMessage
		index, notIndex := strconv.Atoi(step)
		switch {
		case bytes.Equal(value, []byte("null")):
			return "", true
		case json.Unmarshal(value, &object) == nil && object[step] != nil:
			value = object[step]
		case notIndex == nil && json.Unmarshal(value, &array) == nil && index >= 0 && index < len(array):
			value = array[index]
		default:
			return "", false
		}
	}
	if json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	return text, true
}

// capture returns the first group of the first match that is not empty.
func capture(pattern *regexp.Regexp, key, body string) (text string, found bool) {
	if source := pattern.String(); strings.Contains(source, "{key}") {
		var err error
		if pattern, err = regexp.Compile(strings.ReplaceAll(source, "{key}", regexp.QuoteMeta(key))); err != nil {
			return "", false
		}
	}
	groups := pattern.FindStringSubmatch(body)
	if groups == nil {
		return "", false
	}
	return cmp.Or(groups[1:]...), true
}

// The following tell a response in an undeclared format from a wrong value. Anything else is left to the checker: a corrupted
// value is a finding.

func fitsValue(text string) error {
	if strings.ContainsAny(text[:1], `{["`) && json.Valid([]byte(text)) {
		return errors.New("holds JSON where a plain value is expected")
	}
	return nil
}

func fitsElements(text string) error {
	if strings.Contains(text, "{") && json.Valid([]byte(text)) {
		return errors.New("holds a JSON object where a list of values is expected")
	}
	return nil
}

func fitsNumber(text string) error {
	if _, err := strconv.Atoi(text); err != nil {
		return errors.New("holds no integer where the count is expected")
	}
	return nil
}
