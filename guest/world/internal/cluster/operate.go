package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// operatorNames are those of the two machines that perform actions: one changes memberships, and the other does the rest, which must
// not wait for a change that is stuck.
var operatorNames = [...]string{"operator", "maintainer"}

// retryInterval is how long an operator waits between two attempts, or two looks at a node.
const retryInterval = 200 * time.Millisecond

// operator is a machine that no fault strikes, and that performs actions one at a time.
type operator struct {
	*roster
	id     sim.NodeID
	proc   *sim.Proc
	client *tcp.Client

	queue     []Operate // its head is under way; all name a node
	changed   []*Group  // by its actions so far
	steps     uint64    // counts progress
	lastReply string    // what the action under way is waiting for
	obstacle  string    // replaces lastReply in symptoms
}

// outcome is the payload of the fault step in which an action ends.
type outcome struct {
	Operate
	Result string
}

func (o outcome) String() string { return o.Operate.String() + " " + o.Result }

// EndedAction lets recordings tell the outcome from the start of its action.
func (o outcome) EndedAction() nemesis.Fault { return o.Operate }

// addOperators adds the operators' machines, after all others, and returns the wait until no membership is changing.
func (ro *roster) addOperators() harness.Progress {
	for i := range ro.operators {
		o := &operator{roster: ro}
		o.id = ro.run.World.Add(func(sim.NodeID) sim.Node { return sim.Spawn(o.performQueue) })
		ro.operators[i] = o
	}
	o := ro.operators[0]
	return harness.Progress{
		Await: func() (uint64, bool) { return o.steps, len(o.queue) == 0 },
		Waiting: func() string {
			if len(o.queue) == 0 {
				return "no change is under way"
			}
			f := o.queue[0]
			ro.run.Diagnose(harness.Diagnosis{Symptom: f.Action + ": " + symptom.Of(o.obstacle)})
			return fmt.Sprintf("the action %s on %s is not complete: %s", f.Action, ro.run.Name(f.Node), o.lastReply)
		},
	}
}

// afterChanges extends the wait for membership changes until all programs run, those of new members included.
func afterChanges(changes, running harness.Progress) harness.Progress {
	await := changes.Await
	changes.Await = func() (progress uint64, done bool) {
		progress, done = await()
		_, allRun := running.Await()
		return progress, done && allRun
	}
	return changes
}

// operate carries out the fault, by handing it to an operator.
func (ro *roster) operate(f Operate, on *nemesis.Scene, id sim.NodeID) {
	ro.run.Situation(actionPlanned)()
	a, known := ro.cluster.Operators[f.Action]
	if !known || a.Group != ro.cluster.groupOf(id) {
		on.Moot(f, id, "is not in the action's group")
		return
	}
	on.Struck(f)
	f.Target = nemesis.Target{Node: id}
	if a.Signal != 0 {
		ro.sendSignal(f, a.Signal)
		return
	}
	o := ro.operators[1]
	if a.ChangesMembership() {
		o = ro.operators[0]
	}
	o.queue = append(o.queue, f)
	runOnNode(ro.run.World, o.id, func(env sim.Env) { env.SetTimer(sim.Timer{Name: "action"}, 0) })
}

func (ro *roster) sendSignal(f Operate, number int) {
	if n := ro.node(f.Node); !ro.run.World.Up(n.ID) || !n.runs {
		ro.report(f, "is skipped: the program is not running")
		return
	}
	ro.run.Situation(actionAttempted(f.Action))()
	runOnNode(ro.run.World, f.Node, func(env sim.Env) {
		guest.Notify(env, number)
		ro.countSuccess(f.Action)
	})
}

func (ro *roster) countSuccess(action string) {
	ro.run.Situation(actionSucceeds(action))()
	ro.run.Contents.Add("actions: "+action, 1)
}

// report records how an action has ended, as a step of its own.
func (ro *roster) report(f Operate, result string) {
	world := ro.run.World
	world.At(world.Now(), func() { world.Fault(outcome{f, result}) })
}

// findObstacle says why an action cannot be performed on a node now, or returns "".
func (ro *roster) findObstacle(a Action, n *nodeState) string {
	switch {
	case a.Effect == JoinEffect && n.membership != spare:
		return "it is no spare"
	case a.Effect == JoinEffect:
		return ""
	case n.membership != member:
		return "it is no member"
	case a.Effect == PromoteEffect && !n.nonVoter:
		return "it is a voter"
	case a.Effect == PromoteEffect && n.demoted && n.inDoubt:
		return "a request to demote it may still be under way"
	case a.Effect == DemoteEffect && n.nonVoter:
		return "it is a non-voter"
	case !a.DropsVoter() && a.Effect != ReplaceEffect:
		return ""
	case n.inDoubt:
		return "a request to add it may still be under way"
	case !n.nonVoter && ro.countVoters(n.Group) <= n.Group.FewestVoters():
		return "too few voters would be left"
	}
	return ""
}

