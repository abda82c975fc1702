package event

import (
	"reflect"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// These payloads are known by their methods: their types are unexported, or in packages that users of harness should not compile.
type (
	startFact interface{ StartedProgram() string } // guest.Started
	exitFact  interface {                          // guest.Ended
		ExitStatus() (code int, reason string)
		IsEndless() bool
	}
	servedFact interface { // objectstore.Served
		Access() (client sim.NodeID, object string, faulted bool)
		Describe(client string) string
	}
	proxyFact      interface{ ProxyEvent() Proxy }
	triggeredFault interface {
		Triggered() (nemesis.Fault, string)
	}
	actionOutcome interface{ EndedAction() nemesis.Fault }
)

// FromPayload returns the typed data of a step of a running world. Of the header it uses only the names of nodes.
func FromPayload(s *sim.Step, h *trace.Header) Data {
	if s.Kind == sim.KindFault {
		return Data{Fault: NewFault(s.Payload, h)}
	}
	if s.Kind != sim.KindFact {
		return Data{}
	}
	switch fact := s.Payload.(type) {
	case startFact:
		return Data{Start: &Start{fact.StartedProgram()}}
	case exitFact:
		code, reason := fact.ExitStatus()
		reason = wording.Truncate(reason, trace.MaxText)
		return Data{Exit: &Exit{Code: code, Reason: reason, Hang: fact.IsEndless()}}
	case unwind.Died:
		return Data{Died: &fact}
	case preemptplan.Preempted:
		return Data{Switch: &Switch{fact.Switch}}
	case proxyFact:
		return Data{Proxy: new(fact.ProxyEvent())}
	case servedFact:
		client, object, faulted := fact.Access()
		return Data{Request: &ObjectRequest{fact.Describe(h.Name(client)), object, client, faulted}}
	}
	return Data{}
}

// NewFault returns the typed form of a value that is passed to sim.World.Fault.
func NewFault(payload any, h *trace.Header) (f *Fault) {
	switch p := payload.(type) {
	case nemesis.Moot:
		f = NewFault(p.Of, h)
		f.Moot = true
	case nemesis.Healed:
		f = NewFault(p.Fault, h)
		f.Healed = true
	case triggeredFault:
		fault, trigger := p.Triggered()
		f = NewFault(fault, h)
		f.Trigger = h.Renamed(trigger)
	case actionOutcome:
		f = NewFault(p.EndedAction(), h)
		f.Label = h.Renamed(trace.Text(p))
		f.Outcome = true
	default:
		label := h.Renamed(trace.Text(p))
		value := reflect.ValueOf(p)
		if value.Kind() != reflect.Struct { // a scenario's own note, which has nothing but its text
			return decodeFault(label, h)
		}
		f = &Fault{Kind: value.Type().Name(), Label: label}
		f.addTargets(value)
		if fault, ok := p.(nemesis.Fault); ok && nemesis.Role(fault) != "" || len(f.Nodes) > 0 {
			f.All = false // an empty list means all nodes only if nothing else names any
		}
	}
	return f
}

// addTargets finds a fault's targets by the types of its fields, so that kinds which users register need no code for it.
func (f *Fault) addTargets(value reflect.Value) {
	if !value.CanInterface() {
		return
	}
	switch v := value.Interface().(type) {
	case sim.NodeID:
		if v != sim.Nobody {
			f.Nodes = append(f.Nodes, v)
		}
	case []sim.NodeID:
		f.All = f.All || len(v) == 0
	case nemesis.Target:
		f.All = v.All
	case nemesis.Crash: // also embedded in the faults that damage a disk
		f.Armed = v.Sync != 0 || v.Effect != 0
	case nemesis.Pause:
		f.Armed = v.Effect != 0
	}
	switch value.Kind() {
	case reflect.Struct:
		for i := range value.NumField() {
			f.addTargets(value.Field(i))
		}
	case reflect.Slice:
		for i := range value.Len() {
			f.addTargets(value.Index(i))
		}
	}
}
