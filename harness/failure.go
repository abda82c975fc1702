package harness

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Failure is a run that did not end as expected, together with a second run of its plan, recorded and deeply hashed.
type Failure struct {
	First, Again Result
	Divergence   *Divergence // nil if both runs, and a third, were the same
	Trace        []byte      // of the second run: a trace file
	Note         string      // see Scenario.Annotate; may be empty
}

// Divergence says where runs of one plan came apart: a determinism failure, which makes all else they say worthless.
type Divergence struct {
	Step     uint64 // the first that differs; 0 if there is none to show
	One, Two string // that step in either recorded run
	Why      string // there is none, or the system call of a native program that differs before it
}

func (d *Divergence) String() string {
	switch {
	case d.Step == 0, d.Why != "":
		return d.Why
	case d.One == d.Two:
		return fmt.Sprintf("step %d differs in data that is not printed, or in earlier disk writes: %s", d.Step, d.One)
	}
	return fmt.Sprintf("step %d differs: %s; in the second run: %s", d.Step, d.One, d.Two)
}

// Confirm runs a failed run's plan again, twice, and tells whether they were the same run.
func (s *Scenario) Confirm(first *Result) (*Failure, error) {
	f := &Failure{First: *first}
	o := Options{MaxSteps: first.maxSteps}
	if first.Stopped {
		o.UntilStep = first.Steps
	}
	var file bytes.Buffer
	var recording hashing
	again, err := s.recordRun(first.Plan, o, &file, &recording)
	if err != nil {
		return nil, err
	}
	f.Again, f.Trace = *again, file.Bytes()
	var other bytes.Buffer
	comparing := hashing{calls: recording.calls.newComparison()}
	third, err := s.recordRun(first.Plan, o, &other, &comparing)
	if err != nil {
		return nil, err
	}
	switch {
	case again.DeepHash != third.DeepHash || again.Hash != third.Hash:
		f.Divergence, err = findDivergence(recording.hashes, comparing.hashes, f.Trace, other.Bytes())
		if err == nil {
			comparing.calls.explainDivergence(f.Divergence, func(id sim.NodeID) string { return s.nodeName(first.Plan, id) })
		}
	case again.Hash != first.Hash || again.Steps != first.Steps:
		f.Divergence = &Divergence{Why: fmt.Sprintf("the first run had hash %016x after %d steps, but two replays of its plan had %016x after %d: "+
			"state leaks from one run into the next", first.Hash, first.Steps, again.Hash, again.Steps)}
	case s.Annotate != nil && first.Verdict == checkers.Invalid:
		f.Note = s.Annotate(first)
	}
	return f, err
}

// Record runs a plan, deeply hashed, and writes its trace to w.
func (s *Scenario) Record(p nemesis.Plan, o Options, w io.Writer) (*Result, error) {
	return s.recordRun(p, o, w, nil)
}

// recordHashes is Record; it also returns the deep hash after each step.
func (s *Scenario) recordHashes(p nemesis.Plan, o Options, w io.Writer) (*Result, []uint64, error) {
	var h hashing
	r, err := s.recordRun(p, o, w, &h)
	return r, h.hashes, err
}

// recordRun is Record; what it records goes by way of h, unless that is nil.
func (s *Scenario) recordRun(p nemesis.Plan, o Options, w io.Writer, h *hashing) (*Result, error) {
	plan, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}
	rec, err := event.NewRecorder(w, trace.Header{
		Seed: p.Seed, Scenario: s.Name, Plan: plan, Names: s.NodeNames(p), Words: s.Words, Build: trace.ThisBuild(),
	})
	if err != nil {
		return nil, err
	}
	o.Observer, o.Deep = rec, true
	if h != nil {
		h.Observer, o.Observer = rec, h
		started := o.Started
		o.Started = func(w *sim.World) {
			h.world = w
			if started != nil {
				started(w)
			}
		}
	}
	r := s.Run(p, o)
	if r.Err != nil {
		return nil, r.Err
	}
	outcome := trace.Outcome{
		Virtual: r.Virtual, Hash: r.Hash, DeepHash: r.DeepHash, Verdict: r.Line(), Property: r.Property, Detail: r.Detail, Step: r.Step, Node: r.Node,
	}
	for i, op := range r.Ops {
		if i < mostShown-1 || i == len(r.Ops)-1 { // the last one tells readers when the violation is complete
			outcome.Ops = append(outcome.Ops, op.Call)
		}
	}
	return &r, rec.Close(outcome)
}

