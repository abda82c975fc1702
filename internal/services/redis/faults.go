package redis

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	lostReplyKind  = "redis_lost_reply"
	slowWriteKind  = "redis_slow_write"
	killClientKind = "redis_kill_client"
	failoverKind   = "redis_failover"
)

var ownFaults = []nemesis.FaultKind{
	nemesis.Often(lostReplyKind, 4), nemesis.Often(slowWriteKind, 4), nemesis.Often(killClientKind, 3), nemesis.Often(failoverKind, 2),
}

// LostReply closes the connections of the next writes, before the client has a reply. A transaction or a script is one write.
type LostReply struct {
	nemesis.Target
	Count int  // 0 means all
	Drop  bool // the write does not reach the server
}

// SlowWrite holds back the next writes, so that those of other connections overtake them.
type SlowWrite struct {
	nemesis.Target
	Count int // 0 means all
	By    time.Duration
}

// KillClient closes connections, as CLIENT KILL does.
type KillClient struct {
	nemesis.Target
	Pick int // selects one connection, preferably blocked, subscribed or in a transaction; 0 means all
}

// SentinelFailover cuts the primary off from its replicas and the Sentinels, but not from its clients. The Sentinels then elect another.
type SentinelFailover struct{ nemesis.Target }

func (f LostReply) String() string {
	if f.Drop {
		return fmt.Sprintf("LostReply{%s: disconnect before %s}", f.Target, realserver.DescribeCount(f.Count, "write"))
	}
	return fmt.Sprintf("LostReply{%s: apply %s, and disconnect}", f.Target, realserver.DescribeCount(f.Count, "write"))
}

func (f SlowWrite) String() string {
	return fmt.Sprintf("SlowWrite{%s: delay %s by %v}", f.Target, realserver.DescribeCount(f.Count, "write"), f.By)
}

func (f KillClient) String() string {
	if f.Pick == 0 {
		return fmt.Sprintf("KillClient{%s: each}", f.Target)
	}
	return fmt.Sprintf("KillClient{%s: pick %d}", f.Target, f.Pick)
}

func (f SentinelFailover) String() string {
	return fmt.Sprintf("SentinelFailover{%s: only clients reach the primary}", f.Target)
}

func init() {
	const (
		maxCount  = 1000
		delayStep = 100 * time.Millisecond
		maxSteps  = 60 // some delays exceed the usual read timeouts of 3 and 5 s
	)
	var (
		writeWindow    = realserver.Window{Min: 2 * time.Second, Max: 15 * time.Second}
		failoverWindow = realserver.Window{Min: downAfter + 3*time.Second, Max: downAfter + 8*time.Second}
		drawProxy      = func(d *nemesis.Drawing) nemesis.Target { return nemesis.Target{Node: d.Node()} }
	)
	realserver.RegisterFault(lostReplyKind, writeWindow, func(f *LostReply, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Ordinal("count", &f.Count, maxCount)
		c.Flag("drop", &f.Drop)
	}, func(d *nemesis.Drawing) LostReply { return LostReply{drawProxy(d), 1 + d.Below(5), d.Below(4) == 0} })
	realserver.RegisterFault(slowWriteKind, writeWindow, func(f *SlowWrite, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Ordinal("count", &f.Count, maxCount)
		c.Duration("by", &f.By)
	}, func(d *nemesis.Drawing) SlowWrite {
		return SlowWrite{drawProxy(d), 1 + d.Below(3), time.Duration(1+d.Below(maxSteps)) * delayStep}
	})
	realserver.RegisterFault(killClientKind, realserver.Window{}, func(f *KillClient, c *nemesis.Codec) {
		c.Target(&f.Target)
		c.Ordinal("pick", &f.Pick, maxCount)
	}, func(d *nemesis.Drawing) KillClient { return KillClient{drawProxy(d), d.Below(6)} })
	realserver.RegisterFault(failoverKind, failoverWindow, func(f *SentinelFailover, c *nemesis.Codec) {
		c.Target(&f.Target)
	}, func(d *nemesis.Drawing) SentinelFailover { return SentinelFailover{drawProxy(d)} })
}

// injectFault is the instance's Inject.
func (c *cluster) injectFault(f nemesis.Fault, proxy sim.NodeID) (undo func()) {
	switch f := f.(type) {
	case LostReply:
		return c.addWriteFault(&writeFault{Fault: f, limit: f.Count})
	case SlowWrite:
		return c.addWriteFault(&writeFault{Fault: f, limit: f.Count})
	case KillClient:
		c.run.RunOn(proxy, func() { c.killClients(f.Pick) })
	case SentinelFailover:
		return c.cutOffPrimary()
	}
	return nil
}
