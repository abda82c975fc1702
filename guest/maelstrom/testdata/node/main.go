// Node speaks Maelstrom's protocol with nothing but the standard library. It serves the workload that its first argument names, and has
// the mistake that its second one names.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

type object = map[string]any

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body object `json:"body"`
}

var (
	mu      sync.Mutex
	me      string
	others  []string
	number  float64
	waiting = map[float64]chan object{}
	mistake string

	initialised atomic.Bool
)

func main() {
	serve := workloads[os.Args[1]]
	if len(os.Args) > 2 {
		mistake = os.Args[2]
	}
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		var m message
		if err := json.Unmarshal(in.Bytes(), &m); err != nil {
			panic(err)
		}
		if id, ok := m.Body["in_reply_to"].(float64); ok {
			mu.Lock()
			answer := waiting[id]
			delete(waiting, id)
			mu.Unlock()
			if answer != nil {
				answer <- m.Body
			}
			continue
		}
		if m.Body["type"] == "init" {
			begin(m)
			continue
		}
		go func() {
			if mistake == "led" && me != "n1" && m.Src[0] == 'c' {
				reply(m, follow(m))
			} else if !habit(m, serve) {
				reply(m, serve(m))
			}
		}()
	}
}

func begin(m message) {
	if mistake == "silent" {
		return
	}
	me = m.Body["node_id"].(string)
	for _, id := range m.Body["node_ids"].([]any) {
		if id != me {
			others = append(others, id.(string))
		}
	}
	if mistake == "chatty" {
		fmt.Println("hello")
	}
	go func() {
		prepare("init")
		initialised.Store(true)
		reply(m, object{"type": "init_ok"})
	}()
}

func reply(m message, body object) {
	if body == nil {
		return
	}
	if body["type"] == nil && mistake != "untyped" {
		body["type"] = m.Body["type"].(string) + "_ok"
	}
	body["in_reply_to"] = m.Body["msg_id"]
	send(m.Src, body)
}

func send(to string, body object) { emit(message{me, to, body}) }

func emit(line any) {
	text, err := json.Marshal(line)
	if err != nil {
		panic(err)
	}
	mu.Lock()
	defer mu.Unlock()
	os.Stdout.Write(append(text, '\n'))
}

// call sends a request once.
func call(to string, body object) <-chan object {
	answer := make(chan object, 1)
	mu.Lock()
	number++
	body["msg_id"] = number
	waiting[number] = answer
	mu.Unlock()
	send(to, body)
	return answer
}

// ask sends a request until it is answered.
func ask(to string, body object) object {
	for {
		select {
		case a := <-call(to, body):
			return a
		case <-time.After(500 * time.Millisecond):
			if mistake == "hasty" || mistake == "led" && to == "n1" {
				return nil
			}
		}
	}
}

// follow has n1 do what a client wants. That is no mistake: without an answer nobody knows whether it is done, and the client is told so.
func follow(m message) object {
	if a := ask("n1", maps.Clone(m.Body)); a != nil {
		return a
	}
	return failure(0)
}

func failure(code int) object { return object{"type": "error", "code": code} }

var workloads = map[string]func(m message) object{
	"echo": func(m message) object {
		if mistake == "deaf" && m.Body["msg_id"].(float64) > 5 {
			return object{"echo": "what?"}
		}
		if mistake == "faint" {
			panic("too much")
		}
		if mistake == "quits" {
			os.Exit(3)
		}
		return object{"echo": m.Body["echo"]}
	},
	"unique-ids": func(m message) object {
		mu.Lock()
		defer mu.Unlock()
		if number++; mistake == "alike" {
			return object{"id": number}
		}
		return object{"id": []any{me, number}}
	},
	"broadcast":  spread("message", "messages"),
	"g-set":      spread("element", "value"),
	"g-counter":  count,
	"pn-counter": count,
	"lin-kv": func(m message) object { // as the service does it
		if mistake == "stale" {
			return forward("seq-kv", m)
		}
		return forward("lin-kv", m)
	},
	"txn-list-append": transact,
	"txn-rw-register": transact,
	"kafka":           logs,
}

