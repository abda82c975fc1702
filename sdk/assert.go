package sdk

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

// Always states that condition holds whenever this call is reached, and that some run reaches it. message names the property: make it
// a constant, so that a sweep can report an assertion that was never reached. details are shown with a violation, and may be nil.
//
// The assertions have the signatures of the Antithesis SDK for Go.
func Always(condition bool, message string, details map[string]any) {
	reportAssertion("always", "Always", condition, message, details)
}

// AlwaysOrUnreachable is Always for a call that need not be reached.
func AlwaysOrUnreachable(condition bool, message string, details map[string]any) {
	reportAssertion("always", "AlwaysOrUnreachable", condition, message, details)
}

// Sometimes states that condition holds here in at least one run of a sweep.
func Sometimes(condition bool, message string, details map[string]any) {
	reportAssertion("sometimes", "Sometimes", condition, message, details)
}

// Reachable states that at least one run of a sweep reaches this call.
func Reachable(message string, details map[string]any) {
	reportAssertion("reachability", "Reachable", true, message, details)
}

// Unreachable states that no run reaches this call.
func Unreachable(message string, details map[string]any) {
	reportAssertion("reachability", "Unreachable", false, message, details)
}

// assertion is a record in the format of the Antithesis SDK, which the simulator reads anyway.
type assertion struct {
	Hit       bool   `json:"hit"`
	Type      string `json:"assert_type"`
	Display   string `json:"display_type"`
	Message   string `json:"message"`
	Condition bool   `json:"condition"`
	Location  struct {
		Function string `json:"function"`
		File     string `json:"file"`
		Line     int    `json:"begin_line"`
	} `json:"location"`
	Details json.RawMessage `json:"details,omitempty"`
}

var (
	// reported holds the outcomes that the simulator knows of: once is enough.
	reported sync.Map
	// violations are reported each time, since each test that violates an assertion must fail. A loop must not flood the run, though.
	violations atomic.Int64
)

const mostViolations = 10_000

func reportAssertion(kind, display string, condition bool, message string, details map[string]any) {
	if simulator == nil {
		return
	}
	type outcome struct {
		display, message string
		condition        bool
	}
	_, known := reported.LoadOrStore(outcome{display, message, condition}, true)
	if known && (condition || kind == "sometimes" || violations.Add(1) > mostViolations) {
		return
	}
	a := assertion{Hit: true, Type: kind, Display: display, Message: message, Condition: condition}
	const caller = 2
	if pc, file, line, ok := runtime.Caller(caller); ok {
		name := runtime.FuncForPC(pc).Name()
		a.Location.Function, a.Location.File, a.Location.Line = name[strings.LastIndexByte(name, '/')+1:], file, line
	}
	if len(details) > 0 {
		var err error
		if a.Details, err = json.Marshal(details); err != nil {
			a.Details, _ = json.Marshal(fmt.Sprint(details)) // a string always encodes
		}
	}
	writeRecord(simulator, "antithesis_assert", a)
}
