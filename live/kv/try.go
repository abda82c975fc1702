package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/histories"
	"github.com/seedbed-sim/seedbed/live"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// trial is a cluster of processes under load, whose members are killed.
type trial struct {
	cluster
	list                       string // of the members' addresses
	clients, operations, kills int
	folder                     string
	out                        io.Writer
	processes                  []*exec.Cmd // of the members; nil: it is killed
	file                       *os.File
	history                    *live.History
}

func try(ctx context.Context, flags *flag.FlagSet, args []string, out io.Writer) error {
	members := flags.Int("members", 3, "the number of members")
	clients := flags.Int("clients", 300, "the number of clients; each runs one operation at a time")
	operations := flags.Int("operations", 100_000, "the total number of operations")
	kills := flags.Int("kills", 3, "how many times a member is killed and restarted")
	folder := flags.String("folder", "", "a new directory for the members' files and history.json; temporary by default")
	if _, err := parseArguments(flags, args, 0); err != nil {
		return err
	}
	if *members < 1 || *clients < 1 || *kills < 0 || *operations < *clients+2**kills {
		return errors.New("need at least one member, one client, one operation per client, and two more per kill")
	}
	if *folder == "" {
		temporary, err := os.MkdirTemp("", "kv")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temporary)
		*folder = temporary
	}
	t, err := newTrial(*members, *folder, out)
	if err != nil {
		return err
	}
	defer t.stopMembers()
	t.clients, t.operations, t.kills = *clients, *operations, *kills
	return t.run(ctx)
}

// newTrial starts members.
func newTrial(members int, folder string, out io.Writer) (*trial, error) {
	if err := os.Mkdir(folder, 0o777); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, err
	}
	list, err := freeAddresses(members)
	if err != nil {
		return nil, err
	}
	t := &trial{cluster: newCluster(list), list: list, folder: folder, out: out, processes: make([]*exec.Cmd, members)}
	if t.file, err = os.OpenFile(filepath.Join(folder, "history.json"), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666); err != nil {
		return nil, err
	}
	t.history = live.NewHistory(t.file, outcomeWords)
	if err := t.startMembers(); err != nil {
		t.stopMembers()
		return nil, err
	}
	return t, nil
}

// freeAddresses are of ports that no connection gets by itself: those are higher.
func freeAddresses(n int) (string, error) {
	var addresses []string
	for tries := 0; len(addresses) < n; tries++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(20_000)))
		if err == nil {
			defer l.Close() // once there are all
			addresses = append(addresses, l.Addr().String())
		} else if tries > 100 {
			return "", err
		}
	}
	return strings.Join(addresses, ","), nil
}

// startMembers starts the members that do not run, as processes that end when this one does.
func (t *trial) startMembers() error {
	me, err := os.Executable()
	if err != nil {
		return err
	}
	for i, running := range t.processes {
		if running != nil {
			continue
		}
		c := exec.Command(me, "serve", "-attached", "-id", strconv.Itoa(i+1), "-members", t.list, "-folder", t.folder)
		c.Stderr = os.Stderr
		if _, err := c.StdinPipe(); err != nil {
			return err
		}
		if err := c.Start(); err != nil {
			return err
		}
		t.processes[i] = c
	}
	return nil
}

// killMember ends a member as kill -9 does.
func (t *trial) killMember(i int) {
	if c := t.processes[i]; c != nil {
		_ = c.Process.Kill() // unless it has ended by itself, which it has told
		_ = c.Wait()
		t.processes[i] = nil
	}
}

func (t *trial) killAll() {
	for i := range t.processes {
		t.killMember(i)
	}
}

func (t *trial) stopMembers() {
	t.killAll()
	t.file.Close()
}

