package main

import (
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"time"
)

// lastOf returns the number of the last message of a stream that a server has.
func lastOf(server, stream string) (int, error) {
	var state struct {
		Accounts []struct {
			Streams []struct {
				Name  string
				State struct {
					Last int `json:"last_seq"`
				}
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := ask(server, "/jsz?accounts=true&streams=true", &state); err != nil {
		return 0, err
	}
	for _, account := range state.Accounts {
		for _, s := range account.Streams {
			if s.Name == stream {
				return s.State.Last, nil
			}
		}
	}
	return 0, errors.New("it has no such stream")
}

// raftLogs has the last index of each stream's Raft log at each server, as last seen.
type raftLogs map[replica]int

type replica struct{ server, group string }

// haveShrunk looks at the logs again, and reports whether one has become shorter.
func (l raftLogs) haveShrunk(servers []string) bool {
	shrunk := false
	for _, server := range servers {
		var accounts map[string]map[string]struct {
			Last int `json:"pindex"`
		}
		if err := ask(server, "/raftz?acc=$G", &accounts); err != nil {
			log.Printf("the logs of %s: %v", server, err)
		}
		for group, now := range accounts["$G"] {
			r := replica{server, group}
			shrunk = shrunk || now.Last < l[r]
			l[r] = now.Last
		}
	}
	return shrunk
}

// ask reads a page of a server's monitor.
func ask(server, page string, into any) error {
	client := http.Client{Timeout: 5 * time.Second}
	answer, err := client.Get("http://" + server + ":8222" + page)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return json.NewDecoder(answer.Body).Decode(into)
}
