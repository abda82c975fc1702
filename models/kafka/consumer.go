package kafka

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"time"

	core "github.com/seedbed-sim/seedbed/internal/kafka"
)

// Consumer is a member of a consumer group. It sends heartbeats only from Poll, and starts at the earliest offset if
// the group has committed none, or retention has overtaken it.
type Consumer struct {
	client     *Client
	partitions []Partition
	session    time.Duration
	member     core.Membership
	joined     bool
	assigned   []Partition
	positions  map[Partition]int64 // a missing one is read from the coordinator
	turn       int
}

// NewConsumer returns a member of a group that shares these partitions round robin. All members must list the same.
func (c *Client) NewConsumer(group string, sessionTimeout time.Duration, partitions ...Partition) *Consumer {
	return &Consumer{
		client: c, partitions: partitions, session: sessionTimeout,
		member: core.Membership{Group: group}, positions: map[Partition]int64{},
	}
}

// Poll takes part in any rebalance, and then fetches from the next of the assigned partitions.
func (c *Consumer) Poll(maxWait time.Duration) ([]Record, error) {
	code := core.None
	if c.joined {
		_, code = c.callCoordinator(&core.HeartbeatRequest{Member: c.member})
	}
	if !c.joined {
		code = c.join()
	}
	if code != core.None {
		return nil, toError(code)
	}
	if len(c.assigned) == 0 {
		c.client.proc.Sleep(maxWait)
		return nil, nil
	}
	c.turn++
	return c.fetch(c.assigned[c.turn%len(c.assigned)], maxWait)
}

func (c *Consumer) fetch(p Partition, maxWait time.Duration) ([]Record, error) {
	if _, known := c.positions[p]; !known {
		committed, err := c.client.CommittedOffset(c.member.Group, p)
		if err != nil {
			return nil, err
		}
		c.positions[p] = max(committed, 0)
	}
	records, next, err := c.client.Fetch(p, c.positions[p], maxWait)
	if errors.Is(err, ErrOffsetOutOfRange) {
		// An offset beyond the end is not reset: the broker may be a deposed leader.
		if start, startErr := c.client.StartOffset(p); startErr == nil && start > next {
			next, err = start, nil
		}
	}
	c.positions[p] = next
	return records, err
}

// Assignment returns the consumer's generation, and its partitions in it.
func (c *Consumer) Assignment() (generation int32, partitions []Partition) {
	return c.member.Generation, slices.Clone(c.assigned)
}

// Commit commits the positions after everything that Poll has returned.
func (c *Consumer) Commit() error {
	_, code := c.callCoordinator(&core.OffsetCommitRequest{Member: c.member, Offsets: c.listOffsets()})
	return toError(code)
}

// Rewind makes Poll resume at the committed offsets, as it must after a transaction that did not commit for certain.
func (c *Consumer) Rewind() { clear(c.positions) }

// Leave gives the partitions up. A later Poll joins again.
func (c *Consumer) Leave() error {
	_, code := c.callCoordinator(&core.LeaveGroupRequest{Group: c.member.Group, MemberID: c.member.MemberID})
	c.joined, c.assigned, c.member.MemberID = false, nil, ""
	return toError(code)
}

// listOffsets returns the positions, with the generation as their metadata.
func (c *Consumer) listOffsets() (offsets []core.GroupOffset) {
	generation := strconv.Itoa(int(c.member.Generation))
	for _, p := range c.assigned {
		if offset, known := c.positions[p]; known {
			offsets = append(offsets, core.GroupOffset{Partition: p, Offset: offset, Metadata: generation})
		}
	}
	return offsets
}

func (c *Consumer) callCoordinator(request core.Request) (core.Response, core.Code) {
	response, code := c.client.call(groupCoordinator(c.member.Group), request)
	switch code {
	case core.MemberIDRequired:
		c.member.MemberID = response.(*core.JoinGroupResponse).MemberID
	case core.UnknownMemberID:
		c.joined, c.member.MemberID = false, ""
	case core.RebalanceInProgress, core.IllegalGeneration:
		c.joined = false
	}
	return response, code
}

func (c *Consumer) join() core.Code {
	c.assigned = nil
	c.Rewind()
	response, code := c.callCoordinator(&core.JoinGroupRequest{
		Group: c.member.Group, MemberID: c.member.MemberID, ClientID: "consumer", RequireMemberID: true,
		SessionTimeout: c.session, ProtocolType: "consumer", Protocols: []core.Named{{Name: "roundrobin"}},
	})
	if code == core.MemberIDRequired {
		return c.join()
	}
	if code != core.None {
		return code
	}
	generation := response.(*core.JoinGroupResponse)
	c.member.Generation = generation.Generation
	response, code = c.callCoordinator(&core.SyncGroupRequest{Member: c.member, Assignments: c.assign(generation.Members)})
	if c.joined = code == core.None; c.joined {
		for index := range slices.Chunk(response.(*core.SyncGroupResponse).Assignment, 4) {
			c.assigned = append(c.assigned, c.partitions[binary.BigEndian.Uint32(index)])
		}
	}
	return code
}

// assign gives each member a list of indexes into the partitions. Only the group's leader is told of any members.
func (c *Consumer) assign(members []core.JoinedMember) []core.Named {
	assignments := make([]core.Named, len(members))
	for i, m := range members {
		assignments[i].Name = m.MemberID
		for index := i; index < len(c.partitions); index += len(members) {
			assignments[i].Data = binary.BigEndian.AppendUint32(assignments[i].Data, uint32(index))
		}
	}
	return assignments
}