func (ro *roster) countVoters(g *Group) int {
	return len(slices.DeleteFunc(ro.Members(g), func(id sim.NodeID) bool { return ro.node(id).nonVoter }))
}

func (o *operator) performQueue(p *sim.Proc) {
	o.proc, o.client = p, tcp.NewClient(p)
	for ; ; o.queue = o.queue[1:] {
		for len(o.queue) == 0 {
			o.client.Recv(sim.Forever)
		}
		f := o.queue[0]
		a, n := o.cluster.Operators[f.Action], o.node(f.Node)
		switch obstacle := o.findObstacle(a, n); {
		case o.run.World.Now() >= o.run.QuietFrom():
			o.report(f, "is skipped: the fault phase is over")
		case obstacle != "":
			o.report(f, "is skipped: "+obstacle)
		case o.perform(f.Action, n):
			o.report(f, "succeeds")
		default:
			o.report(f, "fails: "+o.lastReply)
		}
	}
}

// perform reports whether an action has succeeded. A membership change does not return before it has.
func (o *operator) perform(action string, n *nodeState) bool {
	o.run.Situation(actionAttempted(action))()
	switch a := o.cluster.Operators[action]; a.Effect {
	case JoinEffect:
		o.join(action, n)
	case PromoteEffect:
		o.insist(action, n)
		n.nonVoter = false
	case DemoteEffect:
		n.nonVoter, n.demoted = true, true
		o.leastVoters[n.Group] = min(o.leastVoters[n.Group], o.countVoters(n.Group))
		o.insist(action, n)
	case RemoveEffect:
		o.remove(action, n)
	case ReplaceEffect:
		remove, join := a.FindParts()
		followsChanges := slices.Contains(o.changed, n.Group)
		o.perform(remove, n)
		o.awaitSafeRejoin(n, followsChanges)
		o.perform(join, n)
	default:
		if !o.askInTurn(action, n) {
			return false
		}
	}
	o.steps++
	o.changed = append(o.changed, n.Group)
	o.countSuccess(action)
	return true
}

func (o *operator) join(action string, n *nodeState) {
	a, used := o.cluster.Operators[action], n.membership != spare
	n.joinedWith = append(o.Members(n.Group), n.ID)
	n.membership, n.nonVoter, n.inDoubt = joining, a.NonVoter, false
	if a.Start == "after" {
		o.insist(action, n)
	}
	o.run.World.At(o.run.World.Now(), func() { o.startAfresh(n, used) })
	o.client.Sleep(retryInterval)
	if a.Start != "after" {
		o.insist(action, n)
	}
	// The next change must wait, since the node may still have to bootstrap from the members that it was told of.
	for !n.ready || n.Group.Ready == (Readiness{}) && !o.runsSteadily(n.ID) {
		o.lastReply = n.describeUnready()
		o.obstacle = o.lastReply
		if n.ends > 0 {
			o.obstacle += lastExitSymptom + n.cause
			o.lastReply += fmt.Sprintf("; it last exited with code %d: %s", n.last.Code, n.last.Why)
		}
		o.lastReply += "\ncommand line: " + n.command
		o.client.Sleep(retryInterval)
	}
	n.membership = member
}

// startAfresh starts a node that joins, on an empty disk if it has been used.
func (ro *roster) startAfresh(n *nodeState, used bool) {
	for _, id := range ro.Members(n.Group) { // members that are all upgraded may refuse an earlier version
		n.version = max(n.version, min(ro.node(id).version, len(n.Versions)-1))
	}
	world, files := ro.run.World, ro.cluster.expandFiles(n.launch)
	reboots := (used || !maps.Equal(files, n.files)) && world.Crash(n.ID) // a machine gets its files when it boots
	if maps.Copy(n.files, files); used {
		ro.run.Disk(n.ID).Wipe()
	}
	n.held, n.ready, n.runs = false, false, false
	if reboots {
		world.Restart(n.ID)
	}
	ro.wake(n.ID)
	ro.probeReadiness(n)
}

func (o *operator) remove(action string, n *nodeState) {
	n.membership = leaving
	o.leastVoters[n.Group] = min(o.leastVoters[n.Group], o.countVoters(n.Group))
	o.insist(action, n)
	n.membership, n.held = removed, true
	o.run.World.At(o.run.World.Now(), func() { o.terminate(n, func() bool { return n.held }) })
}

