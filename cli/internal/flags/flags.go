// Package flags defines typed flags and their parsers, whose errors say what would be right. It knows no command.
package flags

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

// Option is a flag whose errors say what would be right.
type Option[T any] struct {
	Name  string
	kind  string // of the value, for the help
	parse func(text string) (T, error)
	Text  string // as given
	Value T
	Given bool
}

// New adds a flag to a command.
func New[T any](c *cobra.Command, name, kind, usage string, parse func(string) (T, error)) *Option[T] {
	o := &Option[T]{Name: name, kind: kind, parse: parse}
	c.Flags().Var(o, name, usage)
	return o
}

// NewJSON adds --json to a command.
func NewJSON(c *cobra.Command, usage string) *Option[bool] { return NewBool(c, "json", usage) }

// NewBool adds a flag that is true where it stands without a value.
func NewBool(c *cobra.Command, name, usage string) *Option[bool] {
	o := New(c, name, "bool", usage, func(text string) (bool, error) {
		if text != "true" && text != "false" {
			return false, fmt.Errorf("%q is neither true nor false; omit the value", text)
		}
		return text == "true", nil
	})
	c.Flags().Lookup(o.Name).NoOptDefVal = "true"
	return o
}

// Alias adds another spelling of the flag. The option's name becomes the spelling that was typed, for error messages.
func (o *Option[T]) Alias(c *cobra.Command, name string) *Option[T] {
	c.Flags().Func(name, fmt.Sprintf("the same as --%s `%s`", o.Name, o.kind), func(text string) error {
		if o.Given && o.Name != name {
			return &cmdline.FlagError{Err: fmt.Errorf("--%s and --%s are the same flag; give one", o.Name, name)}
		}
		o.Name = name
		return o.Set(text)
	})
	return o
}

// Pointer returns the value, or nil if the flag was not given.
func (o *Option[T]) Pointer() *T {
	if !o.Given {
		return nil
	}
	return &o.Value
}

// Set implements pflag.Value, as do the methods below.
func (o *Option[T]) Set(text string) (err error) {
	if o.Given {
		return &cmdline.FlagError{Err: fmt.Errorf("--%s is given twice", o.Name)}
	}
	if o.Value, err = o.parse(text); err != nil {
		return &cmdline.FlagError{Err: fmt.Errorf("--%s: %w", o.Name, err)}
	}
	o.Text, o.Given = text, true
	return nil
}

func (o *Option[T]) String() string { return o.Text }
func (o *Option[T]) Type() string   { return o.kind }

// Exclude refuses flags that contradict each other.
func Exclude(c *cobra.Command, one, other, why string) error {
	if c.Flags().Changed(one) && c.Flags().Changed(other) {
		return fmt.Errorf("--%s and --%s cannot be combined: %s", one, other, why)
	}
	return nil
}

// Named reads the name of one of a list; the error says what there are.
func Named[T any](what string, list []T, name func(T) string) func(text string) (T, error) {
	return func(text string) (none T, err error) {
		for _, one := range list {
			if name(one) == text {
				return one, nil
			}
		}
		return none, fmt.Errorf("unknown %s %q; choose one of %s", what, text, collect.Join(list, ", ", name))
	}
}

// NewNodes adds --nodes and --against to a command that draws plans. sized puts what they say behind the names of scenarios.
func NewNodes(c *cobra.Command) (sized func(names []string) []string) {
	o := New(c, "nodes", "N", "use a cluster of N nodes for every seed; the same as NAME@N", Number(1, nemesis.MaxNodes))
	against := New(c, "against", "REV", "upgrade a cluster spec's programs from this git revision to the working tree", revision)
	return func(names []string) []string {
		list := slices.Clone(names)
		for i := range list {
			if against.Given {
				list[i] += "@against=" + against.Value
			}
			if o.Given {
				list[i] += "@" + o.Text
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

// Seeds reads seeds. Of the error it keeps what was wrong, since which text was is plain here.
func Seeds(text string) (seeds.Ranges, error) {
	rs, err := seeds.Parse(text)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	return rs, nil
}

// Seed parses a single seed.
func Seed(text string) (uint64, error) {
	rs, err := seeds.Parse(text)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%q is not a seed; use a positive decimal number, such as 77", text)
	case rs.Len() > 1:
		return 0, fmt.Errorf("%s names %d seeds; give one, or use sweep --seeds", text, rs.Len())
	}
	return rs[0].First, nil
}

// Ordinal parses the number of a step or a record, which count from 1.
func Ordinal(noun string) func(text string) (uint64, error) {
	return func(text string) (uint64, error) {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil || n == 0 {
			return 0, fmt.Errorf("%q is not a %s; use a positive number", text, noun)
		}
		return n, nil
	}
}

// NewWorkers adds --workers to a command. Its value is 0 by default.
func NewWorkers(c *cobra.Command) *Option[int] {
	return New(c, "workers", "N", "the number of parallel runs (default: one per core)", workerCount)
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

// Duration parses a positive duration.
func Duration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("%q is not a positive duration; use a number with a unit, such as 90s or 10m", text)
	}
	return d, nil
}

// Path rejects an empty path.
func Path(text string) (string, error) {
	if text == "" {
		return "", errors.New("the path is empty")
	}
	return text, nil
}

// A name such as HEAD would give each commit the same seeds.
var commit = regexp.MustCompile(`^[0-9a-fA-F]{4,64}$`)

// CommitID parses the hash of a git commit.
func CommitID(text string) (string, error) {
	if !commit.MatchString(text) {
		return "", fmt.Errorf("%q is not a commit hash; use 4 to 64 hexadecimal digits, such as $(git rev-parse HEAD)", text)
	}
	return text, nil
}

// Regexp parses a regular expression.
func Regexp(text string) (*regexp.Regexp, error) {
	re, err := regexp.Compile(text)
	if err != nil {
		return nil, fmt.Errorf("%w; use a regular expression, such as linearizable", err)
	}
	return re, nil
}

// NodeName is a node as traces show it: "n3", "c1", or "-" for the world.
func NodeName(text string) (string, error) {
	if text == "" {
		return "", errors.New(`the node name is empty; use a name from the trace, such as n1, or "-" for the simulator`)
	}
	if n, err := strconv.ParseUint(text, 10, 31); err == nil && n > 0 {
		return sim.NodeID(n).String(), nil
	}
	return text, nil
}

// VirtualTime parses a time since the start of a run.
func VirtualTime(text string) (clock.Time, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%q is not a virtual time; use a number with a unit, such as 12.5s", text)
	}
	return clock.Time(d), nil
}

// InclusiveTime is VirtualTime for the end of a range. Times are printed in whole milliseconds, so such a time stands for the
// whole millisecond.
func InclusiveTime(text string) (clock.Time, error) {
	t, err := VirtualTime(text)
	if end := t.Add(time.Millisecond - 1); time.Duration(t)%time.Millisecond == 0 && end > t {
		return end, err
	}
	return t, err
}

// Number reads one from least to most.
func Number(least, most int) func(text string) (int, error) {
	return func(text string) (int, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return 0, fmt.Errorf("%q is not a number from %d to %d", text, least, most)
		}
		return n, nil
	}
}
