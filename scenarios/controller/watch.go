package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// The properties that demonstrations violate.
const (
	neverTwo  = "there are never two of an instance"
	dataStays = "no data is deleted that was wanted all the time"
	comes     = "what is desired comes about"
)

// watch is the cluster as a checker sees it: what the store has, and what machines run.
type watch struct {
	run      *harness.Run
	cluster  cluster
	services map[controller.Version]*history   // by UID
	volumes  map[string]controller.Version     // when they have changed last
	made     map[controller.Version]clock.Time // when instances were
	makers   map[string]life                   // of instances
	homes    map[string]sim.NodeID             // of pets: where they ran last
	leader   sim.NodeID                        // the manager that got the lease last
	beats    map[string]pulse                  // of machines
	settled  bool                              // all was as desired, long after the last fault

	ledger *ledger
	users  *users
	leases *leases
	rules  *rules // nil unless the controllers are the standard ones

	two, unused, stays, only, few, calm, well *checkers.Property
	moved                                     *checkers.Property
}

// history is what users have asked of a service so far.
type history struct {
	now    controller.Service
	most   int                        // replicas
	since  controller.Version         // that instances run this program
	wanted map[int]controller.Version // by slot: since when there should be a pet, without a break
}

// pulse is how a machine has shown that it is alive.
type pulse struct{ last, trouble clock.Time }

// irregular is a break between two beats that may have others take a machine for silent.
const irregular = 1500 * time.Millisecond

// life is a node between two crashes.
type life struct {
	node   sim.NodeID
	number uint32
}

func watchServices(r *harness.Run, c cluster, standard bool) *watch {
	all := r.Checks
	if r.Scenario.Anomaly != "" { // where more goes wrong than it is about
		all = checkers.NewSet(nil)
	}
	always := func(name string) *checkers.Property {
		if r.Scenario.Anomaly == kit.Always(name) {
			return r.Checks.Always(name)
		}
		return all.Always(name)
	}
	w := &watch{
		run: r, cluster: c, services: make(map[controller.Version]*history), volumes: make(map[string]controller.Version),
		made: make(map[controller.Version]clock.Time), makers: make(map[string]life), homes: make(map[string]sim.NodeID), beats: make(map[string]pulse),
		two:    always(neverTwo),
		unused: always("no data is deleted that is in use"),
		stays:  always(dataStays),
		only:   always("only users change what is desired"),
		few:    always("no controller makes more instances than were asked for"),
		calm:   always("once all is as desired, nothing changes"),
		well:   always("nobody stops a pet that is as desired"),
		moved:  all.Sometimes("a pet moved to another machine"),
	}
	w.ledger, w.users, w.leases = newLedger(all, c.store), newUsers(r), newLeases(r, all)
	if standard {
		w.rules = newRules(all)
	}
	phases := make(map[controller.Phase]*checkers.Property)
	for _, phase := range []controller.Phase{controller.Provisioning, controller.Running, controller.Scaling, controller.Updating,
		controller.RollingBack, controller.RolledBack, controller.Failed, controller.Destroying} {
		phases[phase] = all.Sometimes("a service is " + string(phase))
	}
	old := all.Sometimes("a manager takes over with an old view")
	refused := all.Sometimes("a step is refused, since its view was old")
	unseen := all.Sometimes("a manager begins anew from a list, and has not seen all changes")
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case controller.Written:
			w.checkWrite(f)
		case controller.Creating:
			w.makers[f.Instance] = life{s.Node, s.Incarnation}
		case controller.Reporting:
			phases[f.Phase].Hold()
		case controller.Discarding:
			w.standBy("heir")
		case controller.Placing:
			w.standBy("deputy")
		case controller.Stopping:
			w.recordStop(f.Instance)
		case controller.Started:
			w.checkStart(s.Node, f)
		case controller.Refused:
			refused.Hold()
		case controller.Listed:
			w.ledger.checkForward(s.Node, f.From, f.To)
			unseen.HoldIf(f.From > 0 && f.To > f.From && slices.Contains(c.managers, s.Node))
		case controller.Leads:
			old.HoldIf(w.store().Objects().Version > f.Seen+20)
			w.leader = s.Node
			r.SetRole("controller", s.Node)
		}
	})
	return w
}

func (w *watch) store() *controller.Store {
	return w.run.World.Node(w.cluster.store).(*controller.Store)
}

// instanceState tells how far a machine is with an instance. It is false if the machine does not run it.
func (w *watch) instanceState(machine sim.NodeID, instance string) (controller.State, bool) {
	if !w.run.World.Up(machine) {
		return controller.Waiting, false
	}
	return w.run.World.Node(machine).(*controller.Agent).State(instance)
}

// checkStart takes in that a machine runs an instance.
func (w *watch) checkStart(on sim.NodeID, f controller.Started) {
	for _, machine := range w.cluster.machines {
		if _, runs := w.instanceState(machine, f.Instance); runs && machine != on {
			w.two.Violatef("%v starts %s, which is already running on %v", on, f.Instance, machine)
		}
	}
	if w.rules != nil {
		w.rules.checkStart(on, f, w.store().Objects())
	}
	if home, ok := w.homes[f.Instance]; ok && home != on {
		w.moved.Hold()
		w.two.Hold()
	}
	w.homes[f.Instance] = on
	w.run.SetRole("home", on)
}

