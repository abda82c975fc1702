package olep

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/sim"
)

// members check who belongs to a group: whoever gives signs of life, and nobody else for long.
type members struct {
	run     *harness.Run
	session time.Duration // after which a silent member leaves
	stay    *checkers.Property
	leave   *checkers.Property // nil where several brokers have the group: another leader counts anew

	present []olep.Session
	since   clock.Time // from then on the group's only broker has heard of nobody who was gone, and has no old sync under way
}

// newMembers returns the check of a group that has one broker, or several.
func newMembers(r *harness.Run, session time.Duration, one bool) *members {
	m := &members{run: r, session: session, stay: r.Checks.Always("only silent members lose their partitions")}
	if one {
		m.leave = r.Checks.Always("silent members leave in time")
	}
	return m
}

// checkExpulsion takes in that a consumer was told that it is no member. A broker that lags behind may say so of one that is. Else it
// was silent for half of the time at least: it is a broker's clock that counts, and that may be fast.
func (m *members) checkExpulsion(id sim.NodeID, f olep.Expelled) {
	m.stay.Check(slices.Contains(m.present, f.Member) || f.Silent > m.session/2, func() string {
		return fmt.Sprintf("%s was expelled after at most %v of silence, but the session timeout is %v", id, f.Silent, m.session)
	})
}

// recordMembers takes in who the members are.
func (m *members) recordMembers(now clock.Time, all []olep.Session) {
	if len(all) > len(m.present) {
		m.since = now
	}
	m.present = all
}

// recordCommand takes in that a group's only broker has carried out a command. Once faults are over, and one has been carried out since,
// the sessions of consumers that have begun another one leave within their time. It may double, as a broker notices silence
// when it looks for it.
func (m *members) recordCommand(now clock.Time) {
	if m.leave == nil {
		return
	}
	if now < m.run.QuietFrom() || m.since < m.run.QuietFrom() {
		m.since = now
		return
	}
	if now.Sub(m.since) <= 2*m.session+time.Second {
		return
	}
	for i, s := range m.present {
		again := slices.ContainsFunc(m.present[i+1:], func(o olep.Session) bool { return o>>32 == s>>32 })
		m.leave.Check(!again, func() string {
			return fmt.Sprintf("%s is still a member, although its node began another session at least %v ago", s, now.Sub(m.since))
		})
	}
}
