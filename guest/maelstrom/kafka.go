package maelstrom

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// kafka has clients that send records to logs, and read these from where they were. An operation of a plan may be several requests,
// which are operations of the history.
var kafka = &workload{
	name: "kafka", clients: 2, last: []nemesis.Op{{Kind: "send", Key: "1", Value: "v0"}, {Kind: "read all"}},
	probes: []probe{
		retryProbe(nemesis.Op{Kind: "send", Key: "1"}),
		{fullPoll, readAll},
		{"commit_offsets", readAll}, // a poll commits the records that it returns
		{"list_committed_offsets", func(c *client) { c.useLogs(nemesis.Op{Kind: "assign", Key: "1"}) }},
	},
	kinds: []kind{
		{OpKind: nemesis.OpKind{Kind: "send", Weight: 3, Key: true, Value: true}, answer: "offset", shape: anInteger},
		{OpKind: nemesis.OpKind{Kind: "poll", Weight: 4}, answer: "msgs", shape: recordMap},
		{OpKind: nemesis.OpKind{Kind: "assign", Weight: 1, Key: true}, answer: "offsets", shape: offsetMap},
	},
}

func readAll(c *client) { c.useLogs(nemesis.Op{Kind: "read all"}) }

// useLogs does an operation of a plan.
func (c *client) useLogs(op nemesis.Op) bool {
	kinds := c.cluster.workload.kinds
	send, poll, assign := &kinds[0], &kinds[1], &kinds[2]
	switch op.Kind {
	case "send":
		_, ok := c.recordCall(Call{F: "send", Value: string(encode([]any{op.Key, parseNumber(op.Value)}))}, send,
			map[string]any{"key": op.Key, "msg": parseNumber(op.Value)})
		return ok
	case "assign": // to this log and the next one, from what is committed
		n := slices.Index(keys, op.Key) + 1
		logs := []string{op.Key, keys[n%len(keys)]}
		answer, ok := c.recordCall(Call{F: "list_committed_offsets", Value: string(encode(logs))}, assign, map[string]any{"keys": logs})
		if !ok {
			return false
		}
		committed := map[string]int64{}
		if json.Unmarshal([]byte(answer), &committed) != nil {
			return true // checkAnswer has reported it
		}
		c.offsets = map[string]int64{}
		for _, log := range logs {
			c.offsets[log] = committed[log]
		}
		return true
	case "read all":
		c.offsets = map[string]int64{}
		for _, log := range keys {
			c.offsets[log] = 0
		}
		c.p.Op(Call{F: "assign", Value: string(encode(keys)), Final: true}).OK(Reply{Value: string(encode(keys))})
		for {
			if came, ok := c.poll(poll); !ok || came == 0 {
				return ok
			}
		}
	}
	if len(c.offsets) == 0 {
		c.offsets[keys[0]] = 0
	}
	_, ok := c.poll(poll)
	return ok
}

// poll reads on in all logs of the client, and commits how far it has come. It returns how many records came.
func (c *client) poll(k *kind) (came int, ok bool) {
	answer, ok := c.recordCall(Call{F: "poll", Value: string(encode(c.offsets))}, k, map[string]any{"offsets": maps.Clone(c.offsets)})
	if !ok {
		return 0, false
	}
	var logs map[string][][]json.RawMessage
	if json.Unmarshal([]byte(answer), &logs) != nil {
		return 0, true // checkAnswer has reported it
	}
	read := map[string]int64{}
	for _, log := range slices.Sorted(maps.Keys(logs)) {
		for _, record := range logs[log] {
			var offset int64
			if len(record) == 2 && json.Unmarshal(record[0], &offset) == nil && offset >= c.offsets[log] {
				c.offsets[log], read[log] = offset+1, offset
				came++
			}
		}
	}
	if len(read) > 0 {
		c.cluster.succeeded[fullPoll] = true
		c.recordCall(Call{F: "commit_offsets", Value: string(encode(read))}, &acknowledged, map[string]any{"offsets": read})
	}
	return came, true
}
