package kafka

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

// cluster is a service in one run.
type cluster struct {
	*deployment
	run       *service.Run
	settings  model.Config
	brokers   map[sim.NodeID]*broker        // the latest incarnations
	faults    map[sim.NodeID][]*activeFault // in force, in the order of their injection
	members   map[string]memberClient       // by member ID
	ledger    *model.Ledger
	trails    *trails
	received  int64 // bytes that count against max_total_mb
	checks    *pipeline.Checks
	pipelines *pipeline.Cluster
	requested map[commitStream]hop // the latest OffsetCommit, if a pipeline checks their order
}

func (d *deployment) startCluster(r *service.Run) *cluster {
	c := &cluster{
		deployment: d, run: r, settings: model.Config{Brokers: r.Nodes, Flush: d.Fsync},
		brokers: map[sim.NodeID]*broker{}, faults: map[sim.NodeID][]*activeFault{}, trails: newTrails(r.Run),
		members: map[string]memberClient{}, requested: map[commitStream]hop{},
	}
	// Otherwise a stuck consumer would be excused by outwaiting its records.
	c.settings.RetentionPaused = func() bool { return r.World.Now() >= r.QuietFrom() && c.pipelines.IsChecked() }
	if d.AutoCreateTopics {
		c.settings.AutoCreate = &model.Topic{}
	}
	for i, name := range d.topicNames() {
		c.settings.Topics = append(c.settings.Topics, d.buildTopic(name))
		if f := d.Topics[name].Feed; f != nil {
			c.startFeed(*f, c.settings.Topics[i], uint64(i))
		}
	}
	c.checks = pipeline.Start[PipelineLine](r, d.DeclarePipelines(d.name))
	c.ledger = model.NewLedger(r.World, model.Hooks{
		Visible: c.handleVisible, Aborted: c.handleAborted, Lost: c.handleLost, Offset: c.handleOffset,
	}, r.Nodes...)
	c.pipelines = c.checks.AddCluster(c.ledger, c.trails)
	sim.On(r.World, func(s *sim.Step, _ model.Halted) { c.scheduleReboot(s.Node) })
	return c
}

func (c *cluster) instance() *service.Instance {
	instance := &service.Instance{Node: c.newBroker, Inject: c.injectFault}
	c.checks.Attach(instance)
	return instance
}

func (c *cluster) newBroker(id sim.NodeID) sim.Node {
	rules := model.Rules{MinISR: c.MinISR, MinSession: c.MinSessionTimeout, MaxSession: maxSessionTimeout, AnyFirstSequence: true}
	c.brokers[id] = &broker{Broker: model.NewBrokerWithRules(c.settings, rules), cluster: c}
	return c.brokers[id]
}

// brokerID is -1 for sim.Nobody.
func (c *cluster) brokerID(id sim.NodeID) int32 {
	if i := slices.Index(c.run.Nodes, id); i >= 0 {
		return int32(i + 1)
	}
	return -1
}

// scheduleReboot stands for the operator of a broker that has stopped after a disk error.
func (c *cluster) scheduleReboot(id sim.NodeID) {
	world, halted := c.run.World, c.brokers[id]
	world.At(world.Now().Add(time.Second), func() {
		if halted != nil && c.brokers[id] == halted && world.Crash(id) {
			world.Restart(id)
		}
	})
}

func (c *cluster) handleVisible(_ *sim.Step, at model.TopicPartition, b *model.Batch) {
	c.run.Contents.Add(RecordsCommitted, int64(len(b.Records)))
	c.pipelines.AddBatch(at, b, false)
}

func (c *cluster) handleAborted(_ *sim.Step, at model.TopicPartition, b *model.Batch) {
	c.run.Contents.Add("Kafka records aborted", int64(len(b.Records)))
	c.pipelines.AddBatch(at, b, true)
}

func (c *cluster) handleOffset(_ *sim.Step, group string, o model.GroupOffset) {
	c.run.Contents.Add(OffsetsCommitted, 1)
	c.trails.noteCommit(group, o)
	c.pipelines.CommitOffset(group, o)
}

// handleLost blames the cluster's settings, since no pipeline can keep its guarantee then.
func (c *cluster) handleLost(_ *sim.Step, at model.TopicPartition, b *model.Batch) {
	c.run.Contents.Add("Kafka batches lost", 1)
	if c.pipelines.IsChecked() {
		c.run.Checks.Always("Kafka keeps committed records").Violatef(
			"%v has lost %v; Kafka allows that with fsync: false or unclean_leader_election: true", at, b)
	}
}

// unixMillis uses the date at which the clocks of real programs start.
func (c *cluster) unixMillis(t clock.Time) int64 {
	return calendar.OrDefault(c.run.StartTime).Add(time.Duration(t)).UnixMilli()
}
