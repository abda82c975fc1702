package live

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// keeper syncs whatever it gets, and then says so.
type keeper struct{}

func (keeper) Start(sim.Env)              {}
func (keeper) Timeout(sim.Env, sim.Timer) {}
func (keeper) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	env.Send(from, "I have heard "+msg.(string))
	f := env.Disk().Open("log")
	if f.Append([]byte(msg.(string))) == nil && f.Sync() == nil {
		env.Send(from, "I have "+msg.(string))
	}
}

// post is a Transport that keeps what it gets.
type post struct{ sent []sim.Message }

func (*post) Run(ctx context.Context, _ []sim.NodeID, _ func(Packet)) error { <-ctx.Done(); return nil }

func (p *post) Send(packets []Packet) {
	for _, packet := range packets {
		p.sent = append(p.sent, packet.Msg)
	}
}

// newProcess is one that a test drives.
func newProcess(t *testing.T, c Config) *process {
	p := &process{Config: c, began: time.Now()}
	t.Cleanup(p.close)
	require.NoError(t, p.boot())
	return p
}

func TestNothingLeavesBeforeTheDiskIsDone(t *testing.T) {
	sent := new(post)
	p := newProcess(t, Config{Nodes: []sim.NodeID{1}, New: func(sim.NodeID) sim.Node { return keeper{} }, Folder: t.TempDir(), Transport: sent})
	syncs := 0
	fails := error(nil)
	p.disks[0].sync = func(*os.File) error {
		assert.Empty(t, sent.sent)
		syncs++
		return fails
	}
	receive := func(messages ...string) {
		for _, msg := range messages {
			p.host.Receive(p.now(), 2, 1, msg)
		}
	}
	receive("zero") // which makes the file
	require.NoError(t, p.releaseEffects())
	assert.Equal(t, []sim.Message{"I have heard zero", "I have zero"}, sent.sent)

	sent.sent, syncs = nil, 0
	receive("one", "two", "three")
	assert.Zero(t, syncs)
	require.NoError(t, p.releaseEffects())
	assert.Equal(t, 1, syncs, "one for all")
	assert.Equal(t, []sim.Message{"I have heard one", "I have one", "I have heard two", "I have two", "I have heard three", "I have three"}, sent.sent)

	sent.sent, fails = nil, errors.New("the disk is broken")
	receive("four")
	require.ErrorIs(t, p.releaseEffects(), fails)
	require.ErrorIs(t, p.releaseEffects(), fails, "for good")
	assert.Empty(t, sent.sent)
}

// flushed is an observer that has something to write.
type flushed struct{ flush func() error }

func (flushed) Step(*sim.Step)                  {}
func (flushed) Log(sim.NodeID, string)          {}
func (flushed) Settled(uint64, sim.NodeID, any) {}
func (f flushed) Flush() error                  { return f.flush() }

func TestNothingLeavesBeforeObserversHaveWrittenItDown(t *testing.T) {
	sent, flushes := new(post), 0
	p := newProcess(t, Config{
		Nodes: []sim.NodeID{1}, New: func(sim.NodeID) sim.Node { return keeper{} }, Folder: t.TempDir(), Transport: sent,
		Observers: []sim.Observer{flushed{func() error { flushes++; assert.Empty(t, sent.sent); return nil }}},
	})
	p.host.Receive(p.now(), 2, 1, "one")
	require.NoError(t, p.releaseEffects())
	assert.Len(t, sent.sent, 2)
	assert.Equal(t, 1, flushes)
}

// A node's wall clock is the machine's, also once that has been set.
func TestWallClocksFollowTheMachine(t *testing.T) {
	p := newProcess(t, Config{Nodes: []sim.NodeID{1}, New: func(sim.NodeID) sim.Node { return keeper{} }})
	for _, set := range []time.Duration{0, time.Hour, -time.Hour} {
		p.host.World.Clock(1, func(s *clock.Skew, _ clock.Time) { s.Jump(-set) }) // it is as if the machine's had gone the other way
		p.offset -= set
		p.setClocks()
		require.True(t, p.host.World.Do(1, func(env sim.Env) {
			assert.WithinDuration(t, time.Now(), time.Unix(0, int64(env.Now())), time.Minute)
			assert.Less(t, env.Elapsed(), 10*time.Minute)
		}))
	}
}

func TestAddressesWithoutAHostAreOfThisMachineAlone(t *testing.T) {
	for address, is := range map[string]string{":7001": "127.0.0.1:7001", "0.0.0.0:7001": "0.0.0.0:7001", "[::1]:7001": "[::1]:7001"} {
		assert.Equal(t, is, defaultToLoopback(address))
	}
}

func TestALinkKeepsSoManyPackets(t *testing.T) {
	l := newLink()
	for range mostUnsent + 5 {
		l.put(Packet{})
	}
	assert.Len(t, l.take(), mostUnsent)
	assert.Empty(t, l.take())
}

func TestWhoeverBringsTooMuchWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b inbox
		b.open([]sim.NodeID{1})
		brought := 0
		go func() {
			for range 3 * mostWaiting {
				b.receive(Packet{To: 1})
				brought++
			}
		}()
		synctest.Wait()
		assert.Equal(t, mostWaiting, brought)
		assert.Len(t, b.take(t.Context(), time.Hour), mostWaiting)
		synctest.Wait()
		assert.Equal(t, 2*mostWaiting, brought)
		b.close()
		synctest.Wait()
		assert.Equal(t, 3*mostWaiting, brought, "nobody waits for what has ended")
	})
}
