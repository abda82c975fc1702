package kafka

import (
	"cmp"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// Client finds leaders and coordinators, and retries requests. Its calls block in virtual time, and discard any other
// message that its node receives meanwhile. The fields may be changed between calls.
type Client struct {
	RequestTimeout time.Duration // of one attempt; initially 500 ms
	RetryFor       time.Duration // how long a request is retried; initially 3 s, and 0 means one attempt
	ReadCommitted  bool          // fetches omit open and aborted transactions

	proc    *sim.Proc
	brokers []sim.NodeID
	routes  map[target]*route
	replies [maxInFlight]core.Response // of the latest calls, by ID modulo the length; nil until one arrives
	lastID  int64
}

// target is the leader of a partition, a coordinator, or if zero any broker.
type target struct {
	partition   Partition
	coordinator core.FindCoordinatorRequest
}

type route struct {
	broker sim.NodeID // Nobody if it must be looked up
	epoch  int32      // the highest leader epoch seen, so that the client never returns to a deposed leader (KIP-320)
}

const retryBackoff = 100 * time.Millisecond

// NewClient returns a client of the cluster that these brokers belong to.
func NewClient(p *sim.Proc, brokers []sim.NodeID) *Client {
	return &Client{
		RequestTimeout: 500 * time.Millisecond, RetryFor: 3 * time.Second,
		proc: p, brokers: brokers, routes: map[target]*route{},
		lastID: p.Rand().Int64N(1 << 62), // replies to an earlier incarnation must not match
	}
}

// Fetch returns the records from an offset on, and the offset to continue at. If there are none, it waits up to
// maxWait, but no longer than half of RequestTimeout.
func (c *Client) Fetch(p Partition, offset int64, maxWait time.Duration) (records []Record, next int64, err error) {
	response, code := c.callInEpoch(target{partition: p}, func(epoch int32) core.Request {
		return &core.FetchRequest{
			MaxWait: min(maxWait, c.RequestTimeout/2), MinBytes: 1, ReadCommitted: c.ReadCommitted,
			Partitions: []core.FetchPartition{{Partition: p, LeaderEpoch: epoch, Offset: offset}},
		}
	})
	if next = offset; code != core.None {
		return nil, next, toError(code)
	}
	fetched := &response.(*core.FetchResponse).Partitions[0]
	count := 0
	for _, b := range fetched.Batches {
		count += len(b.Records)
	}
	records = slices.Grow(records, count)
	for _, b := range fetched.Batches {
		if next = b.End(); b.IsAborted(fetched.Aborted) {
			continue
		}
		for _, r := range b.Records {
			if at := b.Offset + int64(r.Delta); at >= offset {
				records = append(records, Record{string(r.Key), string(r.Value), p, at})
			}
		}
	}
	return records, next, nil
}

// StartOffset returns the first offset that retention has kept.
func (c *Client) StartOffset(p Partition) (int64, error) { return c.listOffset(p, core.Earliest) }

// EndOffset returns the high-water mark, or with ReadCommitted the last stable offset.
func (c *Client) EndOffset(p Partition) (int64, error) { return c.listOffset(p, core.Latest) }

func (c *Client) listOffset(p Partition, timestamp int64) (int64, error) {
	response, code := c.callInEpoch(target{partition: p}, func(epoch int32) core.Request {
		query := core.OffsetQuery{Partition: p, LeaderEpoch: epoch, Timestamp: timestamp}
		return &core.ListOffsetsRequest{ReadCommitted: c.ReadCommitted, Partitions: []core.OffsetQuery{query}}
	})
	if code != core.None {
		return 0, toError(code)
	}
	return response.(*core.ListOffsetsResponse).Partitions[0].Offset, nil
}

// CommitOffset stores an offset for a group that has no members.
func (c *Client) CommitOffset(group string, p Partition, offset int64) error {
	_, code := c.call(groupCoordinator(group), &core.OffsetCommitRequest{
		Member: core.Membership{Group: group, Generation: -1}, Offsets: []core.GroupOffset{{Partition: p, Offset: offset}},
	})
	return toError(code)
}

// CommittedOffset returns a group's offset, or -1. It waits for any transaction that is committing one.
func (c *Client) CommittedOffset(group string, p Partition) (int64, error) {
	request := &core.OffsetFetchRequest{Group: group, Partitions: []Partition{p}, RequireStable: true}
	response, code := c.call(groupCoordinator(group), request)
	if code != core.None {
		return 0, toError(code)
	}
	return response.(*core.OffsetFetchResponse).Offsets[0].Offset, nil
}

func groupCoordinator(group string) target {
	return target{coordinator: core.FindCoordinatorRequest{Key: group}}
}

func (c *Client) call(to target, request core.Request) (core.Response, core.Code) {
	return c.callInEpoch(to, func(int32) core.Request { return request })
}

// callInEpoch retries a request, which it builds for the current leader epoch.
func (c *Client) callInEpoch(to target, build func(epoch int32) core.Request) (response core.Response, code core.Code) {
	for deadline := c.proc.Elapsed() + c.RetryFor; ; c.proc.Sleep(retryBackoff) {
		var r *route
		if r, code = c.locate(to); code == core.None {
			response, code = c.await(c.post(r.broker, build(r.epoch)))
		}
		if !code.Retriable() {
			return response, code
		}
		if r.broker = sim.Nobody; c.proc.Elapsed() >= deadline {
			return nil, code
		}
	}
}

func (c *Client) locate(to target) (*route, core.Code) {
	r := collect.Entry(c.routes, to)
	if r.broker != sim.Nobody {
		return r, core.None
	}
	switch bootstrap := c.brokers[c.proc.Rand().IntN(len(c.brokers))]; {
	case to.partition.Topic != "":
		return r, c.locateLeader(bootstrap, to.partition, r)
	case to.coordinator.Key != "":
		request := to.coordinator
		response, code := c.await(c.post(bootstrap, &request))
		if code == core.None {
			r.broker = response.(*core.FindCoordinatorResponse).Coordinator
		}
		return r, code
	default:
		r.broker = bootstrap
		return r, core.None
	}
}

func (c *Client) locateLeader(bootstrap sim.NodeID, p Partition, r *route) core.Code {
	response, code := c.await(c.post(bootstrap, &core.MetadataRequest{Topics: []string{p.Topic}, AutoCreate: true}))
	if code != core.None {
		return code
	}
	partitions := response.(*core.MetadataResponse).Topics[0].Partitions
	if p.Index < 0 || int(p.Index) >= len(partitions) {
		return core.UnknownTopicOrPartition
	}
	found := partitions[p.Index]
	if found.LeaderEpoch < r.epoch {
		return core.LeaderNotAvailable
	}
	*r = route{found.Leader, found.LeaderEpoch}
	return found.Err
}

// post sends a request, and returns its ID. Calls must be awaited in order.
func (c *Client) post(broker sim.NodeID, request core.Request) int64 {
	c.lastID++
	c.replies[c.lastID%maxInFlight] = nil
	c.proc.Send(broker, &core.Call{ID: c.lastID, Request: request})
	return c.lastID
}

func (c *Client) await(id int64) (core.Response, core.Code) {
	response := &c.replies[id%maxInFlight]
	for deadline := c.proc.Elapsed() + c.RequestTimeout; *response == nil; {
		mail, ok := c.proc.Recv(max(0, deadline-c.proc.Elapsed()))
		if !ok {
			return nil, core.RequestTimedOut
		}
		if reply, ok := mail.Msg.(*core.Reply); ok && id <= reply.ID && reply.ID <= c.lastID {
			c.replies[reply.ID%maxInFlight] = reply.Response
		}
	}
	return *response, firstError(*response)
}

func firstError(response core.Response) core.Code {
	switch r := response.(type) {
	case *core.MetadataResponse:
		return r.Topics[0].Err
	case *core.ProduceResponse:
		return r.Partitions[0].Err
	case *core.FetchResponse:
		return r.Partitions[0].Err
	case *core.ListOffsetsResponse:
		return r.Partitions[0].Err
	case *core.FindCoordinatorResponse:
		return r.Err
	case *core.JoinGroupResponse:
		return r.Err
	case *core.SyncGroupResponse:
		return r.Err
	case *core.OffsetFetchResponse:
		return cmp.Or(r.Err, cmp.Or(r.Errs...))
	case *core.ProducerResponse:
		return r.Err
	case *core.ErrorsResponse:
		return cmp.Or(r.Errs...)
	}
	return response.(*core.ErrorResponse).Err
}
