package kafka

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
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
	trimmed   []model.TopicPartition // that retention has deleted from
	trails    *trails
	received  int64 // bytes that count against max_total_mb
	pipelines []*pipeline
}

func (d *deployment) startCluster(r *service.Run) *cluster {
	c := &cluster{
		deployment: d, run: r, settings: model.Config{Brokers: r.Nodes, Flush: d.Fsync},
		brokers: map[sim.NodeID]*broker{}, faults: map[sim.NodeID][]*activeFault{}, trails: newTrails(r.Run),
		members: map[string]memberClient{},
	}
	if len(d.Pipelines) > 0 { // otherwise a stuck consumer would be excused by outwaiting its records
		c.settings.RetentionPaused = func() bool { return r.World.Now() >= r.QuietFrom() }
	}
	if d.AutoCreateTopics {
		c.settings.AutoCreate = &model.Topic{}
	}
	for i, name := range d.topicNames() {
		c.settings.Topics = append(c.settings.Topics, d.buildTopic(name))
		if f := d.Topics[name].Feed; f != nil {
			c.startFeed(*f, c.settings.Topics[i], uint64(i))
		}
	}
	for i := range d.Pipelines {
		c.pipelines = append(c.pipelines, c.startPipeline(i))
	}
	c.ledger = model.NewLedger(r.World, model.Hooks{
		Visible: c.handleVisible, Aborted: c.handleAborted, Lost: c.handleLost, Offset: c.handleOffset,
	}, r.Nodes...)
	c.watchPrograms()
	sim.On(r.World, c.handleRetention)
	sim.On(r.World, func(s *sim.Step, _ model.Halted) { c.scheduleReboot(s.Node) })
	return c
}

func (c *cluster) instance() *service.Instance {
	return &service.Instance{Node: c.newBroker, Inject: c.injectFault, Output: c.emitLine, Views: c.listViews, Judge: func() {
		for _, p := range c.pipelines {
			p.judge()
			p.countEvidence()
		}
	}}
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
	for _, p := range c.pipelines {
		p.addBatch(at, b, false)
	}
}

func (c *cluster) handleAborted(_ *sim.Step, at model.TopicPartition, b *model.Batch) {
	c.run.Contents.Add("Kafka records aborted", int64(len(b.Records)))
	for _, p := range c.pipelines {
		p.addBatch(at, b, true)
	}
}

func (c *cluster) handleOffset(_ *sim.Step, group string, o model.GroupOffset) {
	c.run.Contents.Add(OffsetsCommitted, 1)
	c.trails.noteCommit(group, o)
	for _, p := range c.pipelines {
		p.commitOffset(group, o)
	}
}

// handleLost blames the cluster's settings, since no pipeline can keep its guarantee then.
func (c *cluster) handleLost(_ *sim.Step, at model.TopicPartition, b *model.Batch) {
	c.run.Contents.Add("Kafka batches lost", 1)
	if len(c.pipelines) > 0 {
		c.run.Checks.Always("Kafka keeps committed records").Violatef(
			"%v has lost %v; Kafka allows that with fsync: false or unclean_leader_election: true", at, b)
	}
}

func (c *cluster) handleRetention(_ *sim.Step, f model.LogStartAdvanced) {
	if !slices.Contains(c.trimmed, f.Partition) {
		c.trimmed = append(c.trimmed, f.Partition)
	}
}

// wasDeleted reports whether retention has removed a record that carries an ID, from any topic but that of the effects. The pipeline
// may pass through topics that its spec does not name, and whose format is unknown, so any mention counts there.
func (p *pipeline) wasDeleted(id string) bool {
	c := p.cluster
	for _, at := range c.trimmed {
		carriesID := func(r model.Record) bool {
			if !mentions(string(r.Value), id) {
				return false
			}
			own, _, ok := p.From.identify(string(r.Value))
			return at.Topic != p.From.Topic || !ok || own == id
		}
		for _, b := range c.ledger.Batches(at) {
			if at.Topic == p.To.Topic || b.Offset >= c.ledger.Start(at) {
				break
			}
			if slices.ContainsFunc(b.Records, carriesID) {
				return true
			}
		}
	}
	return false
}

// mentions does not find "order-1" in "order-12".
func mentions(text, id string) bool {
	isInWord := func(i int) bool {
		return 0 <= i && i < len(text) && unicode.In(rune(text[i]), unicode.Letter, unicode.Digit)
	}
	for i := range len(text) {
		if strings.HasPrefix(text[i:], id) && !isInWord(i-1) && !isInWord(i+len(id)) {
			return true
		}
	}
	return false
}

// PipelineLine is the fact that a program has printed a line that a pipeline check reads.
type PipelineLine struct{ Service, Line string }

func (l PipelineLine) String() string { return l.Line }

func (c *cluster) emitLine(env sim.Env, line string) {
	if slices.ContainsFunc(c.pipelines, func(p *pipeline) bool { return p.readsLine(line) }) {
		env.Emit(PipelineLine{c.name, line})
	}
}

func (c *cluster) watchPrograms() {
	for _, p := range c.pipelines {
		sim.On(c.run.World, func(s *sim.Step, printed PipelineLine) {
			if printed.Service == c.name {
				p.addLine(s.Node, printed.Line)
			}
		})
		sim.On(c.run.World, func(s *sim.Step, _ guest.Started) { p.beginListing(s.Node) })
	}
}

func (c *cluster) listViews() (views []harness.View) {
	for _, p := range c.pipelines {
		views = append(views, p.buildView())
	}
	return views
}

// unixMillis uses the date at which the clocks of real programs start.
func (c *cluster) unixMillis(t clock.Time) int64 {
	return calendar.OrDefault(c.run.StartTime).Add(time.Duration(t)).UnixMilli()
}
