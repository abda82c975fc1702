package kafka

import (
	"slices"
	"time"
)

// groupCoordinator runs the classic rebalance protocol for the groups of one partition of OffsetsTopic.
type groupCoordinator struct {
	log     *leader
	groups  []*group
	offsets []*storedOffset // one for each group and partition
	pending []*storedOffset // of open transactions
}

type groupPhase uint8

const (
	stable  groupPhase = iota // or empty
	joining                   // Kafka's PreparingRebalance
	syncing                   // CompletingRebalance, before the leader's SyncGroup
	storing                   // CompletingRebalance, until the assignment is committed
)

type group struct {
	name                   string
	generation             int32
	protocolType, protocol string
	members                []*member // the first is the leader

	// Not stored.
	log                 *leader
	phase               groupPhase
	notBefore, deadline time.Duration // of the end of the phase
	invited             []string      // member IDs that were handed out with MemberIDRequired
}

type member struct {
	id, instanceID                   string
	sessionTimeout, rebalanceTimeout time.Duration
	protocols                        []Named
	assignment                       []byte

	// Not stored.
	heardAt    time.Duration
	absent     bool           // a static member that has neither joined this generation nor fetched its assignment
	join, sync func(Response) // of a request that waits; the session does not expire meanwhile
}

func (g *group) code(c *codec) {
	codeString(c, &g.name)
	codeInt(c, &g.generation)
	codeString(c, &g.protocolType)
	codeString(c, &g.protocol)
	codeList(c, &g.members, func(c *codec, m **member) {
		if c.decoding {
			*m = new(member)
		}
		(*m).code(c)
	})
}

func (m *member) code(c *codec) {
	codeString(c, &m.id)
	codeString(c, &m.instanceID)
	codeInt(c, &m.sessionTimeout)
	codeInt(c, &m.rebalanceTimeout)
	codeBytes(c, &m.assignment)
	codeList(c, &m.protocols, func(c *codec, p *Named) {
		codeString(c, &p.Name)
		codeBytes(c, &p.Data)
	})
}

func loadGroups(l *leader) *groupCoordinator {
	c := &groupCoordinator{log: l}
	for _, b := range l.batches {
		c.applyOffsets(b)
		for _, g := range decodeRecords(b, groupRecord, (*group).code) {
			g.log = l
			for _, m := range g.members {
				m.heardAt = l.now()
			}
			*c.group(g.name) = *g
		}
	}
	return c
}

// group returns the group of a name, which it creates if necessary.
func (c *groupCoordinator) group(name string) *group {
	if i := slices.IndexFunc(c.groups, func(g *group) bool { return g.name == name }); i >= 0 {
		return c.groups[i]
	}
	g := &group{name: name, log: c.log}
	c.groups = append(c.groups, g)
	return g
}

func (c *groupCoordinator) resign() {
	for _, g := range c.groups {
		for _, m := range g.members {
			g.refuseWaiting(m, NotCoordinator)
		}
	}
}

func (c *groupCoordinator) tick(now time.Duration) {
	for _, g := range c.groups {
		g.removeMembers("it timed out", func(m *member) bool {
			overdue := now >= g.deadline && g.evictsAtDeadline(m)
			return m.join == nil && m.sync == nil && (overdue || now-m.heardAt > m.sessionTimeout)
		})
		g.completeJoin()
	}
}

// evictsAtDeadline reports whether a member must act within this phase. A static one may miss the join, but not the sync.
func (g *group) evictsAtDeadline(m *member) bool {
	if g.phase == joining {
		return m.instanceID == ""
	}
	return g.phase == syncing || m.absent
}

// refuseWaiting answers the member's waiting request, if any, with an error.
func (g *group) refuseWaiting(m *member, err Code) {
	if m.join != nil {
		m.join(refuseJoin(err, m.id))
		m.join, m.heardAt = nil, g.log.now()
	}
	if m.sync != nil {
		m.sync(&SyncGroupResponse{Err: err})
		m.sync, m.heardAt = nil, g.log.now()
	}
}

func (g *group) removeMembers(reason string, match func(*member) bool) {
	before := len(g.members)
	g.members = slices.DeleteFunc(g.members, func(m *member) bool {
		if !match(m) {
			return false
		}
		g.refuseWaiting(m, UnknownMemberID)
		g.log.broker.emit(MemberRemoved{g.name, m.id, reason})
		return true
	})
	if len(g.members) < before {
		g.startRebalance()
		g.completeJoin()
	}
}

