package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// transitions begin the log messages after which a group's state is about to change.
var transitions = []string{"Started", "Switching to", "Running catchup", "Expanding", "Decreasing"}

type monitor interface {
	HandleRaftz(http.ResponseWriter, *http.Request)
}

// auditor samples the state of a server's Raft groups. It can miss a violation between two samples.
type auditor struct {
	monitor monitor  // nil in releases without /raftz
	groups  sync.Map // of *group, by name
}

// group has no lock, because Raft logs while it holds the one that sampling needs.
type group struct {
	name     string
	wake     chan struct{}
	starts   atomic.Int64 // a server that leaves a group and joins it again has a new state
	campaign atomic.Pointer[campaign]
}

// campaign is this server's latest candidacy. If it won, the entries after lastIndex are of its own term.
type campaign struct{ term, lastTerm, lastIndex uint64 }

// sample is a group's part of /raftz, which the server reads under one lock.
type sample struct {
	State     string
	Term      uint64
	Committed uint64
	Vote      string `json:"voted_for"`
	Quorum    int    `json:"quorum_needed"`
	Peers     map[string]struct{ Known bool }

	starts int64
}

func (s sample) leads() bool { return s.State == "LEADER" }

func newAuditor(server any) *auditor {
	m, _ := server.(monitor)
	return &auditor{monitor: m}
}

func (a *auditor) handleMessage(name, message string) {
	g := a.findGroup(name)
	switch {
	case strings.HasPrefix(message, "Started"), message == "Resetting Raft state":
		g.starts.Add(1)
		g.campaign.Store(&campaign{})
	case strings.HasPrefix(message, "Sending out voteRequest"):
		const format = "Sending out voteRequest {term:%d lastTerm:%d lastIndex:%d"
		var c campaign
		if _, err := fmt.Sscanf(message, format, &c.term, &c.lastTerm, &c.lastIndex); err != nil {
			log.Panicf("parse %q: %v", message, err)
		}
		g.campaign.Store(&c)
	case message == "Switching to leader" && g.campaign.Load().term > 0:
		log.Printf("audit: leads term %d [%s]", g.campaign.Load().term, name)
	}
	if slices.ContainsFunc(transitions, func(prefix string) bool { return strings.HasPrefix(message, prefix) }) {
		select {
		case g.wake <- struct{}{}:
		default:
		}
	}
}

func (a *auditor) findGroup(name string) *group {
	g := &group{name: name, wake: make(chan struct{}, 1)}
	g.campaign.Store(&campaign{})
	stored, known := a.groups.LoadOrStore(name, g)
	if !known && a.monitor != nil {
		go a.watchGroup(g)
	}
	return stored.(*group)
}

// watchGroup samples at growing intervals after each transition: a leader for as long as it leads, and others briefly.
func (a *auditor) watchGroup(g *group) {
	var before sample
	var timer <-chan time.Time
	for interval := time.Millisecond; ; interval = min(2*interval, 2*time.Second) {
		select {
		case <-g.wake:
			interval = time.Millisecond
		case <-timer:
		}
		now, ok := a.takeSample(g)
		if ok {
			g.check(before, now)
			before = now
		}
		if *rule == "commits" && g.hasInheritedEntries(now) {
			interval = time.Millisecond // an early commit shows only until the next one, a round trip later
		}
		if timer = nil; now.leads() || interval < 4*time.Millisecond {
			timer = time.After(interval)
		}
	}
}

// hasInheritedEntries reports whether a leader has uncommitted entries of earlier terms.
func (g *group) hasInheritedEntries(s sample) bool {
	c := g.campaign.Load()
	return s.leads() && c.term == s.Term && s.Committed < c.lastIndex
}

func (a *auditor) takeSample(g *group) (sample, bool) {
	account := "$G"
	if g.name == "_meta_" {
		account = "$SYS"
	}
	starts, response := g.starts.Load(), httptest.NewRecorder()
	a.monitor.HandleRaftz(response, &http.Request{URL: &url.URL{RawQuery: "acc=" + account + "&group=" + g.name}})
	var accounts map[string]map[string]sample
	err := json.Unmarshal(response.Body.Bytes(), &accounts) // a server without groups replies in plain text
	s, found := accounts[account][g.name]
	s.starts = starts
	return s, err == nil && found && starts == g.starts.Load()
}

func (g *group) check(before, now sample) {
	if before.starts != now.starts || before.Term != now.Term {
		before = sample{}
	}
	if c := g.campaign.Load(); before.leads() && now.leads() && c.term == now.Term {
		g.checkCommits(before.Committed, now.Committed, c)
	}
	// A new candidate may still show its vote of the previous term.
	if *rule == "votes" && before.Vote != "" && before.State != "CANDIDATE" && now.Vote != before.Vote {
		log.Printf("audit: forgets its vote of term %d", now.Term)
	}
	now.checkQuorum()
}

// checkCommits handles an advance of a leader's commit index.
func (g *group) checkCommits(from, to uint64, c *campaign) {
	// Section 5.4.2 of the Raft paper: an inherited entry is committed only together with one of the leader's own term.
	if *rule == "commits" && from < to && to <= c.lastIndex {
		log.Printf("audit: commits up to inherited entry %d in term %d, which begins at %d", to, c.term, c.lastIndex+1)
	}
	for index := max(from, c.lastIndex) + 1; index <= to; index++ {
		log.Printf("audit: commits its own entry %d [%s]", index, g.name)
	}
}

// checkQuorum counts this server only while it adds another: otherwise /raftz does not tell whether it is a member.
func (s sample) checkQuorum() {
	members := 0
	for _, peer := range s.Peers {
		if peer.Known {
			members++
		}
	}
	switch servers := len(s.Peers) + 1; {
	case s.Quorum <= members/2:
		log.Printf("audit: has a quorum of %d with %d other members", s.Quorum, members)
	case *rule == "quorums" && s.leads() && members < len(s.Peers) && s.Quorum <= servers/2:
		log.Printf("audit: has a quorum of %d while it leads %d servers, new ones included", s.Quorum, servers)
	}
}