// spread keeps a set, and tells all others what comes from clients.
func spread(one, all string) func(m message) object {
	set := []any{}
	return func(m message) object {
		switch m.Body["type"] {
		case "read":
			mu.Lock()
			defer mu.Unlock()
			return object{all: slices.Clone(set)}
		case "topology":
			prepare("topology")
			return object{}
		}
		v := m.Body[one]
		mu.Lock()
		if !slices.Contains(set, v) {
			set = append(set, v)
		}
		mu.Unlock()
		if m.Body["type"] != "told" {
			for _, other := range others {
				go ask(other, object{"type": "told", one: v})
			}
		}
		return object{}
	}
}

// count keeps what each node has added with a service that has old values.
func count(m message) object {
	if m.Body["type"] == "read" {
		sum := 0.0
		for _, node := range append(slices.Clone(others), me) {
			if mistake != "early" { // after a write of its own a node sees what came before that
				ask("seq-kv", object{"type": "write", "key": "now " + me, "value": unique()})
			}
			v, _ := ask("seq-kv", object{"type": "read", "key": node})["value"].(float64)
			sum += v
		}
		return object{"value": sum}
	}
	for {
		old, there := ask("seq-kv", object{"type": "read", "key": me})["value"].(float64)
		if !there {
			old = 0
		}
		a := ask("seq-kv", object{"type": "cas", "key": me, "from": old, "to": old + m.Body["delta"].(float64), "create_if_not_exists": true})
		if a["type"] == "cas_ok" {
			return object{}
		}
	}
}

func unique() float64 {
	mu.Lock()
	defer mu.Unlock()
	number++
	return number
}

func forward(service string, m message) object {
	body := object{}
	for _, field := range []string{"type", "key", "value", "from", "to"} {
		if v, there := m.Body[field]; there {
			body[field] = v
		}
	}
	a := ask(service, body)
	delete(a, "msg_id")
	return a
}

// change replaces the state that all nodes share, in one step.
func change(do func(state object)) bool {
	old := ask("lin-kv", object{"type": "read", "key": "state"})["value"]
	state := object{}
	if old != nil {
		text, _ := json.Marshal(old)
		_ = json.Unmarshal(text, &state)
	}
	do(state)
	if mistake == "torn" {
		ask("lin-kv", object{"type": "write", "key": "state", "value": state})
		return true
	}
	a := ask("lin-kv", object{"type": "cas", "key": "state", "from": old, "to": state, "create_if_not_exists": old == nil})
	return a["type"] == "cas_ok"
}

func transact(m message) object {
	var done []any
	ok := change(func(state object) {
		for _, o := range m.Body["txn"].([]any) {
			f, k, v := o.([]any)[0], o.([]any)[1], o.([]any)[2]
			key := fmt.Sprint(k)
			switch f {
			case "r":
				v = state[key]
			case "w":
				state[key] = v
			case "append":
				list, _ := state[key].([]any)
				state[key] = append(slices.Clone(list), v)
			}
			done = append(done, []any{f, k, v})
		}
	})
	if !ok {
		return failure(30)
	}
	return object{"txn": done}
}

func logs(m message) object {
	answer := object{}
	offsets, _ := m.Body["offsets"].(object)
	for !change(func(state object) {
		records := func(log string) []any { list, _ := state["log "+log].([]any); return list }
		switch m.Body["type"] {
		case "send":
			log := m.Body["key"].(string)
			answer["offset"] = len(records(log))
			state["log "+log] = append(slices.Clone(records(log)), m.Body["msg"])
		case "poll":
			found := object{}
			for log, from := range offsets {
				pairs := []any{}
				for i, r := range records(log) {
					if float64(i) >= from.(float64) {
						pairs = append(pairs, []any{i, r})
					}
				}
				found[log] = pairs
			}
			answer["msgs"] = found
		case "commit_offsets":
			for log, offset := range offsets {
				was, _ := state["committed "+log].(float64)
				state["committed "+log] = max(was, offset.(float64))
			}
		case "list_committed_offsets":
			found := object{}
			for _, log := range m.Body["keys"].([]any) {
				if offset := state["committed "+log.(string)]; offset != nil {
					found[log.(string)] = offset
				}
			}
			answer["offsets"] = found
		}
	}) {
	}
	return answer
}