// settlingTime is how long a healthy cluster gets to tell all members of its configuration.
const settlingTime = 20 * time.Second

// awaitSafeRejoin waits until a removed node may return with an empty disk. That is after the faults in two cases. An attempt to remove
// it may be held up in a member, and would remove it again. Or a member may lag by several changes: a quorum of its old configuration
// need not intersect the current one's except in this node, which would vote for it, having forgotten its log.
func (o *operator) awaitSafeRejoin(n *nodeState, followsChanges bool) {
	o.client.Sleep(retryInterval)
	settled := o.run.QuietFrom().Add(longestBackoff(o.run.Plan) + settlingTime)
	for (n.inDoubt || followsChanges) && o.run.World.Now() < settled {
		o.steps++ // this wait is not the cluster's fault
		o.client.Sleep(time.Second)
	}
}

// insist repeats an action's request until it succeeds.
func (o *operator) insist(action string, n *nodeState) {
	for o.cluster.Operators[action].AsksMembers() && !o.askInTurn(action, n) {
		o.client.Sleep(retryInterval)
	}
	o.steps++
}

// askInTurn asks one recipient after the other until one succeeds.
func (o *operator) askInTurn(action string, n *nodeState) bool {
	a, replies := o.cluster.Operators[action], ""
	for _, via := range o.listRecipients(a, n) {
		result, reply := o.attempt(action, n, via)
		if result == sim.OK {
			return true
		}
		n.inDoubt = n.inDoubt || result != sim.Fail && a.ChangesMembership()
		o.run.Contents.Add(failedAttempt(action)+symptomOfReply(reply), 1)
		replies += fmt.Sprintf("; %s: %s", o.run.Name(via), symptom.Excerpt(reply))
	}
	o.lastReply = replies[len("; "):]
	o.obstacle = o.lastReply
	return false
}

// symptomOfReply is symptom.Of, but keeps an HTTP status.
func symptomOfReply(reply string) string {
	if status := len("HTTP 503"); strings.HasPrefix(reply, "HTTP ") && len(reply) >= status {
		return strings.TrimSpace(reply[:status] + " " + harness.Printable(symptom.Of(reply[status:])))
	}
	return harness.Printable(symptom.Of(reply))
}

func (o *operator) listRecipients(a Action, n *nodeState) []sim.NodeID {
	if a.To == "subject" || a.To == "" && !a.ChangesMembership() {
		return []sim.NodeID{n.ID}
	}
	ids := o.Members(n.Group)
	if n.membership == leaving || o.mayHaveJoined(a, n) { // it may be the leader, and the only one that accepts the request
		ids = append(ids, n.ID)
	}
	return ids
}

// mayHaveJoined reports whether a join may have taken effect without a reply. The members get the whole grace period to confirm it,
// since a node that has not joined may accept any request as a cluster of its own.
func (o *operator) mayHaveJoined(a Action, n *nodeState) bool {
	return a.Effect == JoinEffect && n.inDoubt && n.runs && o.run.World.Now() >= o.run.QuietFrom().Add(longestBackoff(o.run.Plan))
}

// attempt makes one request. The outcome is sim.Fail only if it is sure to have no effect.
func (o *operator) attempt(action string, n *nodeState, via sim.NodeID) (result sim.Outcome, reply string) {
	c, a := o.cluster, o.cluster.Operators[action]
	if a.Client {
		reply := o.AskClient(o.proc, via, &workload.Request{Model: "operator", Kind: action, Key: n.Name})
		return reply.Outcome, reply.Text
	}
	request, err := a.BuildRequest(c.scopeOf(n.launch), c.Nodes[via-1])
	if err != nil { // a setting has made it invalid
		o.run.Abort(c.ErrorAt("operators."+action+".request", "%v", err))
		return sim.Fail, err.Error()
	}
	response, err := o.client.Do(via, a.Port, request, a.Timeout)
	switch {
	case errors.Is(err, tcp.ErrNotSent):
		return sim.Fail, err.Error()
	case err != nil:
		return sim.Info, err.Error()
	}
	switch status := response.Status; {
	case status/100 == 2 || slices.Contains(a.Done, status):
		result = sim.OK
	case status/100 == 3 || status/100 == 4 || slices.Contains(a.Refused, status):
		result = sim.Fail
	default:
		result = sim.Info
	}
	return result, fmt.Sprintf("HTTP %d %s", response.Status, response.Body)
}
