package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"
)

type notice struct {
	Title   string
	Edition int
	Text    string
}

// supersedes orders the notices of a title. Two members may publish the same edition, and then the text decides.
func (n notice) supersedes(old notice) bool {
	return cmp.Or(cmp.Compare(n.Edition, old.Edition), cmp.Compare(n.Text, old.Text)) > 0
}

// board is what one member has of the notices. It is memberlist's delegate: it passes on what is new to it.
type board struct {
	queue memberlist.TransmitLimitedQueue

	mu      sync.Mutex
	pinned  map[string]notice // by title
	journal *os.File          // has every notice that was ever pinned, as JSON lines
}

func openBoard(path string) (*board, error) {
	journal, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	lines, err := io.ReadAll(journal)
	b := &board{pinned: map[string]notice{}, journal: journal}
	for line := range bytes.Lines(lines) {
		if n := (notice{}); json.Unmarshal(line, &n) == nil { // a crash may tear a line
			b.pinned[n.Title] = n
		}
	}
	return b, errors.Join(err, journal.Sync()) // a killed process may have left lines unsynced
}

func (b *board) find(title string) notice {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.pinned[title]
}

func (b *board) notices() []notice {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.SortedFunc(maps.Values(b.pinned), func(x, y notice) int { return cmp.Compare(x.Title, y.Title) })
}

// pin keeps a notice and tells the others, unless it is known.
func (b *board) pin(n notice) {
	if !b.keep(n) {
		return
	}
	text, err := json.Marshal(n)
	if err != nil {
		log.Fatal(err)
	}
	b.queue.QueueBroadcast(broadcast{n.Title, text})
}

// keep returns whether the notice is new.
func (b *board) keep(n notice) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !n.supersedes(b.pinned[n.Title]) {
		return false
	}
	line, _ := json.Marshal(n)                       // a notice always encodes
	_, err := fmt.Fprintf(b.journal, "\n%s\n", line) // the first newline ends a torn line
	if err = errors.Join(err, b.journal.Sync()); err != nil {
		log.Fatal(err)
	}
	b.pinned[n.Title] = n
	return true
}

// broadcast is a notice on its way. A later edition takes its place in the queue.
type broadcast struct {
	title string
	text  []byte
}

func (m broadcast) Name() string    { return m.title }
func (m broadcast) Message() []byte { return m.text }
func (m broadcast) Finished()       {}

func (m broadcast) Invalidates(other memberlist.Broadcast) bool {
	o, named := other.(memberlist.NamedBroadcast)
	return named && o.Name() == m.title
}

// NotifyMsg is part of memberlist.Delegate: a notice has come.
func (b *board) NotifyMsg(text []byte) {
	var n notice
	if err := json.Unmarshal(text, &n); err != nil {
		log.Print("a notice that is none: ", err)
		return
	}
	b.pin(n)
}

// GetBroadcasts is part of memberlist.Delegate.
func (b *board) GetBroadcasts(overhead, limit int) [][]byte {
	return b.queue.GetBroadcasts(overhead, limit)
}

// LocalState is part of memberlist.Delegate: members sometimes compare all that they have.
func (b *board) LocalState(bool) []byte {
	text, err := json.Marshal(b.notices())
	if err != nil {
		log.Fatal(err)
	}
	return text
}

// MergeRemoteState is part of memberlist.Delegate.
func (b *board) MergeRemoteState(text []byte, _ bool) {
	var list []notice
	if err := json.Unmarshal(text, &list); err != nil {
		log.Print("a board that is none: ", err)
		return
	}
	for _, n := range list {
		b.keep(n)
	}
}

// NodeMeta is part of memberlist.Delegate: members say nothing of themselves.
func (b *board) NodeMeta(int) []byte { return nil }