// mostShown bounds the operations of a violation that a recording names.
const mostShown = 8

// CompareCopies runs a plan with messages shared and with messages deep-copied. It returns nil if the runs are the same:
// then nobody changed a message after it was sent.
func (s *Scenario) CompareCopies(p nemesis.Plan) (*Divergence, error) {
	if s.Run(p, Options{Deep: true}).DeepHash == s.Run(p, Options{Deep: true, Copy: true}).DeepHash {
		return nil, nil
	}
	var shared, copied bytes.Buffer
	_, a, err := s.recordHashes(p, Options{}, &shared)
	if err != nil {
		return nil, err
	}
	_, b, err := s.recordHashes(p, Options{Copy: true}, &copied)
	if err != nil {
		return nil, err
	}
	return findDivergence(a, b, shared.Bytes(), copied.Bytes())
}

// clientNames calls clients c1, c2, …
func clientNames(p nemesis.Plan) map[sim.NodeID]string {
	m := make(map[sim.NodeID]string, p.Clients)
	for i := 1; i <= p.Clients; i++ {
		m[p.ClientNode(i)] = fmt.Sprintf("c%d", i)
	}
	return m
}

// hashing is an observer that keeps the deep hash after each step.
type hashing struct {
	sim.Observer
	world  *sim.World
	hashes []uint64
	calls  callLog
}

func (h *hashing) Step(s *sim.Step) {
	h.hashes = append(h.hashes, h.world.DeepHash())
	h.Observer.Step(s)
}

// ObserveFile implements fileop.Observer.
func (h *hashing) ObserveFile(id sim.NodeID, e fileop.Event) {
	if files, ok := h.Observer.(fileop.Observer); ok {
		files.ObserveFile(id, e)
	}
}

// findDivergence finds the first step in which two recorded runs differ.
func findDivergence(a, b []uint64, traceA, traceB []byte) (*Divergence, error) {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	if n == len(a) && n == len(b) {
		return &Divergence{Why: fmt.Sprintf("all %d steps are identical, but the disk writes after the last step differ", n)}, nil
	}
	d := &Divergence{Step: uint64(n + 1)}
	var err error
	if d.One, err = stepText(traceA, d.Step); err != nil {
		return nil, err
	}
	if d.Two, err = stepText(traceB, d.Step); err != nil {
		return nil, err
	}
	return d, nil
}

func stepText(file []byte, n uint64) (string, error) {
	r, err := trace.Open(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return "", err
	}
	for s, err := range r.Window(n, n) {
		if err != nil {
			return "", err
		}
		var b strings.Builder
		s.Changes = nil
		err := trace.Print(&b, r.Header(), trace.Steps(s))
		return strings.Join(strings.Fields(b.String()), " "), err
	}
	return "the run had ended", nil
}

// mostPrinted is how many bytes of a text are printed.
const mostPrinted = 64 << 10

// Printable is a text without what may trick a terminal or a CI runner, cut at 64 KiB: a panic, or a file from elsewhere, may say anything.
func Printable(text string) string {
	if len(text) > mostPrinted {
		text = strings.ToValidUTF8(text[:mostPrinted], "") + "…"
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r) {
			return unicode.ReplacementChar
		}
		return r
	}, logline.EscapeCommands(text))
}

