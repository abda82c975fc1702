package main

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// monitor is a node's transport and log output. Raft calls both synchronously, so it sees the state in which the node acts.
type monitor struct {
	*raft.NetworkTransport
	id      raft.ServerID
	node    atomic.Pointer[raft.Raft]
	ledTerm atomic.Uint64
}

func (m *monitor) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse,
) error {
	if m.ledTerm.Swap(request.Term) != request.Term {
		fmt.Println("leads term", request.Term)
	}
	return m.NetworkTransport.AppendEntries(id, to, request, response)
}

// Write checks elections after a timeout. The target of a transfer may rightly campaign before it knows of its promotion.
func (m *monitor) Write(line []byte) (int, error) {
	n, err := os.Stderr.Write(line)
	if node := m.node.Load(); node != nil && bytes.Contains(line, []byte(", starting election")) && !isVoter(node, m.id) {
		fmt.Println("campaigns without a vote in", node.GetConfiguration().Configuration().Servers)
	}
	return n, err
}

func isVoter(node *raft.Raft, id raft.ServerID) bool {
	return slices.ContainsFunc(node.GetConfiguration().Configuration().Servers, func(s raft.Server) bool {
		return s.ID == id && s.Suffrage == raft.Voter
	})
}
