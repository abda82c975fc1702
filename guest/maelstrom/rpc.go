package maelstrom

import (
	"bytes"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
)

// rpc is the request and the reply of one operation.
type rpc struct {
	name string // the type of the request
	// encode returns the fields of the request, and the value of its Call. Nil: it has neither.
	encode func(r *workload.Request) (fields map[string]any, value any)
	keyed  bool   // its Call has a Key
	answer string // the field of the reply; empty if it has none
	shape  shape  // of that field
	// decode converts that field, which has its shape. It is false if the field does not fit the request.
	decode func(r *workload.Request, field json.RawMessage) (workload.Result, bool)
	// finds gives the result of the errors that reveal a key's state. Nil: they are failures.
	finds func(code int) workload.Result
}

// acknowledged is a request whose reply has nothing in it.
var acknowledged rpc

var (
	broadcastMessages = map[string]*rpc{
		"add":  {name: "broadcast", encode: encodeValueAs("message")},
		"read": {name: "read", answer: "messages", shape: aList, decode: decodeElements},
	}
	setMessages = map[string]*rpc{
		"add":  {name: "add", encode: encodeValueAs("element")},
		"read": {name: "read", answer: "value", shape: aList, decode: decodeElements},
	}
	counterMessages = map[string]*rpc{
		"add":  {name: "add", encode: func(r *workload.Request) (map[string]any, any) { return oneField("delta", r.Amount) }},
		"read": {name: "read", answer: "value", shape: anInteger, decode: decodeNumber},
	}
	echoMessages = map[string]*rpc{"echo": {name: "echo", encode: encodeValueAs("echo"), answer: "echo", decode: decodeValue}}
	idMessages   = map[string]*rpc{"generate": {name: "generate", answer: "id", decode: decodeValue}}

	registerMessages = map[string]*rpc{
		"read": {
			name: "read", keyed: true, answer: "value", decode: decodeValue, finds: func(int) workload.Result { return workload.Result{} },
			encode: func(r *workload.Request) (map[string]any, any) { return map[string]any{"key": numberOf(r.Key)}, nil },
		},
		"write": {name: "write", keyed: true, encode: func(r *workload.Request) (map[string]any, any) {
			return map[string]any{"key": numberOf(r.Key), "value": numberOf(r.Value)}, numberOf(r.Value)
		}},
		"cas": {
			name: "cas", keyed: true,
			encode: func(r *workload.Request) (map[string]any, any) {
				from, to := numberOf(r.Old), numberOf(r.Value)
				return map[string]any{"key": numberOf(r.Key), "from": from, "to": to}, []int{from, to}
			},
			decode: func(*workload.Request, json.RawMessage) (workload.Result, bool) {
				return workload.Result{OK: true}, true
			},
			finds: func(code int) workload.Result {
				if code == noSuchKey {
					return workload.Result{Value: absentKey}
				}
				return workload.Result{}
			},
		},
	}

	kafkaMessages = map[string]*rpc{
		"append": {name: "send", answer: "offset", shape: anInteger, decode: decodeNumber, encode: func(r *workload.Request) (map[string]any, any) {
			return map[string]any{"key": r.Key, "msg": numberOf(r.Value)}, []any{r.Key, numberOf(r.Value)}
		}},
		"poll":   {name: "poll", encode: encodeOffsets, answer: "msgs", shape: recordMap, decode: decodeRecords},
		"commit": {name: "commit_offsets", encode: encodeOffsets},
		"committed": {
			name: "list_committed_offsets", answer: "offsets", shape: offsetMap, decode: decodeOffsets,
			encode: func(r *workload.Request) (map[string]any, any) {
				return oneField("keys", collect.Map(r.Positions(), func(p workload.Position) string { return p.Key }))
			},
		},
	}
)

var numberOf = workload.ParseNumber

func oneField(name string, value any) (map[string]any, any) {
	return map[string]any{name: value}, value
}

func encodeValueAs(field string) func(r *workload.Request) (map[string]any, any) {
	return func(r *workload.Request) (map[string]any, any) { return oneField(field, json.RawMessage(r.Value)) }
}

func encodeOffsets(r *workload.Request) (map[string]any, any) {
	offsets := map[string]int64{}
	for _, p := range r.Positions() {
		offsets[p.Key] = p.Offset
	}
	return oneField("offsets", offsets)
}

