package aurora

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestVolumesThatKeepTooLittle(t *testing.T) {
	zones := [][]sim.NodeID{{1, 2}, {3, 4}, {5, 6}}
	for _, test := range []struct {
		spoil func(v *Volume)
		want  string
	}{
		{func(*Volume) {}, ""},
		{func(v *Volume) { v.Zones = zones[:2] }, "aurora: there are 2 zones, and a group is in 3"},
		{func(v *Volume) { v.Zones = [][]sim.NodeID{{1, 2}, {3}, {5, 6}} }, "aurora: zone 2 has 1 storage nodes, and a group needs 2 there"},
		{func(v *Volume) { v.Zones = [][]sim.NodeID{{1, 2}, {3, 4}, {5, 1}} }, "aurora: n1 is in two zones"},
		{func(v *Volume) { v.Groups = 0 }, "aurora: a volume without a protection group keeps nothing"},
		{func(v *Volume) { v.Limit = 1 }, "aurora: a limit of 1 leaves no room for a mini-transaction, which has 2 records"},
		{func(v *Volume) { v.WriteQuorum = 7 }, "aurora: quorums of 7 and 3, where a group has 6 nodes"},
		{func(v *Volume) { v.WriteQuorum = 3 }, "aurora: 3 nodes that are read may have nothing of what 3 of 6 have written"},
		{func(v *Volume) { v.WriteQuorum, v.ReadQuorum = 3, 4 }, "aurora: two writes to 3 of 6 nodes may have no node in common"},
		{func(v *Volume) { v.WriteQuorum = 5 }, "aurora: without a zone, 4 nodes are left, and a write takes 5"},
		{func(v *Volume) { v.ReadQuorum = 4 }, "aurora: without a zone and one more node, 3 nodes are left, and a recovery takes 4"},
	} {
		v := NewVolume(zones, 1)
		test.spoil(&v)
		if err := v.Check(); test.want == "" {
			require.NoError(t, err)
		} else {
			require.EqualError(t, err, test.want)
		}
	}
}

// logs are those of two groups that have these records; of the last ones, those in ends end a mini-transaction.
func logs(records [2][]LSN, ends ...LSN) []*segment {
	list := []*segment{newSegment(), newSegment()}
	for group, numbers := range records {
		prev := LSN(0)
		for _, at := range numbers {
			r := &Record{LSN: at, Prev: prev, Group: group}
			for _, end := range ends {
				r.End = r.End || end == at
			}
			list[group].add(r)
			prev = at
		}
	}
	return list
}

// 2017, section 4.1: a log that is complete to 7, with consistency points at 5 and 9, is durable to 5.
func TestDurablePoint(t *testing.T) {
	require.EqualValues(t, 5, durablePoint(&History{}, logs([2][]LSN{{1, 3, 5, 7}, {2, 4, 6, 9}}, 5, 9)))
	require.EqualValues(t, 0, durablePoint(&History{}, logs([2][]LSN{{2, 3}, {4}}, 4)), "the first record is missing")

	truncated := &History{Cuts: []Cut{{0, 20}, {22, 40}}}
	require.EqualValues(t, 20, durablePoint(truncated, logs([2][]LSN{})))
	require.EqualValues(t, 42, durablePoint(truncated, logs([2][]LSN{{21, 41}, {22, 42, 43}}, 22, 42)))
}

func TestHistoriesOfInterruptedRecoveries(t *testing.T) {
	h := (&History{}).cut(1, 0, 20).cut(2, 20, 40)
	require.Equal(t, []Cut{{0, 40}}, h.Cuts, "nothing was written between the two")
	h = h.cut(3, 50, 70)
	require.Equal(t, &History{4, []Cut{{0, 40}, {44, 64}}}, h.cut(4, 44, 64), "epoch 3 was interrupted, and had found more")
	require.True(t, h.Annuls(51))
	require.False(t, h.Annuls(50))
	require.False(t, h.Annuls(71))
}