// Line is the verdict in one line.
func (r *Result) Line() string {
	detail, _, _ := strings.Cut(r.Detail, "\n")
	switch {
	case r.Verdict == checkers.Valid:
		return "valid"
	case r.Property == "":
		return r.Verdict.String() + ": " + detail
	case detail == "":
		return r.Verdict.String() + " " + r.Property
	}
	return r.Verdict.String() + " " + r.Property + ": " + detail
}

// shown is how many steps of a failure's past are printed.
const shown = 14

// Write prints the failure: what broke, when, the steps that led there, the faults until then, and how to repeat it.
func (f *Failure) Write(w io.Writer, again string) error {
	r := &f.Again
	if f.Divergence != nil {
		fmt.Fprintf(w, "--- DETERMINISM: %s  seed=%d  %s\n", r.Scenario, r.Plan.Seed, f.Divergence)
		_, err := fmt.Fprintf(w, "  again: %s\n", again)
		return err
	}
	place := ""
	if r.Step > 0 {
		place = fmt.Sprintf(" step=%d at=%s", r.Step, r.At)
	}
	label := "FAIL"
	if r.Verdict == checkers.Unknown {
		label = "UNKNOWN"
	}
	headline, rest, _ := strings.Cut(r.Detail, "\n")
	if r.Property != "" {
		headline = r.Property + ": " + headline
	}
	fmt.Fprintf(w, "--- %s: %s  seed=%d%s  %s\n", label, r.Scenario, r.Plan.Seed, place, headline)
	if rest != "" {
		fmt.Fprintf(w, "  %s\n", strings.ReplaceAll(strings.TrimRight(rest, "\n"), "\n", "\n  "))
	}
	if f.Note != "" {
		fmt.Fprintf(w, "  %s\n", strings.ReplaceAll(f.Note, "\n", "\n  "))
	}
	if r.Stack != "" {
		fmt.Fprintf(w, "  %s\n", strings.ReplaceAll(handlerStack(r.Stack), "\n", "\n  "))
	}
	if r.Step > 0 {
		if err := f.WriteLast(w, r.Step); err != nil {
			return err
		}
	}
	faults, err := f.listFaults()
	if err != nil {
		return err
	}
	if s := r.Plan.Preemption; s != nil {
		fmt.Fprintf(w, "  preemption: %s\n", strings.ReplaceAll(Printable(s.String()), "\n", "\n  "))
	}
	if faults != "" {
		fmt.Fprintf(w, "  faults so far: %s\n", faults)
	}
	_, err = fmt.Fprintf(w, "  again: %s\n", again)
	return err
}

// WriteLast prints the last steps of a step's causal past, see [sim.Causal], and the step itself.
func (f *Failure) WriteLast(w io.Writer, step uint64) error {
	file, err := trace.Open(bytes.NewReader(f.Trace), int64(len(f.Trace)))
	if err != nil {
		return err
	}
	last, err := lastCausalSteps(file, step, shown)
	if err != nil {
		return err
	}
	trimLogs(last)
	var b bytes.Buffer
	if err := trace.Print(&b, file.Header(), trace.Steps(last...)); err != nil {
		return err
	}
	for line := range strings.Lines(b.String()) {
		fmt.Fprint(w, "  ", line)
	}
	return nil
}

// maxLogLines is enough for the longest burst that a trace keeps of one step, such as a dump of all goroutines.
const maxLogLines = 150

// trimLogs keeps the latest maxLogLines of the steps' logs, and notes the omissions.
func trimLogs(steps []trace.Step) {
	room := maxLogLines
	for i, s := range slices.Backward(steps) {
		if omitted := len(s.Logs) - room; omitted > 1 {
			note := trace.Log{Node: s.Logs[0].Node, Text: fmt.Sprintf("(%d lines omitted)", omitted)}
			steps[i].Logs = append([]trace.Log{note}, s.Logs[omitted:]...)
		}
		room = max(room-len(s.Logs), 0)
	}
}

// searched bounds the end of a causal past in which the steps that are printed are looked for.
const searched = 4096

