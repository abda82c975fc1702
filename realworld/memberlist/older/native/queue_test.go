//go:build bugs

// Package native reproduces a bug of memberlist without seedbed. The test fails with "BUG:" while the bug exists.
package native

import (
	"testing"

	"github.com/hashicorp/memberlist"
)

// An update supersedes earlier ones with the same first letter.
type update string

func (u update) Invalidates(other memberlist.Broadcast) bool { return other.Message()[0] == u[0] }
func (u update) Message() []byte                             { return []byte(u) }
func (u update) Finished()                                   {}

func TestLostBroadcast(t *testing.T) {
	queue := memberlist.TransmitLimitedQueue{RetransmitMult: 1, NumNodes: func() int { return 3 }}
	for _, u := range []update{"a=1", "a=2", "b=1", "c=1"} {
		queue.QueueBroadcast(u)
	}
	if sent := queue.GetBroadcasts(0, 1000); len(sent) != 3 {
		t.Fatalf("BUG: the queue sends %s, without a=2", sent)
	}
}
