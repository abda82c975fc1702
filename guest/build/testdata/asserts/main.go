// Command asserts has assertions in all places and forms. The catalog must list those whose messages begin with "live", and no others.
package main

import (
	"fmt"
	"io/fs"
	"os"
	"slices"

	antithesis "github.com/antithesishq/antithesis-sdk-go/assert"

	"github.com/seedbed-sim/seedbed/assert"
	lib "github.com/seedbed-sim/seedbed/guest/build/testdata/asserts/lib.v2"
	"github.com/seedbed-sim/seedbed/guest/build/testdata/asserts/names"
	renamed "github.com/seedbed-sim/seedbed/guest/build/testdata/asserts/names"
)

const (
	prefix = "live: "
	named  = prefix + "constant"
	debug  = false
)

const (
	_ = "live: repeated constant"
	repeated
)

var rare = len(os.Args) > 5

var closure = func() { assert.Reachable("live: package-level closure", nil) }

var unusedClosure = func() { assert.Reachable("dead: package-level closure", nil) }

var table = map[string]func(){
	"a": func() { assert.Reachable("live: closure in a table", nil) },
}

var unusedTable = map[string]func(){
	"a": func() { assert.Reachable("dead: closure in a table", nil) },
}

var _ = func() bool {
	assert.Sometimes(rare, "live: initializer", nil)
	return true
}()

func init() { assert.Sometimes(rare, "live: first init", nil) }

func init() { assert.Sometimes(rare, "live: second init", nil) }

type box[T any] struct{ v T }

//go:noinline
func (box[T]) byValue() { assert.Reachable("live: generic method", nil) }

func (*box[T]) byPointer() { assert.Reachable("live: generic method of a pointer", nil) }

func (box[T]) unused() { assert.Reachable("dead: generic method", nil) }

//go:noinline
func pair[K comparable, V any](K, V) { assert.Reachable("live: generic function", nil) }

func uninstantiated[T any]() { assert.Reachable("dead: generic function", nil) }

type plain struct{}

func (plain) String() string {
	assert.Reachable("live: method behind an interface", nil)
	return ""
}

func (plain) unused() { assert.Reachable("dead: method", nil) }

func small() { assert.Reachable("live: inlined function", nil) }

func unused() {
	assert.Reachable("dead: function", nil)
	assert.Reachable("runtime", nil) // a string that the program has anyway
}

func main() {
	if debug {
		assert.Reachable("dead: constant condition", nil)
	}
	if !rare {
		return
	}
	const local = "live: local constant"
	assert.Always(rare, "live: literal", nil)
	assert.Always(rare, "live: literal", nil)
	assert.Reachable(`live: raw "literal"`, nil)
	assert.Reachable(named, nil)
	assert.Reachable(repeated, nil)
	assert.Reachable(local, nil)
	assert.Reachable((prefix + "constant " + "expression"), nil)
	assert.Reachable(names.Plain, nil)
	assert.Reachable(string(renamed.Typed), nil)
	assert.Reachable(names.Chain, nil)
	assert.
		Sometimes(
			slices.Contains(os.Args, "x"),
			"live: several lines",
			nil,
		)
	defer assert.Reachable("live: deferred", nil)
	go assert.Reachable("live: goroutine", nil)
	for arg := range slices.Values(os.Args) {
		const shadowed = "live: in a range function"
		assert.Always(arg != "", shadowed, nil)
	}
	_, err := os.Stat("x")
	switch err := err.(type) {
	case *fs.PathError:
		const inSwitch = "live: in a type switch"
		assert.Always(err != nil, inSwitch, nil)
	}
	antithesis.AlwaysLessThan(len(os.Args), 9, "live: SDK comparison", nil)
	antithesis.SometimesGreaterThan[int](len(os.Args), 9, "live: SDK with a type argument", nil)
	antithesis.SometimesAll([]antithesis.NamedBool{{First: "rare", Second: rare}}, "live: SDK list", nil)

	assert.AlwaysOrUnreachable(rare, "need not be reached", nil)
	assert.Unreachable("must not be reached", nil)
	assert.Reachable(fmt.Sprint("not constant ", len(os.Args)), nil)
	names.Reachable("not an assertion", nil)
	{
		named := os.Args[1]
		assert.Sometimes(rare, named, nil)
		assert := struct{ Reachable func(string, map[string]any) }{names.Reachable}
		assert.Reachable("shadowed package", nil)
	}

	closure()
	table[os.Args[1]]()
	small()
	box[int]{}.byValue()
	new(box[string]).byPointer()
	pair(1, "a")
	fmt.Println(plain{})
	lib.Used()
	lib.Handlers[os.Args[1]]()
}