func (g *group) enterPhase(phase groupPhase) {
	g.phase, g.deadline = phase, 0
	for _, m := range g.members {
		g.deadline = max(g.deadline, g.log.now()+m.rebalanceTimeout)
	}
}

func (g *group) startRebalance() {
	if g.phase == joining {
		return
	}
	for _, m := range g.members {
		g.refuseWaiting(m, RebalanceInProgress)
	}
	g.enterPhase(joining)
	g.log.broker.emit(RebalanceStarted{g.name, g.generation})
}

// completeJoin begins the next generation if every member has rejoined. After the deadline, it does not wait for static members.
func (g *group) completeJoin() {
	isMissing := func(m *member) bool { return m.join == nil && (m.instanceID == "" || g.log.now() < g.deadline) }
	if g.phase != joining || g.log.now() < g.notBefore || slices.ContainsFunc(g.members, isMissing) {
		return
	}
	if len(g.members) > 0 && !g.electLeader() {
		return
	}
	g.generation++
	g.protocol = g.electProtocol()
	if len(g.members) == 0 {
		g.enterPhase(stable)
		g.log.appendState(groupRecord, encode(g.code))
		return
	}
	g.enterPhase(syncing)
	for _, m := range g.members {
		m.absent = m.join == nil
		if !m.absent {
			m.join(g.describeGeneration(m))
		}
		m.join, m.heardAt = nil, g.log.now()
	}
}

// electLeader replaces a leader that has not rejoined, and reports whether any member has.
func (g *group) electLeader() bool {
	i := slices.IndexFunc(g.members, func(m *member) bool { return m.join != nil })
	if i > 0 {
		g.members[0], g.members[i] = g.members[i], g.members[0]
	}
	return i >= 0
}

func findNamed(list []Named, name string) (data []byte, found bool) {
	if i := slices.IndexFunc(list, func(n Named) bool { return n.Name == name }); i >= 0 {
		return list[i].Data, true
	}
	return nil, false
}

// findCommonProtocol returns the index of the first protocol that all members other than m support, or -1.
func (g *group) findCommonProtocol(protocols []Named, m *member) int {
	return slices.IndexFunc(protocols, func(p Named) bool {
		return !slices.ContainsFunc(g.members, func(other *member) bool {
			_, supported := findNamed(other.protocols, p.Name)
			return other != m && !supported
		})
	})
}

// electProtocol lets each member vote for its favorite among the protocols that all support.
func (g *group) electProtocol() (winner string) {
	votes := map[string]int{}
	for _, m := range g.members {
		name := m.protocols[g.findCommonProtocol(m.protocols, m)].Name
		if votes[name]++; votes[name] > votes[winner] {
			winner = name
		}
	}
	return winner
}

func (g *group) describeGeneration(to *member) *JoinGroupResponse {
	r := &JoinGroupResponse{
		Generation: g.generation, ProtocolType: g.protocolType, Protocol: g.protocol, Leader: g.members[0].id, MemberID: to.id,
	}
	if to == g.members[0] {
		for _, m := range g.members {
			metadata, _ := findNamed(m.protocols, g.protocol)
			r.Members = append(r.Members, JoinedMember{m.id, m.instanceID, metadata})
		}
	}
	return r
}

// storeAssignments hands the assignments out only once they are committed, so that no two coordinators can hand out
// different ones for the same generation.
func (g *group) storeAssignments(assignments []Named) {
	for _, a := range assignments {
		// A previous coordinator may have begun a generation of this number with other members. If the leader's request
		// is a retry from then, the partitions that it gives to those would never be consumed.
		if _, err := g.findMember(a.Name, ""); err != None {
			g.startRebalance()
			return
		}
	}
	for _, m := range g.members {
		m.assignment, _ = findNamed(assignments, m.id)
	}
	generation := g.generation
	g.enterPhase(storing)
	g.log.appendState(groupRecord, encode(g.code))
	g.log.awaitState(func(err Code) {
		switch {
		case err == NotCoordinator || g.phase != storing || g.generation != generation:
		case err != None:
			g.startRebalance()
		default:
			g.enterPhase(stable)
			g.log.broker.emit(RebalanceCompleted{g.name, g.generation, len(g.members)})
			for _, m := range g.members {
				g.sendAssignment(m)
			}
		}
	})
}

func (g *group) sendAssignment(m *member) {
	if m.sync != nil {
		m.sync(&SyncGroupResponse{None, g.protocolType, g.protocol, m.assignment})
		m.sync, m.heardAt = nil, g.log.now()
	}
}