// 2018, Figure 3: records 100 to 107 are in two groups in turns; 105 and 106 are on three nodes only.
func TestPointsOfTheLog(t *testing.T) {
	set := []sim.NodeID{1, 2, 3, 4, 5, 6}
	w := &writer{v: NewVolume(nil, 2)}
	for _, complete := range [][]LSN{{105, 105, 105, 103, 103, 101}, {106, 106, 106, 104, 102, 100}} {
		g := &group{nodes: make(map[sim.NodeID]*peer)}
		for i, id := range set {
			g.nodes[id] = &peer{complete: complete[i]}
		}
		g.complete = reached([][]sim.NodeID{set}, 4, g.has)
		w.groups = append(w.groups, g)
	}
	require.EqualValues(t, 103, w.groups[0].complete)
	require.EqualValues(t, 104, w.groups[1].complete)
	for at := LSN(100); at <= 107; at++ {
		w.flight = append(w.flight, &Record{LSN: at, Group: int(at+1) % 2, End: at == 103 || at == 107})
	}
	w.advance(nil)
	require.EqualValues(t, 103, w.durable, "the volume is complete to 104")
	require.Len(t, w.flight, 4)
}

func TestQuorumSets(t *testing.T) {
	first := []sim.NodeID{1, 2, 3, 4, 5, 6}
	sets := [][]sim.NodeID{first, exchange(first, 6, 7)}
	has := map[sim.NodeID]LSN{1: 9, 2: 9, 3: 9, 4: 2, 5: 1, 6: 9, 7: 0}
	of := func(id sim.NodeID) LSN { return has[id] }
	require.EqualValues(t, 9, reached(sets[:1], 4, of))
	require.EqualValues(t, 2, reached(sets, 4, of), "the second set has it on three nodes")
	has[4] = 9
	require.EqualValues(t, 9, reached(sets, 4, of), "four nodes are in both")
}

// cluster is a volume with a client: storage nodes 1 to 9 and instances 10 to 12, in three zones in turns.
type cluster struct {
	*sim.World
	client *Client
	tasks  []func()
}

func newCluster(t *testing.T) *cluster {
	v := NewVolume([][]sim.NodeID{{1, 4, 7}, {2, 5, 8}, {3, 6, 9}}, 2)
	require.NoError(t, v.Check())
	v.Instances, v.Metadata, v.Archive = []sim.NodeID{10, 11, 12}, 13, 14
	net := netsim.New(1, netsim.Config{Link: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 2 * time.Millisecond}}})
	c := &cluster{World: sim.New(sim.Config{Seed: 1, Network: net, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})}
	t.Cleanup(c.Close)
	for id := sim.NodeID(1); id <= 12; id++ {
		c.Add(func(sim.NodeID) sim.Node {
			if id < 10 {
				return NewStorage(v)
			}
			return NewInstance(v)
		})
	}
	c.Add(func(sim.NodeID) sim.Node { return NewMetadata(v) })
	c.Add(func(sim.NodeID) sim.Node { return NewArchive(v) })
	c.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			c.client = NewClient(p, v)
			for {
				for _, task := range c.tasks {
					task()
				}
				c.tasks = nil
				p.Sleep(time.Millisecond)
			}
		})
	})
	c.pass(5 * time.Second)
	return c
}

func (c *cluster) pass(d time.Duration) { c.RunUntil(c.Now().Add(d)) }

// do has the client do something, and returns what came of it.
func (c *cluster) do(t *testing.T, what func(end time.Duration) error) (err error) {
	done := false
	c.tasks = append(c.tasks, func() {
		err = what(time.Duration(c.Now().Add(5 * time.Second)))
		done = true
	})
	c.pass(10 * time.Second)
	require.True(t, done)
	return err
}

func (c *cluster) write(t *testing.T, value string) error {
	return c.do(t, func(end time.Duration) error { return c.client.Write("key", value, end) })
}

func (c *cluster) writer() sim.NodeID {
	for id := sim.NodeID(10); id <= 12; id++ {
		if i := c.Node(id).(*Instance); c.Up(id) && !c.Paused(id) && i.writer != nil && i.writer.confirmed {
			return id
		}
	}
	return sim.Nobody
}

// crash crashes the zone behind that of the writer, or the one behind that.
func (c *cluster) crash(zone int) {
	for id := 1 + (int(c.writer())-1+zone)%3; id <= 12; id += 3 {
		c.Crash(sim.NodeID(id))
	}
}