func (t *trial) run(ctx context.Context) error {
	calls, keys := t.planCalls()
	began := time.Now()
	if err := t.runLoad(ctx, calls, t.injectKills()); err != nil {
		return err
	}
	took := time.Since(began).Seconds()

	t.killAll()
	if err := t.startMembers(); err != nil {
		return err
	}
	if err := t.readAllKeys(ctx, keys); err != nil {
		return err
	}
	fmt.Fprintf(t.out, "all members killed at once and restarted; %d keys read\n", len(keys))
	if err := t.checkHistory(); err != nil {
		return err
	}
	fmt.Fprintf(t.out, "%d operations took %.1fs: %.0f per second\n", t.operations, took, float64(t.operations)/took)
	return nil
}

// planCalls are what each client does, and the keys that it takes. Five clients share a key for ten operations each.
func (t *trial) planCalls() (calls [][]replicated.Call, keys []string) {
	calls = make([][]replicated.Call, t.clients)
	for n := range t.operations {
		client, turn := n%t.clients, n/t.clients
		key := fmt.Sprintf("%d/%d", client/5, turn/10)
		if client%5 == 0 && turn%10 == 0 {
			keys = append(keys, key)
		}
		op := replicated.KVOp{Kind: replicated.KVGet, Key: key}
		if rand.IntN(2) == 0 {
			op = replicated.KVOp{Kind: replicated.KVAppend, Key: key, Value: fmt.Sprintf("%d.%d;", client, turn)}
		}
		calls[client] = append(calls[client], replicated.Call{Op: op})
	}
	return calls, keys
}

// runLoad has each client do its calls.
func (t *trial) runLoad(ctx context.Context, calls [][]replicated.Call, o ...sim.Observer) error {
	return t.runClients(ctx, sim.NodeID(len(t.members)+1), calls, time.Hour, append(o, t.history)...)
}

// readAllKeys has clients read all keys: what they do not find again was lost.
func (t *trial) readAllKeys(ctx context.Context, keys []string) error {
	calls := make([][]replicated.Call, min(t.clients, len(keys)))
	for i, key := range keys {
		n := i % len(calls)
		calls[n] = append(calls[n], replicated.Call{Op: replicated.KVOp{Kind: replicated.KVGet, Key: key}})
	}
	return t.runLoad(ctx, calls)
}

// injectKills has one member after the other killed while operations end, and started again half way to the next kill.
func (t *trial) injectKills() sim.Observer {
	ended, period := 0, t.operations/(t.kills+1)
	return watch(func(s *sim.Step) {
		if s.Kind != sim.KindReturn {
			return
		}
		ended++
		n := ended / period
		if n < 1 || n > t.kills {
			return
		}
		i := (n - 1) % len(t.members)
		if ended == n*period {
			t.killMember(i)
			fmt.Fprintf(t.out, "%s killed after %d operations\n", t.members[i], ended)
		}
		if t.processes[i] == nil && (ended >= n*period+period/2 || len(t.members) < 3) {
			if err := t.startMembers(); err != nil {
				panic(err)
			}
			fmt.Fprintf(t.out, "%s restarted after %d operations\n", t.members[i], ended)
		}
	})
}

// outcomeWords are those that seedbed check knows.
func outcomeWords(op *sim.Op) live.Words {
	o := op.Input.(replicated.KVOp)
	w := live.Words{F: o.Kind.String(), Key: o.Key, Value: o.Value}
	if o.Kind == replicated.KVGet {
		w.Value = nil
		if r, ok := op.Output.(replicated.KVResult); ok && r.OK {
			w.Value = r.Value
		}
	}
	return w
}

// checkHistory does what "seedbed check history.json --model kv" does.
func (t *trial) checkHistory() error {
	model, err := histories.FindModel("kv")
	if err != nil {
		return err
	}
	if _, err := t.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	history, result, err := histories.Check(t.file, model, histories.Options{})
	if err != nil {
		return err
	}
	fmt.Fprintf(t.out, "history of %d operations: %s\n", len(history.Ops), result.Verdict)
	if result.Verdict != checkers.Valid {
		return fmt.Errorf("%s: %s", result.Verdict, result.Detail)
	}
	return nil
}
