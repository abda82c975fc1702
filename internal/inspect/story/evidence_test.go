package story

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/trace"
)

func TestPanicGetsTheStackThatFollowsIt(t *testing.T) {
	r := readTrace(t, proposalCase{
		outcome: trace.Outcome{Detail: "n1: panic: out of range"},
		script: script{output(1, "panic: out of range", "", "goroutine 1 [running]:",
			"main.cleanUp()", "\t/kv/a.go:9 +0x1", "panic({0x1})", "\t/go/panic.go:7",
			"main.fail(0x1)", "\t/kv/a.go:1 +0x1", "main.get()", "\t/kv/a.go:2", "main.serve()", "\t/kv/a.go:3",
			"created by main.main", "\t/kv/a.go:4", "", "goroutine 2 [sleep]:", "main.idle()", "\t/kv/a.go:5")},
	}.record(t))
	assert.Equal(t, []string{"at main.fail (a.go:1)", "← get (a.go:2)", "← serve (a.go:3)"}, r.proposeViolation()[0].formatFrames())
	assert.Empty(t, r.listTopics(), "the frame main.fail is no error")
}

func TestLogStackBeginsAtTheStatement(t *testing.T) {
	stack := unwind.Stack{{Function: "fmt.Fprintf"}, {Function: "zap.write"}, {Function: "zap.Errorw"}, {Function: "main.login"}}
	assert.Equal(t, stack[3:], trimLogger(stack))
}

func TestLossGetsTheStackOfItsWrite(t *testing.T) {
	own, other := unwind.Stack{{Function: "main.own"}}, unwind.Stack{{Function: "main.other"}}
	r := logReader{known: map[origin]unwind.Stack{{"n1", "a.go:1", "a"}: own, {"n1", "a.go:1", ""}: other}}
	assert.Equal(t, own, r.findFileStack("n1", &fileop.Event{Lost: true, Site: "a.go:1", Path: "a"}))
	assert.Equal(t, other, r.findFileStack("n1", &fileop.Event{Lost: true, Site: "a.go:1", Path: "renamed"}))
	assert.Equal(t, unwind.Stack{{File: "b.go", Line: 2}, {File: "c.go", Line: 3}},
		r.findFileStack("n1", &fileop.Event{Lost: true, Site: "b.go:2 ← c.go:3"}))
}
