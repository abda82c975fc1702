package load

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

	"github.com/seedbed-sim/seedbed/guest/world/internal/placeholders"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
)

// Request is the template of an operation's HTTP request, and of its response. world.Request documents the fields.
type Request struct {
	Method, Path, Body, Answer string
	Header                     map[string]string
	Extract                    Extract
}

// Extract locates the value in the response to a read, by one of JSON and Regexp.
type Extract struct {
	JSON     string
	Regexp   *regexp.Regexp
	Optional bool // a response without a match means that the key is absent
}

// ListPlaceholders returns those that the request of an operation can use.
func ListPlaceholders(o *workload.Operation) []string {
	list := []string{"{key}"}
	switch {
	case o.Kind == "txn":
		return []string{"{txn}"}
	case o.Kind == "transfer":
		return []string{"{from}", "{to}", "{amount}"}
	case o.Kind == "cas":
		return append(list, "{value}", "{old}")
	case o.Value:
		return append(list, "{value}")
	}
	return list
}

// BuildRequest fills in the placeholders of an operation's request.
func (q Request) BuildRequest(host string, kind *workload.Operation, op *workload.Request) (*http.Request, error) {
	fill := placeholders.Scope{Value: func(name string) (string, bool) { return lookUpArgument(op, name) }}
	inPath := placeholders.Scope{Value: func(name string) (string, bool) {
		value, ok := lookUpArgument(op, name)
		return strings.ReplaceAll(url.QueryEscape(value), "+", "%20"), ok // right in a path and in a query
	}}
	body := q.Body
	for _, payload := range []string{"{value}", "{txn}"} {
		if body == "" && slices.Contains(ListPlaceholders(kind), payload) && !strings.Contains(q.Path, payload) {
			body = payload
		}
	}
	r, err := http.NewRequest(q.Method, "http://"+host+inPath.Expand(q.Path), strings.NewReader(fill.Expand(body)))
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		r.Header.Set(name, fill.Expand(q.Header[name]))
	}
	return r, nil
}

// lookUpArgument returns the value of a placeholder in a request.
func lookUpArgument(op *workload.Request, name string) (string, bool) {
	switch name {
	case "key", "from":
		return op.Key, true
	case "value":
		return op.Value, true
	case "old":
		return op.Old, true
	case "to":
		return op.To, true
	case "amount":
		return strconv.FormatInt(op.Amount, 10), true
	case "txn":
		steps, _ := json.Marshal(op.Steps) // strings always encode
		return string(steps), true
	}
	return "", false
}

// Mentions reports whether the request, or the form of its response, uses a placeholder.
func (q Request) Mentions(placeholder string) bool {
	texts := slices.AppendSeq([]string{q.Path, q.Body, q.Answer, q.Extract.JSON}, maps.Values(q.Header))
	if q.Extract.Regexp != nil {
		texts = append(texts, q.Extract.Regexp.String())
	}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, placeholder) })
}

// IsSet reports whether it has a path or a pattern.
func (e Extract) IsSet() bool { return e.JSON != "" || e.Regexp != nil }

// parseResponse finds the value in the body of a successful read. Clients never write an empty value, so that means absent. An error
// completes the sentence "the body …".
func (q Request) parseResponse(kind *workload.Operation, key, body string) (workload.Result, error) {
	text, err := strings.TrimSpace(body), error(nil)
	switch {
	case text == "":
	case q.Extract.IsSet():
		text, err = q.Extract.apply(key, text)
	case q.Answer != "":
		text, err = applyTemplate(strings.ReplaceAll(q.Answer, "{key}", key), text)
	}
	if text == "" || text == "null" || err != nil { // a nil slice or pointer, as encoding/json writes it
		return workload.Result{OK: true}, err
	}
	return parseResult(kind.Returns, text)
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
		value, found = capture(e.Regexp, key, body)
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

// parseResult tells a response in an undeclared format from a wrong value. Anything else is left to the checker: a corrupted value
// is a finding.
func parseResult(shape workload.Shape, text string) (result workload.Result, err error) {
	result.OK = true
	switch isJSON := json.Valid([]byte(text)); shape {
	case workload.Number, workload.Token:
		if result.Number, err = strconv.ParseInt(text, 10, 64); err != nil && shape == workload.Number {
			return result, errors.New("holds no integer where the count is expected")
		}
	case workload.Balances:
		if json.Unmarshal([]byte(text), &result.Balances) != nil {
			return result, errors.New(`is not a JSON object of balances, such as {"a": 5, "b": -5}`)
		}
	case workload.Reads:
		var reads []json.RawMessage
		if json.Unmarshal([]byte(text), &reads) != nil {
			return result, errors.New("is not a JSON array with a value for each read")
		}
		for _, read := range reads {
			value, _ := lookUpJSON(read, ".")
			result.Values = append(result.Values, value)
		}
	case workload.Elements:
		if result.Value = text; isJSON && strings.Contains(text, "{") {
			return result, errors.New("holds a JSON object where a list of values is expected")
		}
	default:
		if result.Value = text; isJSON && strings.ContainsAny(text[:1], `{["`) {
			return result, errors.New("holds JSON where a plain value is expected")
		}
	}
	return result, nil
}
