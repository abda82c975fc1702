//go:build wasip1 || seedbed

package assert

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

// world is where the nodes of a simulated world listen. It is nil elsewhere.
var world, _ = os.OpenFile("/dev/seedbed", os.O_WRONLY, 0)

// told has the outcomes that the world has heard of: it needs to be told once.
var told sync.Map

type outcome struct {
	display, message string
	condition        bool
}

// repeats counts violations that were told again. A world ends at the first one, but tests go on, and each test that violates an
// assertion must fail. The limit keeps a violation in a loop from flooding the run.
var repeats atomic.Int64

const mostRepeats = 10_000

// assertion is in the form that the Antithesis SDK gives it.
type assertion struct {
	Hit       bool            `json:"hit"`
	Type      string          `json:"assert_type"`
	Display   string          `json:"display_type"`
	Message   string          `json:"message"`
	Condition bool            `json:"condition"`
	Location  location        `json:"location"`
	Details   json.RawMessage `json:"details,omitempty"`
}

type location struct {
	Function string `json:"function"`
	File     string `json:"file"`
	Line     int    `json:"begin_line"`
}

func tell(kind, display string, condition bool, message string, details map[string]any) {
	if world == nil {
		return
	}
	violated := !condition && kind != "sometimes"
	if _, known := told.LoadOrStore(outcome{display, message, condition}, true); known && (!violated || repeats.Add(1) > mostRepeats) {
		return
	}
	a := assertion{Hit: true, Type: kind, Display: display, Message: message, Condition: condition}
	const caller = 2
	if pc, file, line, ok := runtime.Caller(caller); ok {
		name := runtime.FuncForPC(pc).Name()
		a.Location = location{name[strings.LastIndexByte(name, '/')+1:], file, line}
	}
	if len(details) > 0 {
		text, err := json.Marshal(details)
		if err != nil {
			text, _ = json.Marshal(fmt.Sprint(details))
		}
		a.Details = text
	}
	line, _ := json.Marshal(map[string]assertion{"antithesis_assert": a}) // it has nothing that cannot be written
	_, _ = world.Write(append(line, '\n'))
}
