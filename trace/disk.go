package trace

import (
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/sim"
)

// ObserveFile adds a file operation of a real program, or its loss in a crash, to the last step. The engine calls it.
//
// Deprecated: For seedbed's own use. A Recorder that is a world's Observer gets these events by itself.
func (r *Recorder) ObserveFile(id sim.NodeID, e fileop.Event) {
	left := r.fileEvents.Take(e)
	if left < 0 {
		return
	}
	text := "… more file events"
	if left > 0 {
		text = e.String()
	}
	p := &r.diff.printer
	p.begin(MaxText)
	p.addEscaped(text)
	r.batch.log(Log{Node: id, Disk: true}.storedNode(), p.text(MaxText))
}

// storedNode is the node of a line in a frame. A file event has its complement, so no output of a program can pass for one.
func (l Log) storedNode() sim.NodeID {
	if l.Disk {
		return ^l.Node
	}
	return l.Node
}

func newLog(stored sim.NodeID, text string) Log {
	if stored < 0 {
		return Log{Node: ^stored, Text: text, Disk: true}
	}
	return Log{Node: stored, Text: text}
}

// jsonFileEvent has the text alone if that was cut.
type jsonFileEvent struct {
	jsonLog
	*fileop.Event
}

func newJSONFileEvent(l jsonLog) jsonFileEvent {
	if e, ok := fileop.Parse(l.Text); ok {
		return jsonFileEvent{l, &e}
	}
	return jsonFileEvent{jsonLog: l}
}
