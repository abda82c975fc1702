package harness

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// mixes are the other ways in which the plans of a scenario may choose among its kinds of faults and operations, where
// the Space swarms. They are there to be compared with.
var mixes = map[string]func(s nemesis.Space) nemesis.Space{
	// Any plan may have any kind, and plans have as many faults as those of a swarm, on average.
	"fixed": nemesis.Space.Fixed,
	// Each plan has as many faults of every kind as those plans of a swarm that have any.
	"all": func(s nemesis.Space) nemesis.Space {
		s.Swarm, s.Aim = false, cmp.Or(s.Aim, sim.Million/2)
		return s
	},
}

// amounts are what a variant may say of the size of plans, as in raft/kv@operations=900 or raft/kv@operations=10x.
var amounts = map[string]func(s *nemesis.Space, value string) error{
	"nodes": func(s *nemesis.Space, value string) error {
		if len(s.Groups) > 0 {
			return errors.New("the scenario's groups determine the number of nodes")
		}
		return resizeRange(&s.Nodes, value, "a number of nodes", strconv.Atoi, 1, nemesis.MaxNodes)
	},
	"clients": func(s *nemesis.Space, value string) error {
		if len(s.OpKinds) == 0 {
			return errors.New("the scenario has no client operations")
		}
		return resizeRange(&s.Clients, value, "a number of clients", strconv.Atoi, 1, nemesis.MaxNodes)
	},
	"operations": func(s *nemesis.Space, value string) error {
		if len(s.OpKinds) == 0 {
			return errors.New("the scenario has no client operations")
		}
		return resizeRange(&s.Ops, value, "a number of operations", strconv.Atoi, 0, maxOperations)
	},
	"duration": func(s *nemesis.Space, value string) error {
		return resizeRange(&s.Duration, value, "a duration such as 5m", time.ParseDuration, time.Millisecond, nemesis.MaxDuration)
	},
}

// maxOperations is about as many as fit into the file of a plan.
const maxOperations = 500_000

// resizeRange makes a range one value, or as many times as large as a factor such as 10x says.
func resizeRange[T int | time.Duration](r *nemesis.Range[T], value, what string, parse func(string) (T, error), least, most T) error {
	if digits, ok := strings.CutSuffix(value, "x"); ok {
		factor, err := strconv.Atoi(digits)
		if err != nil || factor < 1 {
			return fmt.Errorf("%q is not a valid factor; want one such as 10x", value)
		}
		if r.Max > most/T(factor) {
			return fmt.Errorf("%d times %v exceeds the maximum, %v", factor, r.Max, most)
		}
		r.Min, r.Max = r.Min*T(factor), r.Max*T(factor)
		return nil
	}
	n, err := parse(value)
	if err != nil {
		return fmt.Errorf("%q is not %s, nor a factor such as 10x", value, what)
	}
	if n < least || n > most {
		return fmt.Errorf("%v is not in the range from %v to %v", n, least, most)
	}
	r.Min, r.Max = n, n
	return nil
}

// variantHelp is what may follow a scenario's name, each behind an @: another mix of faults, or another size.
const variantHelp = "use fixed, all, or a number of nodes, as in raft/kv@fixed or raft/kv@5; or nodes=, clients=, operations= " +
	"or duration=, with a value or a factor, as in raft/kv@operations=900@duration=10x; " +
	"or aimed or blind, for aimed faults in all seeds or in none"

// applyVariant is a scenario with another mix or size. It has a name of its own, so that whatever repeats a run repeats this one.
func (s *Scenario) applyVariant(name string) (*Scenario, error) {
	other := *s
	other.Name += "@" + name
	what, value, sized := strings.Cut(name, "=")
	if _, err := strconv.Atoi(name); err == nil {
		what, value, sized = "nodes", name, true
	}
	resize := amounts[what]
	mix := mixes[name]
	switch {
	case sized && resize != nil:
		if err := resize(&other.Space, value); err != nil {
			return nil, fmt.Errorf("%s: %w", other.Name, err)
		}
	case name == "blind":
		other.Space.Aim = nemesis.NeverAim
	case name == "aimed":
		if s.Space.Aim == nemesis.NeverAim || s.Space.Aim == 0 && !s.Space.Swarm {
			return nil, fmt.Errorf("the scenario %s does not use automatic aiming, and may not tolerate further faults", s.Name)
		}
		other.Space.Aim = sim.Million
	case isAgainst(name):
		return nil, fmt.Errorf("%s: only a cluster spec can be tested against a revision, and against only one", other.Name)
	case selectsBuild(name):
		return nil, fmt.Errorf("%s: only a cluster spec takes with=, once and without against=; separate modules by commas", other.Name)
	case mix == nil:
		return nil, fmt.Errorf("unknown variant %q of %s: %s", name, s.Name, variantHelp)
	case !s.Space.Swarm:
		return nil, fmt.Errorf("the scenario %s does not use swarm testing, so it has no other fault mix", s.Name)
	default:
		other.Space = mix(s.Space)
	}
	return &other, nil
}

// isAgainst recognises the variant that names a git revision to upgrade from.
func isAgainst(variant string) bool { return strings.HasPrefix(variant, "against=") }

// selectsBuild recognises the variants that decide what is compiled.
func selectsBuild(variant string) bool {
	return isAgainst(variant) || strings.HasPrefix(variant, "with=")
}

// overridesSetting recognises the variants NAME=VALUE that only a cluster spec can interpret.
func overridesSetting(variant string) bool {
	name, _, hasValue := strings.Cut(variant, "=")
	return hasValue && amounts[name] == nil && !selectsBuild(variant)
}

// applyVariants applies all of a name's variants, in turn.
func (s *Scenario) applyVariants(names []string) (*Scenario, error) {
	for _, name := range names {
		var err error
		if s, err = s.applyVariant(name); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// cutVariants parts a name such as raft/kv@fixed@5.
func cutVariants(name string) (scenario string, names []string) {
	parts := strings.Split(name, "@")
	return parts[0], parts[1:]
}
