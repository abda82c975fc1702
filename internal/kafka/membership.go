package kafka

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// The requests of group members. group.go has the state machine that they drive.

func (b *Broker) findGroup(name string) (*group, Code) {
	if name == "" {
		return nil, InvalidGroupID
	}
	l, err := b.findCoordinator(OffsetsTopic, name)
	if err != None {
		return nil, err
	}
	return l.groups.group(name), None
}

// findMember looks a static member up by its instance ID, and any other by its member ID.
func (g *group) findMember(id, instanceID string) (*member, Code) {
	for _, m := range g.members {
		switch {
		case m.id == id:
			return m, None
		case instanceID != "" && m.instanceID == instanceID:
			return m, FencedInstanceID
		}
	}
	return nil, UnknownMemberID
}

// authenticate fences requests from outside the current generation, and renews the session of any other sender.
func (g *group) authenticate(sender Membership) (*member, Code) {
	m, err := g.findMember(sender.MemberID, sender.InstanceID)
	if err != None {
		return nil, err
	}
	if sender.Generation != g.generation {
		return nil, IllegalGeneration
	}
	m.heardAt = g.log.now()
	return m, None
}

func refuseJoin(err Code, memberID string) *JoinGroupResponse {
	return &JoinGroupResponse{Err: err, Generation: -1, MemberID: memberID}
}

func (q *JoinGroupRequest) serve(b *Broker, reply func(Response)) {
	g, err := b.findGroup(q.Group)
	if err != None {
		reply(refuseJoin(err, q.MemberID))
		return
	}
	switch m, err := g.findMember(q.MemberID, q.InstanceID); {
	case !b.rules.allowsSession(q.SessionTimeout):
		reply(refuseJoin(InvalidSessionTimeout, q.MemberID))
	case q.ProtocolType == "" || len(g.members) > 0 && q.ProtocolType != g.protocolType,
		g.findCommonProtocol(q.Protocols, m) < 0:
		reply(refuseJoin(InconsistentGroupProtocol, q.MemberID))
	case q.MemberID == "" || slices.Contains(g.invited, q.MemberID):
		g.admit(q, m, reply)
	case err != None:
		reply(refuseJoin(err, q.MemberID))
	case g.isRepeatedJoin(q, m):
		reply(g.describeGeneration(m))
	default:
		g.join(q, m, reply)
	}
}

// admit adds a member. A static one fences its predecessor, and takes its place.
func (g *group) admit(q *JoinGroupRequest, predecessor *member, reply func(Response)) {
	m := &member{id: q.MemberID, instanceID: q.InstanceID}
	if m.id == "" {
		m.id = fmt.Sprintf("%s-%d", cmp.Or(q.InstanceID, q.ClientID), g.log.broker.uniqueID())
		if q.RequireMemberID && q.InstanceID == "" {
			g.invited = append(g.invited, m.id)
			reply(refuseJoin(MemberIDRequired, m.id))
			return
		}
	}
	g.invited = slices.DeleteFunc(g.invited, func(id string) bool { return id == m.id })
	if len(g.members) == 0 {
		g.protocolType, g.notBefore = q.ProtocolType, g.log.now()+g.log.broker.config.RebalanceDelay
	}
	if predecessor != nil {
		g.replaceMember(q, predecessor, m, reply)
		return
	}
	g.members = append(g.members, m)
	g.join(q, m, reply)
}

// replaceMember lets a static member take over its predecessor's assignment within the generation (KIP-345), unless a rebalance is
// under way or the group's protocol would change.
func (g *group) replaceMember(q *JoinGroupRequest, predecessor, m *member, reply func(Response)) {
	// It names the previous leader, so that a returning one computes no assignment, which a stable group would ignore.
	response := g.describeGeneration(m)
	g.refuseWaiting(predecessor, FencedInstanceID)
	g.members[slices.Index(g.members, predecessor)] = m
	m.subscribe(q)
	if g.phase != stable || g.electProtocol() != g.protocol {
		g.join(q, m, reply)
		return
	}
	m.assignment = predecessor.assignment
	m.heardAt = g.log.now()
	g.log.broker.emit(MemberRemoved{g.name, predecessor.id, "its instance has returned"})
	g.log.appendState(groupRecord, encode(g.code))
	g.log.awaitState(func(err Code) {
		if err != None {
			response = refuseJoin(err, "")
		}
		reply(response)
	})
}

// isRepeatedJoin reports whether the member has only missed its response. The leader of a stable group rejoins in order
// to rebalance.
func (g *group) isRepeatedJoin(q *JoinGroupRequest, m *member) bool {
	same := func(a, b Named) bool { return a.Name == b.Name && bytes.Equal(a.Data, b.Data) }
	return g.phase != joining && (g.phase != stable || m != g.members[0]) && slices.EqualFunc(q.Protocols, m.protocols, same)
}

func (m *member) subscribe(q *JoinGroupRequest) {
	m.protocols, m.sessionTimeout = q.Protocols, q.SessionTimeout
	m.rebalanceTimeout = cmp.Or(max(q.RebalanceTimeout, 0), q.SessionTimeout)
}

func (g *group) join(q *JoinGroupRequest, m *member, reply func(Response)) {
	m.subscribe(q)
	g.startRebalance()
	g.refuseWaiting(m, RebalanceInProgress)
	m.join = reply
	g.completeJoin()
}

// findActiveMember also tells the sender if it must rejoin.
func (b *Broker) findActiveMember(sender Membership) (g *group, m *member, err Code) {
	if g, err = b.findGroup(sender.Group); err == None {
		m, err = g.authenticate(sender)
	}
	if err == None && g.phase == joining {
		err = RebalanceInProgress
	}
	return g, m, err
}

func (q *SyncGroupRequest) serve(b *Broker, reply func(Response)) {
	g, m, err := b.findActiveMember(q.Member)
	if err != None {
		reply(&SyncGroupResponse{Err: err})
		return
	}
	g.refuseWaiting(m, RebalanceInProgress)
	m.absent = false
	switch m.sync = reply; {
	case g.phase == stable:
		g.sendAssignment(m)
	case g.phase == syncing && m == g.members[0]:
		g.storeAssignments(q.Assignments)
	}
}

func (q *HeartbeatRequest) serve(b *Broker, reply func(Response)) {
	_, _, err := b.findActiveMember(q.Member)
	reply(&ErrorResponse{err})
}

func (q *LeaveGroupRequest) serve(b *Broker, reply func(Response)) {
	g, err := b.findGroup(q.Group)
	if err != None {
		reply(&ErrorResponse{err})
		return
	}
	leaver, err := g.findMember(q.MemberID, q.InstanceID)
	if err == None || err == FencedInstanceID && q.MemberID == "" {
		err = None
		g.removeMembers("it left", func(m *member) bool { return m == leaver })
	}
	reply(&ErrorResponse{err})
}
