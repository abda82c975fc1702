package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/guest"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

func (x *exchange) serveFindCoordinator(in *kmsg.FindCoordinatorRequest) {
	const groupKey, transactionKey = 0, 1
	out := &kmsg.FindCoordinatorResponse{ErrorCode: int16(model.InvalidRequest), NodeID: -1, Port: -1}
	if in.CoordinatorType != groupKey && in.CoordinatorType != transactionKey {
		x.respond(out)
		return
	}
	q := &model.FindCoordinatorRequest{Key: in.CoordinatorKey, Transaction: in.CoordinatorType == transactionKey}
	submit(x, q, func(r *model.FindCoordinatorResponse) {
		if out.ErrorCode = int16(r.Err); r.Err == model.None {
			at := x.cluster.addresses[x.cluster.brokerID(r.Coordinator)-1]
			out.NodeID, out.Host, out.Port = at.NodeID, at.Host, at.Port
		}
		x.respond(out)
	})
}

func (x *exchange) serveJoinGroup(in *kmsg.JoinGroupRequest) {
	q := &model.JoinGroupRequest{
		Group: in.Group, MemberID: in.MemberID, InstanceID: orEmpty(in.InstanceID), ClientID: x.clientID, RequireMemberID: in.Version >= 4,
		SessionTimeout: millis(in.SessionTimeoutMillis), RebalanceTimeout: millis(in.RebalanceTimeoutMillis), ProtocolType: in.ProtocolType,
	}
	if in.Version == 0 {
		q.RebalanceTimeout = q.SessionTimeout
	}
	for _, p := range in.Protocols {
		q.Protocols = append(q.Protocols, model.Named{Name: p.Name, Data: p.Metadata})
	}
	submit(x, q, func(r *model.JoinGroupResponse) {
		x.cluster.members[r.MemberID] = memberClient{x.clientID, "/" + guest.Address(x.Peer())}
		out := &kmsg.JoinGroupResponse{
			ErrorCode: int16(r.Err), Generation: r.Generation, ProtocolType: orNull(r.ProtocolType), Protocol: orNull(r.Protocol),
			LeaderID: r.Leader, MemberID: r.MemberID,
		}
		for _, m := range r.Members {
			out.Members = append(out.Members,
				kmsg.JoinGroupResponseMember{MemberID: m.MemberID, InstanceID: orNull(m.InstanceID), ProtocolMetadata: m.Metadata})
		}
		x.respond(out)
	})
}

func membershipOf(group, memberID string, instanceID *string, generation int32) model.Membership {
	return model.Membership{Group: group, MemberID: memberID, InstanceID: orEmpty(instanceID), Generation: generation}
}

func (x *exchange) serveSyncGroup(in *kmsg.SyncGroupRequest) {
	q := &model.SyncGroupRequest{Member: membershipOf(in.Group, in.MemberID, in.InstanceID, in.Generation)}
	for _, a := range in.GroupAssignment {
		q.Assignments = append(q.Assignments, model.Named{Name: a.MemberID, Data: a.MemberAssignment})
	}
	submit(x, q, func(r *model.SyncGroupResponse) {
		x.respond(&kmsg.SyncGroupResponse{
			ErrorCode: int16(r.Err), ProtocolType: orNull(r.ProtocolType), Protocol: orNull(r.Protocol), MemberAssignment: r.Assignment,
		})
	})
}

func (x *exchange) serveHeartbeat(in *kmsg.HeartbeatRequest) {
	q := &model.HeartbeatRequest{Member: membershipOf(in.Group, in.MemberID, in.InstanceID, in.Generation)}
	submit(x, q, func(r *model.ErrorResponse) { x.respond(&kmsg.HeartbeatResponse{ErrorCode: int16(r.Err)}) })
}

func (x *exchange) serveLeaveGroup(in *kmsg.LeaveGroupRequest) {
	members := in.Members
	if in.Version < 3 {
		members = []kmsg.LeaveGroupRequestMember{{MemberID: in.MemberID}}
	}
	out := kmsg.NewPtrLeaveGroupResponse()
	if len(members) == 0 {
		x.respond(out)
	}
	for _, m := range members {
		q := &model.LeaveGroupRequest{Group: in.Group, MemberID: m.MemberID, InstanceID: orEmpty(m.InstanceID)}
		submit(x, q, func(r *model.ErrorResponse) {
			concernsMember := r.Err == model.None || r.Err == model.UnknownMemberID || r.Err == model.FencedInstanceID
			if in.Version < 3 || !concernsMember {
				out.ErrorCode = int16(r.Err)
			}
			left := kmsg.LeaveGroupResponseMember{MemberID: m.MemberID, InstanceID: m.InstanceID, ErrorCode: int16(r.Err)}
			if out.Members = append(out.Members, left); len(out.Members) == len(members) {
				x.respond(out)
			}
		})
	}
}

func (x *exchange) serveOffsetCommit(in *kmsg.OffsetCommitRequest) {
	q := &model.OffsetCommitRequest{Member: membershipOf(in.Group, in.MemberID, in.InstanceID, in.Generation)}
	for _, t := range in.Topics {
		for _, p := range t.Partitions {
			x.countReceived(len(orEmpty(p.Metadata)))
			q.Offsets = append(q.Offsets, model.GroupOffset{
				Partition: partitionOf(t.Topic, p.Partition), Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: orEmpty(p.Metadata),
			})
		}
	}
	x.cluster.checkCommitOrder(x, in, q.Offsets)
	submit(x, q, func(r *model.ErrorsResponse) {
		out, results := kmsg.NewPtrOffsetCommitResponse(), r.Errs
		for _, t := range in.Topics {
			topic := kmsg.OffsetCommitResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(takeNext(&results))})
			}
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}

func (x *exchange) serveOffsetFetch(in *kmsg.OffsetFetchRequest) {
	q := &model.OffsetFetchRequest{Group: in.Group, RequireStable: in.RequireStable}
	if in.Topics != nil || in.Version < 2 {
		q.Partitions = []model.TopicPartition{}
	}
	for _, t := range in.Topics {
		for _, index := range t.Partitions {
			q.Partitions = append(q.Partitions, partitionOf(t.Topic, index))
		}
	}
	submit(x, q, func(r *model.OffsetFetchResponse) {
		out := &kmsg.OffsetFetchResponse{ErrorCode: int16(r.Err)}
		for i, o := range r.Offsets {
			addFetchedOffset(out, o, r.Errs[i])
		}
		if r.Err != model.None && in.Version < 2 { // which has no error for the whole response
			for _, p := range q.Partitions {
				addFetchedOffset(out, model.GroupOffset{Partition: p, Offset: -1}, r.Err)
			}
		}
		x.respond(out)
	})
}

func addFetchedOffset(out *kmsg.OffsetFetchResponse, o model.GroupOffset, code model.Code) {
	if n := len(out.Topics); n == 0 || out.Topics[n-1].Topic != o.Partition.Topic {
		out.Topics = append(out.Topics, kmsg.OffsetFetchResponseTopic{Topic: o.Partition.Topic})
	}
	topic := &out.Topics[len(out.Topics)-1]
	topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition{
		Partition: o.Partition.Index, Offset: o.Offset, LeaderEpoch: o.LeaderEpoch, Metadata: &o.Metadata, ErrorCode: int16(code),
	})
}
