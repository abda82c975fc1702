package main

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// pings counts the greetings of peers.
var pings atomic.Int32

// prepare does what a habit does before the node answers init or topology. It never retries: Maelstrom loses nothing then.
func prepare(phase string) {
	switch mistake {
	case "service in " + phase:
		<-call("lin-kv", object{"type": "write", "key": me, "value": 0})
	case "peers in " + phase:
		for _, other := range others {
			<-call(other, object{"type": "ping"})
		}
	case "slow " + phase:
		if me == "n2" {
			time.Sleep(8 * time.Second)
		}
	}
}

// habit handles a request in a way that Maelstrom allows, or with a mistake that any workload can have. It returns false if
// the request is left to the workload.
func habit(m message, serve func(message) object) bool {
	kind := m.Body["type"].(string)
	fromClient := m.Src[0] == 'c' && kind != "topology"
	refused, refuses := strings.CutPrefix(mistake, "refuses ")
	switch {
	case kind == "ping":
		if mistake == "peers in topology" && !initialised.Load() {
			panic("a peer has topology before all have answered init")
		}
		reply(m, object{})
	case mistake == "forwards" && fromClient && me != "n0":
		emit(message{m.Src, "n0", m.Body})
	case mistake == "forwards to the service" && fromClient:
		emit(message{m.Src, "lin-kv", m.Body})
	case mistake == "forges" && fromClient:
		emit(message{"n9", m.Src, m.Body})
	case mistake == "untagged" && fromClient:
		emit(object{"Src": me, "Dest": m.Src, "Body": m.Body})
	case mistake == "never swaps" && kind == "cas":
		reply(m, failure(22))
	case refuses && refused == kind && (kind != "txn" || writes(m)):
		reply(m, failure(11))
	case fromClient || mistake == "extra in topology" && kind == "topology":
		reply(m, distort(m, serve(m)))
	default:
		return false
	}
	return true
}

func writes(m message) bool {
	return slices.ContainsFunc(m.Body["txn"].([]any), func(o any) bool { return o.([]any)[0] != "r" })
}

// distort changes a right answer.
func distort(m message, answer object) object {
	answer = maps.Clone(answer)
	list, isList := answer["messages"].([]any)
	switch {
	case mistake == "notifies":
		send(m.Src, object{"type": "notice"})
	case mistake == "twice" && isList:
		answer["messages"] = slices.Concat(list, list)
	case mistake == "extra", mistake == "extra in topology":
		answer["node"] = me
	case mistake == "null id":
		answer["msg_id"] = nil
	case mistake == "null value" && answer["value"] != nil:
		answer["value"] = nil
	case mistake == "null value" && answer["id"] != nil:
		answer["id"] = nil
	case mistake == "no steps":
		answer["txn"] = []any{}
	case mistake == "wrong code" && answer["code"] == 22.0:
		answer["code"] = 20
	case mistake == "empty polls" && answer["msgs"] != nil:
		answer["msgs"] = object{}
	}
	return answer
}
