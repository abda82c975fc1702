package searchfault

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Choice is a deviation from the default schedule.
type Choice struct {
	Point int32 // the number of the choice point, from 1
	Verb  Verb
	Arg   int32 // from 1; 0 for a verb without an argument
}

// Verb is what a choice does.
type Verb uint8

// The verbs up to restart take an argument: a place among the messages in flight, or a node.
const (
	deliver      Verb = iota + 1
	crashKeeping      // all unsynced data survives
	crashLosing       // none of it does
	restart
	wait // until the next timer
	drop
	duplicate
)

var verbNames = []string{
	deliver: "deliver", crashKeeping: "crash", crashLosing: "lose_unsynced", restart: "restart",
	wait: "wait", drop: "drop", duplicate: "duplicate",
}

func (c Choice) String() string {
	text := strconv.Itoa(int(c.Point)) + ": " + verbNames[c.Verb]
	if c.Arg > 0 {
		text += " " + strconv.Itoa(int(c.Arg))
	}
	return text
}

// FormatChoices returns the text of [Schedule.Choices].
func FormatChoices(choices []Choice) string {
	return collect.Join(choices, "; ", Choice.String)
}

func parseChoices(text string) (choices []Choice, err error) {
	if text == "" {
		return nil, nil
	}
	for one := range strings.SplitSeq(text, ";") {
		one = strings.TrimSpace(one)
		c, ok := parseChoice(one)
		if !ok {
			return nil, fmt.Errorf(`%q is not a choice; write one such as "7: deliver 2" or "9: wait"`, one)
		}
		if n := len(choices); n > 0 && choices[n-1].Point >= c.Point {
			return nil, fmt.Errorf("%q follows %q; list the choice points in ascending order", one, choices[n-1])
		}
		choices = append(choices, c)
	}
	return choices, nil
}

func parseChoice(text string) (Choice, bool) {
	number, action, _ := strings.Cut(text, ": ")
	name, argument, hasArg := strings.Cut(action, " ")
	c := Choice{parseOrdinal(number), Verb(max(slices.Index(verbNames, name), 0)), parseOrdinal(argument)}
	takesArg := c.Verb <= restart
	return c, c.Point > 0 && c.Verb > 0 && hasArg == takesArg && hasArg == (c.Arg > 0)
}

// parseOrdinal returns 0 unless text is a positive number.
func parseOrdinal(text string) int32 {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0
	}
	return int32(n)
}

// Budget counts deviations by kind.
type Budget struct {
	Reorderings int32 `json:"reorderings"` // messages that are late
	Crashes     int32 `json:"crashes"`
	Drops       int32 `json:"drops"`
	Duplicates  int32 `json:"duplicates"`
}

// Minus returns what is left of b after cost.
func (b Budget) Minus(cost Budget) Budget {
	return Budget{b.Reorderings - cost.Reorderings, b.Crashes - cost.Crashes, b.Drops - cost.Drops, b.Duplicates - cost.Duplicates}
}

// Covers reports whether b has at least as many deviations of each kind as cost.
func (b Budget) Covers(cost Budget) bool {
	left := b.Minus(cost)
	return min(left.Reorderings, left.Crashes, left.Drops, left.Duplicates) >= 0
}

// Total counts the deviations of all kinds.
func (b Budget) Total() int { return int(b.Reorderings + b.Crashes + b.Drops + b.Duplicates) }

// EstimateBudget returns the deviations with which a search finds schedules like this one. The number of late messages depends on the
// run; usually one choice makes a message late, and another delivers it.
func (f Schedule) EstimateBudget() (b Budget) {
	choices, _ := parseChoices(f.Choices) // fields has checked them
	var moves int32
	for _, c := range choices {
		switch c.Verb {
		case deliver, wait:
			moves++
		case crashKeeping, crashLosing:
			b.Crashes++
		case drop:
			b.Drops++
		case duplicate:
			b.Duplicates++
		}
	}
	b.Reorderings = (moves + 1) / 2
	return b
}
