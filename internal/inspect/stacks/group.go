package stacks

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// Group is the goroutines of one program that have the same state, stack and origin.
type Group struct {
	Count     int          `json:"count"`
	IDs       []uint64     `json:"ids"`
	Process   string       `json:"process,omitempty"` // set if they are threads of a native process
	State     string       `json:"state"`             // see unwind.Goroutine
	Sends     bool         `json:"sends,omitempty"`   // they wait to send on a channel
	Objects   []string     `json:"objects,omitempty"` // that they wait for, without duplicates
	Since     Moment       `json:"since"`             // when the longest wait began
	Latest    Moment       `json:"latest"`            // when the shortest did
	Stack     unwind.Stack `json:"stack"`
	CreatedBy unwind.Frame `json:"created_by,omitzero"`
}

// Groups counts equal stacks once. The longest waits come first.
func (p *Program) Groups() []Group {
	groups, index := []Group{}, map[string]int{}
	for _, g := range p.Goroutines {
		key := fmt.Sprint(g.Process, g.State, g.Sends, g.CreatedBy, g.Stack)
		i, known := index[key]
		if !known {
			i, index[key] = len(groups), len(groups)
			groups = append(groups, Group{Process: g.Process, State: g.State, Sends: g.Sends, Since: g.Since, Latest: g.Since, Stack: g.Stack, CreatedBy: g.CreatedBy})
		}
		groups[i].add(g)
	}
	slices.SortStableFunc(groups, func(a, b Group) int { return cmp.Compare(a.Since.Step, b.Since.Step) })
	return groups
}

func (g *Group) add(member Goroutine) {
	g.Count, g.IDs = g.Count+1, append(g.IDs, member.ID)
	if member.Object != "" && !slices.Contains(g.Objects, member.Object) {
		g.Objects = append(g.Objects, member.Object)
	}
	if member.Since.Step < g.Since.Step {
		g.Since = member.Since
	}
	if member.Since.Step > g.Latest.Step {
		g.Latest = member.Since
	}
}

// absorb adds the goroutines of a group that began to wait later.
func (g *Group) absorb(other *Group) {
	g.Count, g.IDs = g.Count+other.Count, slices.Concat(g.IDs, other.IDs)
	if other.Latest.Step > g.Latest.Step {
		g.Latest = other.Latest
	}
}

// IsSystem reports whether the goroutines are the runtime's own, such as those of the garbage collector.
func (g *Group) IsSystem() bool {
	return strings.HasPrefix(g.CreatedBy.Function, "runtime.") && len(g.Stack.Own()) == 0
}

func (g *Group) waits() bool { return g.State != unwind.Running && g.State != unwind.Runnable }

// Matches reports whether a pattern occurs in the state, or in a function or a position of the stack or the origin.
func (g *Group) Matches(pattern *regexp.Regexp) bool {
	return g.isThreads() && pattern.MatchString(g.Process) ||
		pattern.MatchString(g.describeWait(len(g.Objects))) || matchesStack(pattern, g.Stack) || matchesStack(pattern, unwind.Stack{g.CreatedBy})
}

// Matches reports whether a pattern occurs in the call, in its text, or in a function or a position of its stack.
func (c *Call) Matches(pattern *regexp.Regexp) bool {
	return pattern.MatchString(c.describe()) || pattern.MatchString(c.Text) || matchesStack(pattern, c.Stack)
}

func matchesStack(pattern *regexp.Regexp, s unwind.Stack) bool {
	return slices.ContainsFunc(s, func(f unwind.Frame) bool {
		return pattern.MatchString(f.Function) || pattern.MatchString(f.Location())
	})
}
