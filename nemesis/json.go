package nemesis

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seedbed-sim/seedbed/internal/base/charset"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// MaxNodes bounds clusters and clients in plans: an engine's world holds no more.
const MaxNodes = 1 << 20

// MaxDuration bounds the fault phase. Most models take more steps than a run may have long before.
const MaxDuration = 24 * time.Hour

// MaxBytes bounds the files that hold plans.
const MaxBytes = 64 << 20

// ReadAll reads a file that holds a plan, perhaps among other things, unless it is longer than MaxBytes. What it returns is
// UTF-8, in whatever way of Windows the file was saved.
func ReadAll(name string, r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if err != nil {
		return nil, err
	}
	return charset.Decode(data), checkSize(name, data)
}

func checkSize(name string, data []byte) error {
	if len(data) > MaxBytes {
		return fmt.Errorf("%s: larger than %d MiB, the maximum size of a plan", name, MaxBytes>>20)
	}
	return nil
}

// ReadPlan reads a plan's JSON form. Whatever is not a valid plan is refused with an error of one line that begins with
// name and tells the place: a JSON path, or a line number where it is not JSON at all. Faults and operations may be
// in any order; the plan has them by time.
func ReadPlan(name string, data []byte) (Plan, error) {
	if err := checkSize(name, data); err != nil {
		return Plan{}, err
	}
	data = charset.Decode(data)
	if !utf8.Valid(data) {
		return Plan{}, fmt.Errorf("%s: not UTF-8 text", name)
	}
	root, err := parse(data)
	if err != nil {
		return Plan{}, fmt.Errorf("%s: %w", name, err)
	}
	var p Plan
	c := Codec{in: root, file: name, plan: &p}
	p.fields(&c)
	if c.err != nil {
		return Plan{}, c.err
	}
	return p, nil
}

// JSON is the plan in the form that ReadPlan reads, one fault or operation a line. The error is that of Check.
func (p Plan) JSON() ([]byte, error) {
	c := Codec{file: "plan", plan: &p}
	if p.fields(&c); c.err != nil {
		return nil, c.err
	}
	return append(c.out, '\n'), nil
}

// Check tells what is wrong with a plan that was not read or drawn, as ReadPlan would; nil if it is valid.
func (p Plan) Check() error {
	c := Codec{file: "plan", plan: &p, mute: true}
	p.fields(&c)
	return c.err
}

// MarshalJSON is JSON without the line breaks.
func (p Plan) MarshalJSON() ([]byte, error) { return p.JSON() }

// UnmarshalJSON is ReadPlan.
func (p *Plan) UnmarshalJSON(data []byte) (err error) {
	*p, err = ReadPlan("plan", data)
	return err
}

// fields is the JSON form.
func (p *Plan) fields(c *Codec) {
	c.object(func() {
		format := Format
		c.field("format", func() {
			if integer(c, &format, 1, math.MaxInt); c.err == nil && format > Format {
				c.fail("%d is too new: this build reads formats up to %d", format, Format)
			}
		})
		c.maybe("build", p.Build != "", func() { c.text(&p.Build) })
		c.field("scenario", func() { c.text(&p.Scenario) })
		c.maybe("baseline", p.Baseline != Baseline{}, func() { p.Baseline.fields(c) })
		c.field("seed", func() { c.seed(&p.Seed) })
		c.field("nodes", func() { integer(c, &p.Nodes, 1, MaxNodes) })
		c.field("clients", func() { integer(c, &p.Clients, 0, MaxNodes) })
		c.field("duration", func() {
			switch c.duration(&p.Duration); {
			case p.Duration == 0:
				c.fail("0s leaves no time for faults")
			case p.Duration > MaxDuration:
				c.fail("%v is longer than %v, the maximum duration of a plan", p.Duration, MaxDuration)
			}
		})
		c.field("link", func() { linkFields(c, &p.Link) })
		c.maybe("client_link", p.ClientLink != netsim.Link{}, func() { linkFields(c, &p.ClientLink) })
		c.field("disk", func() { diskFields(c, &p.Disk) })
		c.maybe("buggify", p.Buggify != sim.Oddities{}, func() {
			c.object(func() {
				c.field("sites_ppm", func() { c.ppm(&p.Buggify.Sites) })
				c.field("visits_ppm", func() { c.ppm(&p.Buggify.Visits) })
			})
		})
		c.maybe("settings", len(p.Settings) > 0, func() { p.settingFields(c) })
		c.maybe("preemption", p.Preemption != nil, func() { p.preemptionFields(c) })
		c.maybe("core", len(p.Core) > 0, func() {
			if c.nodes(&p.Core, map[sim.NodeID]bool{}); len(p.Core) == 0 {
				c.fail("must not be empty; omit it to include all nodes")
			}
			slices.Sort(p.Core)
		})
		c.field("faults", func() { p.faultFields(c) })
		c.maybe("branch", p.Branch != nil, func() { p.branchFields(c) })
		c.field("ops", func() {
			list(c, &p.Ops, func(op *Op) { op.fields(c) })
			byTime(c, p.Ops, func(op Op) time.Duration { return op.At })
		})
	})
}

func (p *Plan) faultFields(c *Codec) {
	list(c, &p.Faults, func(e *Event) { e.fields(c) })
	var written []Event // as in the file
	if c.in != nil {
		written = slices.Clone(p.Faults)
	}
	byTime(c, p.Faults, func(e Event) time.Duration { return e.At })
	if c.err != nil {
		return
	}
	o := p.outages()
	for i, e := range p.Faults {
		if why := o.findContradiction(e); why != "" {
			c.within(step{i: place(written, i)}, c.in, func() { c.fail("%s contradicts the plan: %s", e.Fault, why) })
			return
		}
	}
}

