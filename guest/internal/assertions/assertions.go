// Package assertions decodes what real programs assert with package assert or the Antithesis SDK. It does not judge them: worlds
// and test suites do.
package assertions

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/sim"
)

// localOutput is the variable by which the Antithesis SDK learns where to write its assertions.
const localOutput = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// sdkLacksCgo is an assertion that the SDK itself fails on Linux without cgo. It is about Antithesis's platform, not about the program.
const sdkLacksCgo = "Go application under test compiled with CGO enabled"

// Hit is an assertion that a program has reached.
type Hit struct {
	Kind    string // such as Always or Unreachable
	Message string
	Holds   bool
	Place   string // such as "store.go:31, in main.put"
	Details string // JSON
}

// Violated reports whether this hit alone makes a run fail.
func (h Hit) Violated() bool { return !h.Holds && h.Kind != "Sometimes" && h.Kind != "Reachable" }

// Where is the place with the details.
func (h Hit) Where() string {
	if h.Details == "" || h.Details == "null" {
		return h.Place
	}
	return h.Place + ": " + h.Details
}

// Listen has a node report its program's assertions, if it has any. In a program of tests, test names the test that the asserting
// goroutine belongs to; it is empty if that is unknown.
func Listen(p *guest.Program, o *guest.Options, report func(env sim.Env, test string, hit Hit)) {
	sdk := p.IsNative() || p.Mentions(localOutput) // a native program may assert in a library, a script or a child
	if !sdk && !p.Mentions(guest.AssertFile) {
		return
	}
	if sdk {
		o.Env = append(o.Env, localOutput+"="+guest.AssertFile)
	}
	o.Assert = func(env sim.Env, line string) {
		test, record, named := strings.Cut(line, "\x16") // see guest/build/_testing/os
		if !named {
			test, record = "", line
		}
		if hit, ok := decode(record); ok {
			report(env, test, hit)
		}
	}
}

// setupKey is the key of the record that lifecycle.SetupComplete of the Antithesis SDK writes.
const setupKey = "antithesis_setup"

// CanCompleteSetup reports whether a program may call lifecycle.SetupComplete. The linker drops the key with the function, and the SDK
// has neither unless it is enabled.
func CanCompleteSetup(p *guest.Program) bool { return p.Mentions(localOutput) && p.Mentions(setupKey) }

// ListenForSetup has a node also report each call of lifecycle.SetupComplete. It must follow Listen.
func ListenForSetup(p *guest.Program, o *guest.Options, report func(env sim.Env)) {
	if !CanCompleteSetup(p) {
		return
	}
	handleAssertion := o.Assert
	o.Assert = func(env sim.Env, line string) {
		if completesSetup(line) {
			report(env)
			return
		}
		handleAssertion(env, line)
	}
}

func completesSetup(record string) bool {
	var said struct {
		Setup struct {
			Status string `json:"status"`
		} `json:"antithesis_setup"`
	}
	return strings.Contains(record, setupKey) && json.Unmarshal([]byte(record), &said) == nil && said.Setup.Status == "complete"
}

func decode(record string) (hit Hit, ok bool) {
	var said struct {
		Assertion *struct {
			Hit       bool            `json:"hit"`
			MustHit   bool            `json:"must_hit"`
			Type      string          `json:"assert_type"`
			Display   string          `json:"display_type"`
			Message   string          `json:"message"`
			Condition bool            `json:"condition"`
			Details   json.RawMessage `json:"details"`
			Location  struct {
				Function string `json:"function"`
				Class    string `json:"class"`
				File     string `json:"file"`
				Line     int    `json:"begin_line"`
			} `json:"location"`
		} `json:"antithesis_assert"`
	}
	if json.Unmarshal([]byte(record), &said) != nil || said.Assertion == nil || !said.Assertion.Hit {
		return hit, false // versions, guidance, and what the SDK knows of before it is reached
	}
	a, at := said.Assertion, said.Assertion.Location
	if a.Message == sdkLacksCgo && at.File == "" {
		return hit, false
	}
	function := at.Function
	if at.Class != "" {
		function = path.Base(at.Class) + "." + function
	}
	kind := classify(a.Type, a.Display, a.MustHit)
	holds := kind == "Reachable" || kind != "Unreachable" && a.Condition // reachability has no condition
	return Hit{
		Kind: kind, Message: a.Message, Holds: holds, Details: string(a.Details),
		Place: fmt.Sprintf("%s:%d, in %s", path.Base(at.File), at.Line, cmp.Or(function, "no function")),
	}, true
}

// classify returns Hit.Kind. The type decides, since AssertRaw takes any label. A standard label only chooses among the kinds of
// its type, because packages assert and sdk do not send must_hit.
func classify(assertType, label string, mustHit bool) string {
	switch assertType {
	case "sometimes":
		return "Sometimes"
	case "always":
		if label != "AlwaysOrUnreachable" {
			return "Always"
		}
	case "reachability":
		if label == "Reachable" || mustHit && label != "Unreachable" {
			return "Reachable"
		}
		return "Unreachable"
	}
	return label
}
