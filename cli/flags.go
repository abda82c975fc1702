package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// option is a flag whose errors say what would be right.
type option[T any] struct {
	name  string
	kind  string // of the value, for the help
	parse func(text string) (T, error)
	text  string // as given
	value T
	given bool
}

// newOption adds a flag to a command.
func newOption[T any](c *cobra.Command, name, kind, usage string, parse func(string) (T, error)) *option[T] {
	o := &option[T]{name: name, kind: kind, parse: parse}
	c.Flags().Var(o, name, usage)
	return o
}

// newSwitch adds --json to a command.
func newSwitch(c *cobra.Command, usage string) *option[bool] { return newFlag(c, "json", usage) }

// newFlag adds a flag that is true where it stands without a value.
func newFlag(c *cobra.Command, name, usage string) *option[bool] {
	o := newOption(c, name, "bool", usage, func(text string) (bool, error) {
		if text != "true" && text != "false" {
			return false, fmt.Errorf("%q is neither true nor false; omit the value", text)
		}
		return text == "true", nil
	})
	c.Flags().Lookup(o.name).NoOptDefVal = "true"
	return o
}

// alias adds another spelling of the flag. The option's name becomes the spelling that was typed, for error messages.
func (o *option[T]) alias(c *cobra.Command, name string) *option[T] {
	c.Flags().Func(name, fmt.Sprintf("the same as --%s `%s`", o.name, o.kind), func(text string) error {
		if o.given && o.name != name {
			return &cmdline.FlagError{Err: fmt.Errorf("--%s and --%s are the same flag; give one", o.name, name)}
		}
		o.name = name
		return o.Set(text)
	})
	return o
}

// pointer returns the value, or nil if the flag was not given.
func (o *option[T]) pointer() *T {
	if !o.given {
		return nil
	}
	return &o.value
}

// Set implements pflag.Value, as do the methods below.
func (o *option[T]) Set(text string) (err error) {
	if o.given {
		return &cmdline.FlagError{Err: fmt.Errorf("--%s is given twice", o.name)}
	}
	if o.value, err = o.parse(text); err != nil {
		return &cmdline.FlagError{Err: fmt.Errorf("--%s: %w", o.name, err)}
	}
	o.text, o.given = text, true
	return nil
}

func (o *option[T]) String() string { return o.text }
func (o *option[T]) Type() string   { return o.kind }

// exclude refuses flags that contradict each other.
func exclude(c *cobra.Command, one, other, why string) error {
	if c.Flags().Changed(one) && c.Flags().Changed(other) {
		return fmt.Errorf("--%s and --%s cannot be combined: %s", one, other, why)
	}
	return nil
}

// named reads the name of one of a list; the error says what there are.
func named[T any](what string, list []T, name func(T) string) func(text string) (T, error) {
	return func(text string) (none T, err error) {
		for _, one := range list {
			if name(one) == text {
				return one, nil
			}
		}
		return none, fmt.Errorf("unknown %s %q; choose one of %s", what, text, collect.Join(list, ", ", name))
	}
}

// newNodes adds --nodes and --against to a command that draws plans. sized puts what they say behind the names of scenarios.
func newNodes(c *cobra.Command) (sized func(names []string) []string) {
	o := newOption(c, "nodes", "N", "use a cluster of N nodes for every seed; the same as NAME@N", number(1, nemesis.MaxNodes))
	against := newOption(c, "against", "REV", "upgrade a cluster spec's programs from this git revision to the working tree", revision)
	return func(names []string) []string {
		list := slices.Clone(names)
		for i := range list {
			if against.given {
				list[i] += "@against=" + against.value
			}
			if o.given {
				list[i] += "@" + o.text
			}
		}
		return list
	}
}

// revision escapes the character that separates variants in a scenario's name.
func revision(text string) (string, error) {
	if text == "" {
		return "", errors.New("the revision is empty; name a branch, a tag or a commit, such as HEAD")
	}
	return strings.ReplaceAll(text, "@", "%40"), nil
}

// seedSet reads seeds. Of the error it keeps what was wrong, since which text was is plain here.
func seedSet(text string) (seeds.Ranges, error) {
	rs, err := seeds.Parse(text)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	return rs, nil
}

func oneSeed(text string) (uint64, error) {
	rs, err := seeds.Parse(text)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%q is not a seed; use a positive decimal number, such as 77", text)
	case rs.Len() > 1:
		return 0, fmt.Errorf("%s names %d seeds; give one, or use sweep --seeds", text, rs.Len())
	}
	return rs[0].First, nil
}

// ordinal parses the number of a step or a record, which count from 1.
func ordinal(noun string) func(text string) (uint64, error) {
	return func(text string) (uint64, error) {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil || n == 0 {
			return 0, fmt.Errorf("%q is not a %s; use a positive number", text, noun)
		}
		return n, nil
	}
}

func workerCount(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxWorkers {
		return 0, fmt.Errorf("%q is not a number of workers; use 1 to %d, or omit the flag for one per core", text, maxWorkers)
	}
	return n, nil
}

// maxWorkers is more than any machine has cores: a larger number is a slip.
const maxWorkers = 4096

func span(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("%q is not a positive duration; use a number with a unit, such as 90s or 10m", text)
	}
	return d, nil
}

func path(text string) (string, error) {
	if text == "" {
		return "", errors.New("the path is empty")
	}
	return text, nil
}

// A name such as HEAD would give each commit the same seeds.
var commit = regexp.MustCompile(`^[0-9a-fA-F]{4,64}$`)

func commitID(text string) (string, error) {
	if !commit.MatchString(text) {
		return "", fmt.Errorf("%q is not a commit hash; use 4 to 64 hexadecimal digits, such as $(git rev-parse HEAD)", text)
	}
	return text, nil
}

func expression(text string) (*regexp.Regexp, error) {
	re, err := regexp.Compile(text)
	if err != nil {
		return nil, fmt.Errorf("%w; use a regular expression, such as linearizable", err)
	}
	return re, nil
}

// nodeName is a node as traces show it: "n3", "c1", or "-" for the world.
func nodeName(text string) (string, error) {
	if text == "" {
		return "", errors.New(`the node name is empty; use a name from the trace, such as n1, or "-" for the simulator`)
	}
	if n, err := strconv.ParseUint(text, 10, 31); err == nil && n > 0 {
		return sim.NodeID(n).String(), nil
	}
	return text, nil
}

// virtualTime parses a time since the start of a run.
func virtualTime(text string) (clock.Time, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%q is not a virtual time; use a number with a unit, such as 12.5s", text)
	}
	return clock.Time(d), nil
}

// inclusiveTime is virtualTime for the end of a range. Times are printed in whole milliseconds, so such a time stands for the
// whole millisecond.
func inclusiveTime(text string) (clock.Time, error) {
	t, err := virtualTime(text)
	if end := t.Add(time.Millisecond - 1); time.Duration(t)%time.Millisecond == 0 && end > t {
		return end, err
	}
	return t, err
}

// number reads one from least to most.
func number(least, most int) func(text string) (int, error) {
	return func(text string) (int, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return 0, fmt.Errorf("%q is not a number from %d to %d", text, least, most)
		}
		return n, nil
	}
}
