package kafka

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/service"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// clusterEvent is a fault without a window, which the model carries out.
type clusterEvent interface {
	nemesis.Fault
	injectInto(b *model.Broker)
}

type eventFields = struct {
	nemesis.Target
	Pick int // selects among the candidates, such as replicas or members
}

type (
	// MoveLeaders hands a broker's partitions to other in-sync replicas.
	MoveLeaders eventFields
	// MoveCoordinators hands a broker's groups and transactions to another broker.
	MoveCoordinators eventFields
	// ForceRebalance makes the members of a broker's groups rejoin.
	ForceRebalance eventFields
	// ExpireSession evicts a member as if its heartbeats had stopped.
	ExpireSession eventFields
	// ExpireRecords deletes old records, whether or not they were consumed.
	ExpireRecords eventFields
)

func (f MoveLeaders) String() string      { return fmt.Sprintf("MoveLeaders{%s}", f.Target) }
func (f MoveCoordinators) String() string { return fmt.Sprintf("MoveCoordinators{%s}", f.Target) }
func (f ForceRebalance) String() string   { return fmt.Sprintf("ForceRebalance{%s}", f.Target) }
func (f ExpireSession) String() string    { return fmt.Sprintf("ExpireSession{%s}", f.Target) }
func (f ExpireRecords) String() string    { return fmt.Sprintf("ExpireRecords{%s}", f.Target) }

func (f MoveLeaders) injectInto(b *model.Broker)      { b.Inject(model.MoveLeaders, f.Pick) }
func (f MoveCoordinators) injectInto(b *model.Broker) { b.Inject(model.MoveCoordinators, f.Pick) }
func (f ForceRebalance) injectInto(b *model.Broker)   { b.Inject(model.ForceRebalance, f.Pick) }
func (f ExpireSession) injectInto(b *model.Broker)    { b.Inject(model.ExpireSession, f.Pick) }
func (f ExpireRecords) injectInto(b *model.Broker)    { b.Inject(model.ExpireRecords, f.Pick) }

func init() {
	registerEvent[MoveLeaders]("kafka_move_leaders")
	registerEvent[MoveCoordinators]("kafka_move_coordinators")
	registerEvent[ForceRebalance]("kafka_rebalance")
	registerEvent[ExpireSession]("kafka_expire_session")
	registerEvent[ExpireRecords]("kafka_retention")
}

func registerEvent[F interface {
	~eventFields
	clusterEvent
}](name string) {
	const picks = 60
	nemesis.Register(nemesis.Kind[F]{
		Name: name, Strike: service.Strike[F], Late: true,
		Fields: func(f *F, c *nemesis.Codec) {
			fields := eventFields(*f)
			c.Target(&fields.Target)
			c.Ordinal("pick", &fields.Pick, picks)
			*f = F(fields)
		},
		Draw: func(f *F, d *nemesis.Drawing, _ nemesis.FaultKind) { *f = F{drawTarget(d), d.Below(picks)} },
	})
}
