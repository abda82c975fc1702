package harness

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// linearizable is the property of scenarios with a Linear.
const linearizable = "linearizable"

// checkLinearizability asks for linearizability. A history that is given up says by which limit.
func checkLinearizability(r *Run) {
	if slices.ContainsFunc(r.Checks.Properties(), func(p *checkers.Property) bool { return p.Name == linearizable }) {
		return // the scenario's Judge has done it, and may have said more
	}
	m := r.Scenario.Linear()
	result := checkers.Linearizable(m, r.Scenario.convertHistory(r.World.History()))
	if result.Verdict == checkers.Unknown && len(result.Ops) > 0 {
		result.Detail += fmt.Sprintf(" (checkers.Model.Budget is %d)", cmp.Or(m.Budget, checkers.DefaultBudget))
	}
	r.Checks.Add(linearizable, result)
}

// LinearPage is the history of a recorded run on Porcupine's page, with its faults, and who led when, as the scenario's words
// have it. The same run makes the same bytes. It is nil if the scenario has no Linear.
func (s *Scenario) LinearPage(r *Result, file []byte) ([]byte, error) {
	if s.Linear == nil {
		return nil, nil
	}
	t, err := trace.Open(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	h := t.Header()
	marks, err := collectMarks(t, &r.Plan)
	if err != nil {
		return nil, err
	}
	if mark, ok := r.violationMark(); ok {
		marks = append(marks, mark)
	}
	page := checkers.Page{
		Title: fmt.Sprintf("history of %s, seed %d: %s", h.Scenario, h.Seed, h.Verdict),
		Name:  h.Name, Marks: marks,
	}
	var b bytes.Buffer
	err = page.Write(&b, s.Linear(), s.convertHistory(r.History))
	return b.Bytes(), err
}

// violationMark is the violation, unless it is in the history, where the page finds it itself.
func (r *Result) violationMark() (m checkers.Mark, ok bool) {
	if r.Verdict != checkers.Invalid || r.Property == fmt.Sprintf("%v %q", checkers.Always, linearizable) {
		return m, false
	}
	at := checkers.Moment{Step: r.Step, At: r.At}
	if r.Step == 0 { // it was found when all was over
		at = checkers.Moment{Step: r.Steps, At: r.Virtual}
	}
	return checkers.Mark{Row: checkers.ViolationRow, From: at, Text: r.Property, Details: r.Detail, Colour: checkers.ViolationColour}, true
}

// The rows of marks, and their colours.
const (
	faultRow, faultColour   = "faults", "#f6dfb4"
	leaderRow, leaderColour = "leaders", "#bfe3d0"
	nodeRow, downColour     = "nodes", "#d0d0d0"
	pausedColour            = "#e6dcf0"
)

// leading is the role that a page shows.
const leading = "leader"

// meanwhile makes marks of what a trace tells besides operations.
type meanwhile struct {
	header  trace.Header
	roles   []rule // as in trace.Words
	says    []rule
	instant []string // names of faults that are over at once
	now     checkers.Moment
	armed   []*event.Fault  // faults that wait for a sync or an effect of their node
	direct  checkers.Moment // of the latest fault that does not wait
	open    []begun
	marks   []checkers.Mark
}

// rule is a rule of words.
type rule struct {
	*regexp.Regexp
	then string
}

// begun is what has begun. A name begins once at a time, or is ended in the order in which it began.
type begun struct {
	name string
	checkers.Mark
}

// collectMarks are the faults of a recorded run, what became of its nodes, and who led.
func collectMarks(t *trace.Reader, p *nemesis.Plan) ([]checkers.Mark, error) {
	m := meanwhile{header: t.Header()}
	if w := m.header.Words; w != nil {
		for _, role := range w.Roles {
			m.roles = appendRule(m.roles, role.Match, role.Role)
		}
		for _, say := range w.Says {
			if len(say.About) > 0 {
				m.says = appendRule(m.says, say.Match, say.About[0])
			}
		}
	}
	for _, e := range p.Faults {
		if nemesis.Instant(e.Fault) {
			m.instant = append(m.instant, event.NewFault(e.Fault, &m.header).Kind)
		}
	}
	for s, err := range event.Read(t) {
		if err != nil {
			return nil, err
		}
		m.handleStep(&s)
	}
	for len(m.open) > 0 {
		m.endMark(m.open[0].name)
	}
	rows := []string{leaderRow, nodeRow, faultRow}
	slices.SortStableFunc(m.marks, func(a, b checkers.Mark) int {
		return cmp.Compare(slices.Index(rows, a.Row), slices.Index(rows, b.Row))
	})
	return m.marks, nil
}

func (m *meanwhile) handleStep(s *event.Event) {
	m.now = checkers.Moment{Step: s.N, At: s.At}
	node := m.header.Name(s.Node)
	switch s.Kind {
	case sim.KindFault:
		m.handleFault(s.Fault)
	case sim.KindCrash:
		m.triggerArmedFaults(s.Node, false)
		m.endMark(node + " is paused")
		m.endMark(node + " leads")
		m.beginMark(nodeRow, downColour, node+" is down", node+" is down", s.Text)
	case sim.KindBoot:
		m.endMark(node + " is down")
	case sim.KindPause:
		m.triggerArmedFaults(s.Node, true)
		m.beginMark(nodeRow, pausedColour, node+" is paused", node+" is paused", s.Text)
	case sim.KindResume:
		m.endMark(node + " is paused")
	case sim.KindFact:
		role, ok := applyFirstRule(m.roles, s.Text)
		if !ok {
			return
		}
		m.endMark(node + " leads")
		if role == leading {
			about, _ := applyFirstRule(m.says, s.Text)
			m.beginMark(leaderRow, leaderColour, node+" leads", strings.TrimSpace(node+" leads "+about), s.Text)
		}
	}
}

// handleFault begins and ends faults; those without effect are left out.
func (m *meanwhile) handleFault(f *event.Fault) {
	switch {
	case f.Healed:
		i := slices.IndexFunc(m.armed, func(armed *event.Fault) bool { return armed.Label == f.Label })
		if i >= 0 && !slices.ContainsFunc(m.open, func(b begun) bool { return b.name == f.Label }) {
			m.armed = slices.Delete(m.armed, i, i+1)
		}
		m.endMark(f.Label)
	case f.Moot:
	case f.Armed:
		m.armed = append(m.armed, f)
	default:
		m.direct = m.now
		m.beginFault(f)
		if slices.Contains(m.instant, f.Kind) {
			m.endMark(f.Label)
		}
	}
}

func (m *meanwhile) beginFault(f *event.Fault) {
	text := f.Label
	if f.Trigger != "" {
		text += " (" + f.Trigger + ")"
	}
	m.beginMark(faultRow, faultColour, f.Label, text, text)
}

// triggerArmedFaults begins the armed faults that a crash or a pause of a node carries out.
func (m *meanwhile) triggerArmedFaults(node sim.NodeID, pause bool) {
	m.armed = slices.DeleteFunc(m.armed, func(f *event.Fault) bool {
		if !f.MayHit(node) || pause != (f.Kind == event.Pause) {
			return false
		}
		// Another fault may get there first. The disk is damaged all the same, by whichever crash comes next.
		if m.direct.Step+1 == m.now.Step && m.direct.At == m.now.At && f.Telling() != nemesis.TellDamage {
			return false
		}
		m.beginFault(f)
		return true
	})
}

func (m *meanwhile) beginMark(row, colour, name, text, details string) {
	mark := checkers.Mark{Row: row, From: m.now, Text: text, Details: fmt.Sprintf("%v, step %d: %s", m.now.At, m.now.Step, details), Colour: colour}
	m.open = append(m.open, begun{name, mark})
}

// endMark ends what has begun first of this name, if anything has.
func (m *meanwhile) endMark(name string) {
	i := slices.IndexFunc(m.open, func(l begun) bool { return l.name == name })
	if i < 0 {
		return
	}
	mark := m.open[i].Mark
	mark.To = m.now
	m.marks = append(m.marks, mark)
	m.open = slices.Delete(m.open, i, i+1)
}

// appendRule leaves out what is no expression.
func appendRule(rules []rule, match, then string) []rule {
	r, err := regexp.Compile(match)
	if err != nil {
		return rules
	}
	return append(rules, rule{r, then})
}

// applyFirstRule is what the first rule that matches a text makes of it.
func applyFirstRule(rules []rule, text string) (string, bool) {
	for _, r := range rules {
		if groups := r.FindStringSubmatchIndex(text); groups != nil {
			return string(r.ExpandString(nil, r.then, text, groups)), true
		}
	}
	return "", false
}