// 2017, section 2.1: a volume that has lost a zone takes writes. With one more node gone it can still be read, and nothing is lost.
func TestAZoneAndOneMoreNode(t *testing.T) {
	c := newCluster(t)
	require.NoError(t, c.write(t, "one"))
	c.crash(1)
	require.NoError(t, c.write(t, "two"))

	more := 4 + (int(c.writer())-1+2)%3 // in the third zone, and in both groups
	c.Crash(sim.NodeID(more))
	require.NoError(t, c.do(t, func(end time.Duration) error {
		require.ErrorIs(t, c.client.Write("key", "three", end), ErrUnsure)
		row, index, err := c.client.Glance("key", end)
		require.Equal(t, []string{"two", "two"}, []string{row, index})
		return err
	}))
	require.NoError(t, c.write(t, "four"), "a spare node has got what the third zone's other one has")
	require.NoError(t, c.do(t, func(end time.Duration) error {
		value, err := c.client.Read("key", end)
		require.Equal(t, "four", value)
		return err
	}))
}

// The same, where the writer was in the zone.
func TestARecoveryWithThreeNodesOfSix(t *testing.T) {
	c := newCluster(t)
	require.NoError(t, c.write(t, "one"))
	more := 4 + (int(c.writer())-1+1)%3
	c.crash(0)
	c.Crash(sim.NodeID(more))
	c.pass(10 * time.Second)
	require.NoError(t, c.do(t, func(end time.Duration) error {
		value, err := c.client.Read("key", end)
		require.Equal(t, "one", value)
		return err
	}))
	require.NoError(t, c.write(t, "two"))
}

// When the writer goes, another instance finds all that was acknowledged.
func TestTheWriterIsReplaced(t *testing.T) {
	c := newCluster(t)
	require.NoError(t, c.write(t, "one"))
	first := c.writer()
	c.Pause(first)
	c.pass(5 * time.Second)
	require.ErrorIs(t, c.write(t, "two"), ErrUnsure, "the client asks the one that it knows")
	require.NoError(t, c.write(t, "three"))
	second := c.writer()
	c.Resume(first)
	c.pass(time.Second)
	require.Nil(t, c.Node(first).(*Instance).writer)
	require.NotNil(t, c.Node(second).(*Instance).writer)
}

// A request comes twice, and the writer reboots between the copies. Were the late one refused, the client would take a write for undone that
// the next writer finds.
func TestAWriterThatHasRebootedDoesNotKnowWhatItHasDone(t *testing.T) {
	c := newCluster(t)
	require.NoError(t, c.write(t, "one"))
	writer := c.writer()
	instance := func() *Instance { return c.Node(writer).(*Instance) }
	ask := &Request{Epoch: instance().epoch, ID: 1000, Do: Write, Key: "key", Value: "two"}
	c.tasks = append(c.tasks, func() { c.client.p.Send(writer, ask) })
	for len(instance().writer.flight) == 0 {
		c.pass(100 * time.Microsecond)
	}
	c.Crash(writer)
	c.Restart(writer)
	var answer sim.Message
	c.tasks = append(c.tasks, func() { answer, _ = c.client.p.Call(writer, ask, time.Second, nil) })
	c.pass(5 * time.Second)
	require.Equal(t, &Answer{ID: ask.ID, Unsure: true}, answer)
	require.NoError(t, c.do(t, func(end time.Duration) error {
		value, err := c.client.Read("key", end)
		require.Equal(t, "two", value)
		return err
	}))
	require.NoError(t, c.write(t, "three"))
}

func TestTheVolumeIsRestoredToATime(t *testing.T) {
	c := newCluster(t)
	require.NoError(t, c.write(t, "one"))
	then := c.Now()
	require.NoError(t, c.write(t, ""))
	archive := c.Node(14).(*Archive)
	pages, _ := archive.Restore(then)
	require.Equal(t, map[string]string{"key": "one", "index/key": "one"}, pages)
	pages, _ = archive.Restore(c.Now())
	require.Empty(t, pages)
	pages, _ = archive.Restore(clock.Time(0))
	require.Empty(t, pages)
}