// recordStop takes in that an instance has to end.
func (w *watch) recordStop(instance string) {
	o := w.store().Objects().Get(controller.InstanceKind, instance)
	if o == nil || !o.Body.(controller.Instance).Pet {
		return
	}
	for _, machine := range w.cluster.machines {
		if machine.String() == o.Body.(controller.Instance).Machine {
			w.run.SetRole("quitter", machine)
		}
	}
	w.standBy("successor")
}

// checkWrite takes in a change in the store.
func (w *watch) checkWrite(f controller.Written) {
	o := f.Object
	user := int(f.By) > w.run.Plan.Nodes
	before := w.ledger.current(o.Key)
	w.ledger.recordChange(f.Change, w.store().Objects())
	if w.settled && o.Kind != controller.MachineKind && o.Kind != controller.LeaseKind && !user {
		w.calm.Violatef("%v", f)
	}
	switch body := o.Body.(type) {
	case controller.Service:
		w.recordService(f, body, user)
		if user {
			w.users.checkWrite(f.Change, before)
		} else if before == nil || before.Deleting != o.Deleting {
			w.only.Violatef("%v, but is not a user", f)
		}
	case controller.Lease:
		w.leases.checkGrant(f.By)
	case controller.Machine:
		w.recordHeartbeat(o.Name)
	case controller.Instance:
		switch {
		case o.Version == o.UID:
			w.checkCreation(o, body)
		case o.Deleting && body.Pet && slices.Contains(w.cluster.managers, f.By):
			w.checkPetStop(o, body)
		}
	case controller.Volume:
		if f.Gone {
			w.checkVolumeDeletion(o)
		}
		w.volumes[o.Name] = o.Version
	}
}

// standBy gives a role to the managers that do not lead: at moments that they should not remember for long.
func (w *watch) standBy(role string) {
	for _, id := range w.cluster.managers {
		if id != w.leader {
			w.run.SetRole(role, id)
		}
	}
}

// recordService takes in what is desired.
func (w *watch) recordService(f controller.Written, now controller.Service, user bool) {
	o := f.Object
	h := w.services[o.UID]
	if h == nil {
		h = &history{now: now, wanted: make(map[int]controller.Version)}
		w.services[o.UID] = h
	}
	before, after := h.now, now
	before.Status, after.Status = controller.Status{}, controller.Status{}
	if !user {
		w.only.Check(before == after, func() string { return fmt.Sprintf("%v changes %+v to %+v", f.By, before, after) })
	}
	if h.since == 0 || h.now.Wanted() != now.Wanted() {
		h.since = o.Version
	}
	h.now, h.most = now, max(h.most, now.Replicas)
	for slot := range h.most {
		switch wanted := now.Pets && !o.Deleting && slot < now.Replicas; {
		case !wanted:
			delete(h.wanted, slot)
		case h.wanted[slot] == 0:
			h.wanted[slot] = o.Version
		}
	}
}

// checkCreation takes in a new instance.
func (w *watch) checkCreation(o *controller.Object, i controller.Instance) {
	w.made[o.UID] = w.run.World.Now()
	h, maker, made := w.services[o.Owner.UID], w.makers[o.Name], 0
	for _, other := range w.store().Objects().All(controller.InstanceKind) {
		if other.Owner == o.Owner && !other.Deleting && other.Body.(controller.Instance).Program == i.Program && w.makers[other.Name] == maker {
			made++
		}
	}
	w.few.Check(made <= h.most, func() string {
		return fmt.Sprintf("%v created %d instances of %s, but at most %d were ever desired", maker.node, made, o.Owner.Name, h.most)
	})
}

// recordHeartbeat takes in that a machine is alive.
func (w *watch) recordHeartbeat(machine string) {
	now, p := w.run.World.Now(), w.beats[machine]
	if now.Sub(p.last) > irregular {
		p.trouble = now
	}
	p.last = now
	w.beats[machine] = p
}

// checkPetStop takes in that a pet has to end. There is a reason if its service has changed since it was made, or its machine was not well.
func (w *watch) checkPetStop(o *controller.Object, i controller.Instance) {
	h, machine := w.services[o.Owner.UID], w.beats[i.Machine]
	since := h.wanted[i.Slot]
	changed := since == 0 || since > o.UID || h.since > o.UID || h.now.Wanted() != i.Program
	ill := i.Machine != "" && (machine.trouble >= w.made[o.UID] || w.run.World.Now().Sub(machine.last) > irregular)
	w.well.Check(changed || ill, func() string {
		return fmt.Sprintf("%v is stopped, although it matches the desired state and its machine is healthy", o)
	})
}

// checkVolumeDeletion takes in that a volume is gone.
func (w *watch) checkVolumeDeletion(o *controller.Object) {
	for _, machine := range w.cluster.machines {
		_, runs := w.instanceState(machine, o.Name)
		w.unused.Check(!runs, func() string { return fmt.Sprintf("volume %s is deleted while %v uses it", o.Name, machine) })
	}
	since := w.services[o.Owner.UID].wanted[o.Body.(controller.Volume).Slot]
	w.stays.Check(since == 0 || since > w.volumes[o.Name], func() string {
		return fmt.Sprintf("volume %s is deleted, although it has been desired since version %d and was last bound to an instance in version %d", o.Name, since, w.volumes[o.Name])
	})
}
