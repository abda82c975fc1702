package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Maelstrom validates each line against the schema in its net.clj, and each successful answer but init_ok against the schema of
// its request (client.clj). The schemas are closed: they reject fields that they do not list. Errors may have any fields.

// object is a JSON object with its field names as they were written. Decoding into a struct would ignore their case.
type object map[string]json.RawMessage

// unknownField returns the first field, in sorted order, that is not among the allowed ones.
func (o object) unknownField(allowed []string) (name string, found bool) {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if !slices.Contains(allowed, name) {
			return name, true
		}
	}
	return "", false
}

// shape is the type that a field of an answer must have. The zero shape accepts anything.
type shape struct {
	example string
	fits    func(v json.RawMessage) bool
}

// Null passes for an empty list or map, as Go encodes nil that way. Maelstrom accepts it for lists. For maps it only counts
// the operation as indeterminate, which does not fail a test.
var (
	anInteger = shape{"an integer", isInteger}
	aList     = shape{"a list", func(v json.RawMessage) bool { return v[0] == '[' || v[0] == 'n' }}
	offsetMap = shape{`a map such as {"1": 7}`, func(v json.RawMessage) bool {
		return json.Unmarshal(v, new(map[string]int64)) == nil
	}}
	recordMap = shape{`a map such as {"1": [[offset, msg]]}, with integer offsets`, isRecordMap}
)

func isInteger(v json.RawMessage) bool {
	_, err := strconv.ParseInt(string(bytes.TrimSpace(v)), 10, 64)
	return err == nil
}

func isRecordMap(v json.RawMessage) bool {
	var logs map[string][][]json.RawMessage
	if json.Unmarshal(v, &logs) != nil {
		return false
	}
	for _, records := range logs {
		if slices.ContainsFunc(records, func(r []json.RawMessage) bool { return len(r) != 2 || !isInteger(r[0]) }) {
			return false
		}
	}
	return true
}

// checkAnswer returns what is wrong with the body of a successful answer, as a clause about the message; "" if nothing is.
func (k *rpc) checkAnswer(body object) string {
	allowed := []string{"type", "in_reply_to", "msg_id"}
	if k.answer != "" {
		allowed = append(allowed, k.answer)
	}
	value, id := body[k.answer], body["msg_id"]
	switch name, unknown := body.unknownField(allowed); {
	case k.answer != "" && value == nil:
		return "without " + k.answer
	case unknown:
		return fmt.Sprintf("that has the field %q, but Maelstrom allows only %s", name, strings.Join(allowed, ", "))
	case id != nil && !isInteger(id):
		return "whose msg_id is not an integer"
	case k.shape.fits != nil && !k.shape.fits(value):
		return fmt.Sprintf("whose %s is not %s", k.answer, k.shape.example)
	}
	return ""
}
