// Package lib asserts through a dot import, and has a dot in its path.
package lib

import (
	. "github.com/seedbed-sim/seedbed/assert"
	. "github.com/seedbed-sim/seedbed/guest/build/testdata/asserts/names/dotted"
)

func Used() { Reachable(Dotted, nil) }

func Unused() { Reachable("dead: exported function", nil) }

var Hook = func() { Reachable("dead: exported closure", nil) }

var Handlers = map[string]func(){"a": func() { Reachable("live: closure in an exported table", nil) }}

var Spare = map[string]func(){"a": func() { Reachable("dead: closure in a table of dead code", nil) }}

func RunSpare() { Spare["a"]() }