// lastCausalSteps returns the last n steps of the causal past of a step that say something, and the step itself. Syncs say little, and
// so does what goes on in the background, but for what brought a fact about.
func lastCausalSteps(file *trace.Reader, step uint64, n int) ([]trace.Step, error) {
	causal, err := file.Causal()
	if err != nil {
		return nil, err
	}
	h := file.Header()
	background := h.Background()
	var steps []event.Event
	for s, err := range event.Window(file, 0, step) {
		if err != nil {
			return nil, err
		}
		if s.N != step && (s.Kind == sim.KindSync || !causal.Before(s.N, step)) {
			continue
		}
		if steps = append(steps, s); len(steps) == 2*searched {
			steps = slices.Delete(steps, 0, searched)
		}
	}
	last := make([]trace.Step, 0, n)
	told := make(map[uint64]bool) // handlers whose facts are
	for _, s := range slices.Backward(steps) {
		if len(last) == n {
			break
		}
		if s.N != step && !told[s.N] && background(&s.Step) {
			continue
		}
		if s.Kind == sim.KindFact {
			told[s.Cause] = true
		}
		s.Logs = omitRoutineFileEvents(&s)
		last = append(last, s.Step)
	}
	slices.Reverse(last)
	return last, nil
}

func omitRoutineFileEvents(e *event.Event) (logs []trace.Log) {
	for i, file := range e.Files {
		if file == nil || file.IsTrouble() {
			logs = append(logs, e.Logs[i])
		}
	}
	return logs
}

// A failure lists the latestFaults before the violation. It adds earlier ones that overlap the violation, up to mostFaults in all.
const latestFaults, mostFaults = 12, 40

// listFaults lists the faults that took effect before the violation, with the times at which they did.
func (f *Failure) listFaults() (string, error) {
	if len(f.Trace) == 0 {
		return "", nil
	}
	file, err := trace.Open(bytes.NewReader(f.Trace), int64(len(f.Trace)))
	if err != nil {
		return "", err
	}
	marks, err := collectMarks(file, &f.Again.Plan)
	if err != nil {
		return "", err
	}
	from, to := f.Again.violationSteps()
	marks = slices.DeleteFunc(marks, func(m checkers.Mark) bool { return m.Row != faultRow || m.From.Step > to })
	slices.SortStableFunc(marks, func(a, b checkers.Mark) int { return cmp.Compare(b.From.Step, a.From.Step) })
	var list []string
	for i, m := range marks {
		if i < latestFaults || m.To.Step >= from && len(list) < mostFaults {
			list = append(list, fmt.Sprintf("%s %s", m.From.At, m.Text))
		}
	}
	if n := len(marks) - len(list); n > 0 {
		list = append(list, fmt.Sprintf("(%d earlier)", n))
	}
	slices.Reverse(list)
	return Printable(strings.Join(list, "   ")), nil
}

// violationSteps are the first and the last step of the violation. One that is found after the run lasts as long as the
// operations that show it; without such operations it is at the end of the run.
func (r *Result) violationSteps() (from, to uint64) {
	if r.Step > 0 || len(r.Ops) == 0 {
		step := cmp.Or(r.Step, r.Steps)
		return step, step
	}
	from = r.Steps
	for _, op := range r.Ops {
		from, to = min(from, op.Call), max(to, op.Call)
		if op.Outcome == sim.OK || op.Outcome == sim.Fail { // a timeout shows nothing
			to = max(to, op.Return)
		}
	}
	return from, to
}

// handlerStack cuts a panic's stack to the handler, Build or Judge: from the panic down to the engine.
func handlerStack(stack string) string {
	lines := strings.Split(stack, "\n")
	if i := slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, "panic(") }); i >= 0 && i+2 < len(lines) {
		lines = lines[i+2:]
	}
	if i := slices.IndexFunc(lines, func(l string) bool {
		return strings.Contains(l, "/sim.(*incarnation)") || strings.Contains(l, "/harness.(*Run).catchPanic")
	}); i > 0 {
		lines = lines[:i]
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}
