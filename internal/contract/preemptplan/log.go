package preemptplan

import "slices"

// Log records the switches of one run, on all its nodes.
type Log struct {
	resumed, pending []*Switch
}

// AddSwitch records that a goroutine was preempted.
func (l *Log) AddSwitch(s *Switch) { l.pending = append(l.pending, s) }

// MarkResumed records that the goroutine of an added switch runs again.
func (l *Log) MarkResumed(s *Switch) {
	l.pending = slices.DeleteFunc(l.pending, func(other *Switch) bool { return other == s })
	l.resumed = append(l.resumed, s)
}

// Switches returns the list that reproduces the run as Schedule.Switches.
func (l *Log) Switches() (list []Switch) {
	for _, s := range slices.Concat(l.resumed, l.pending) {
		list = append(list, *s)
	}
	return list
}

// Preempted is the fact that one of a schedule's listed switches was made, or that a fault has stalled a goroutine at a lock.
type Preempted struct{ Switch string }

// NewFact omits the node, which the fact's step has.
func NewFact(s Switch) Preempted {
	s.Node = ""
	return Preempted{s.String()}
}