// canonical returns the same text for equal JSON values, however they are spelled.
func canonical(raw json.RawMessage) string {
	var v any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber() // a float64 would merge large ids
	if decoder.Decode(&v) != nil {
		return string(raw)
	}
	if n, ok := v.(json.Number); ok && !isInteger(raw) {
		if f, err := n.Float64(); err == nil && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
			return strconv.FormatInt(int64(f), 10)
		}
	}
	return string(encode(v))
}

// valueOf returns a canonical value, which is empty for null.
func valueOf(raw json.RawMessage) string {
	if text := canonical(raw); text != "null" {
		return text
	}
	return ""
}

func decodeValue(_ *workload.Request, field json.RawMessage) (workload.Result, bool) {
	return workload.Result{Value: valueOf(field)}, true
}

func decodeNumber(_ *workload.Request, field json.RawMessage) (result workload.Result, ok bool) {
	ok = json.Unmarshal(field, &result.Number) == nil
	return result, ok
}

// decodeElements drops duplicates, which Maelstrom allows.
func decodeElements(_ *workload.Request, field json.RawMessage) (workload.Result, bool) {
	var elements []json.RawMessage
	err := json.Unmarshal(field, &elements)
	values := collect.Map(elements, canonical)
	slices.Sort(values)
	return workload.Result{Values: slices.Compact(values)}, err == nil
}

func decodeRecords(_ *workload.Request, field json.RawMessage) (result workload.Result, ok bool) {
	var logs map[string][][2]json.RawMessage
	ok = json.Unmarshal(field, &logs) == nil
	for _, key := range slices.Sorted(maps.Keys(logs)) {
		for _, pair := range logs[key] {
			record := workload.Record{Key: key, Value: canonical(pair[1])}
			ok = ok && key != "" && json.Unmarshal(pair[0], &record.Offset) == nil
			result.Records = append(result.Records, record)
		}
	}
	return result, ok
}

func decodeOffsets(_ *workload.Request, field json.RawMessage) (result workload.Result, ok bool) {
	var offsets map[string]int64
	ok = json.Unmarshal(field, &offsets) == nil
	for _, key := range slices.Sorted(maps.Keys(offsets)) {
		result.Committed = append(result.Committed, workload.Position{Key: key, Offset: offsets[key]})
	}
	return result, ok
}

// txnMessages are those of transactions on lists, or on registers.
func txnMessages(lists bool) map[string]*rpc {
	return map[string]*rpc{"txn": {
		name: "txn", answer: "txn", shape: aList,
		encode: func(r *workload.Request) (map[string]any, any) {
			return oneField("txn", collect.Map(r.Steps, encodeStep))
		},
		decode: func(r *workload.Request, field json.RawMessage) (workload.Result, bool) {
			return decodeSteps(r.Steps, field, lists)
		},
	}}
}

// encodeStep returns ["r", 1, null], ["w", 1, 7] or ["append", 1, 7].
func encodeStep(s workload.Step) []any {
	switch s.Kind {
	case "read":
		return []any{"r", numberOf(s.Key), nil}
	case "write":
		return []any{"w", numberOf(s.Key), numberOf(s.Value)}
	}
	return []any{s.Kind, numberOf(s.Key), numberOf(s.Value)}
}

// decodeSteps requires the steps of the request, with the value of each read filled in.
func decodeSteps(steps []workload.Step, field json.RawMessage, lists bool) (result workload.Result, ok bool) {
	var done [][]json.RawMessage
	if json.Unmarshal(field, &done) != nil || len(done) != len(steps) {
		return result, false
	}
	for i, s := range steps {
		sent, got := encodeStep(s), done[i]
		if len(got) != len(sent) {
			return result, false
		}
		for j := range sent {
			if sent[j] != nil && canonical(got[j]) != string(encode(sent[j])) {
				return result, false
			}
		}
		if s.Kind != "read" {
			continue
		}
		value := valueOf(got[2])
		if lists {
			var elements []json.RawMessage
			if json.Unmarshal(got[2], &elements) != nil || json.Unmarshal(got[2], new([]float64)) != nil {
				return result, false
			}
			value = strings.Join(collect.Map(elements, canonical), " ")
		}
		result.Values = append(result.Values, value)
	}
	return result, true
}