// place is where in a file, if there is one, the fault stands that is number i in order of time.
func place(written []Event, i int) int {
	if written == nil {
		return i
	}
	order := make([]int, len(written))
	for at := range order {
		order[at] = at
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(written[a].At, written[b].At) })
	return order[i]
}

func (e *Event) fields(c *Codec) {
	c.object(func() {
		c.field("at", func() { c.moment(&e.At) })
		c.maybe("until", e.Until != 0, func() { c.until(&e.Until) })
		c.maybe("on", e.On != Trigger{}, func() { e.On.fields(c) })
		c.field("fault", func() { c.fault(&e.Fault) })
		if c.err == nil {
			c.within(step{name: "until"}, c.in, func() { e.checkUntil(c) })
		}
		if f, ok := e.Fault.(aimed); ok {
			c.within(step{name: "fault"}, c.in, func() { e.checkTarget(c, f.whom()) })
		}
	})
}

// checkTarget refuses faults that wait for nothing, or for two things.
func (e *Event) checkTarget(c *Codec, whom Target) {
	switch k := kindOf(e.Fault); {
	case k != nil && len(k.During) > 0 && (whom.Role != Emitter || !e.On.occursDuring(k.During)):
		c.fail("a %s needs the role emitter and, in the field on, one of these events without a delay: %s",
			k.Name, strings.Join(k.During, ", "))
	case whom.Role == Emitter && e.On == Trigger{}:
		c.fail("the role emitter requires a triggering fact in the field on")
	case strings.HasPrefix(whom.Role, nextPrefix) && e.On != Trigger{}:
		c.fail("the fault waits for both the %s and the fact in the field on; it can have only one trigger", whom.Role)
	}
}

func (e *Event) checkUntil(c *Codec) {
	switch k := kindOf(e.Fault); {
	case k.instant() && e.Until != 0 && !e.waits():
		c.fail("a %s is instantaneous and has no end", k.Name)
	case e.Until == 0 && !k.instant():
		c.fail("missing; a %s needs an end", k.Name)
	case e.Until == 0:
	case e.Until == Forever && k.instant():
		c.fail("a %s cannot wait forever; omit the field to wait until the plan ends", k.Name)
	case e.Until == Forever:
		if why := c.plan.passing(e.Fault); why != "" {
			c.fail("%s cannot last forever: %s", e.Fault, why)
		}
	case e.Until <= e.At:
		c.fail("%v is not after at, %v", e.Until, e.At)
	case e.Until > c.plan.Duration:
		c.fail("%v is after the plan's end, %v", e.Until, c.plan.Duration)
	}
}

// passing says why a fault must be healed at last; empty if it need not.
func (p *Plan) passing(f Fault) string {
	if len(p.Core) == 0 {
		return "the plan has no core of nodes that stay healthy"
	}
	if k := kindOf(f); k.Harms != nil {
		return k.Harms(f, p.Core)
	}
	return "its kind must have an end"
}

func (o *Op) fields(c *Codec) {
	c.object(func() {
		c.field("at", func() { c.moment(&o.At) })
		c.field("client", func() {
			if integer(c, &o.Client, 1, MaxNodes); o.Client > c.plan.Clients {
				c.fail("%d is not one of the plan's %s", o.Client, count(c.plan.Clients, "client"))
			}
		})
		c.field("kind", func() { c.text(&o.Kind) })
		c.maybe("key", o.Key != "", func() { c.text(&o.Key) })
		c.maybe("value", o.Value != "", func() { c.text(&o.Value) })
		c.maybe("arg", o.Arg != "", func() { c.text(&o.Arg) })
	})
}

// until is a time, or for ever.
func (c *Codec) until(d *time.Duration) {
	switch {
	case c.in != nil && c.in.kind == '"' && c.in.text == forever:
		*d = Forever
	case c.in == nil && *d == Forever:
		c.emitString(forever)
	default:
		c.duration(d)
	}
}

const forever = "forever"

// moment is a time of the fault phase.
func (c *Codec) moment(at *time.Duration) {
	if c.duration(at); *at >= c.plan.Duration {
		c.fail("%v is not before the plan's end, %v", *at, c.plan.Duration)
	}
}

// fault is a fault of any kind.
func (c *Codec) fault(f *Fault) {
	c.object(func() {
		k, name := kindOf(*f), ""
		switch {
		case k != nil:
			name = k.Name
		case c.in == nil:
			c.fail("%T is not a registered kind of fault", *f)
		}
		c.field("kind", func() {
			if c.text(&name); k != nil && k.Name == name {
				return
			}
			if k = kindNamed(name); k == nil {
				c.fail("%s is not a kind of fault; choose from %s; a kind from another module must be registered in this program",
					quote(name), strings.Join(FaultNames(), ", "))
			}
		})
		if k != nil {
			k.Fields(f, c)
		}
	})
}

// byTime sorts what was read, and demands of all else that it is sorted.
func byTime[T any](c *Codec, items []T, at func(T) time.Duration) {
	order := func(a, b T) int { return cmp.Compare(at(a), at(b)) }
	switch {
	case c.in != nil:
		slices.SortStableFunc(items, order)
	case !slices.IsSortedFunc(items, order):
		c.fail("not in chronological order")
	}
}
