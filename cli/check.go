package cli

import (
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/histories"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/sim"
)

func checkCommand(a *app.App) *cobra.Command {
	var models cmdline.Table
	for _, m := range histories.Models() {
		models.Add("  "+m.Name, m.Doc+also(m))
	}
	c := &cobra.Command{
		Use:   "check FILE --model MODEL [--format FORMAT] [--level LEVEL] [--initial VALUE] [--nil MEANING] [--linearizable] [--fifo] [--total N] [--negative] [--read-to-end] [--at-least-once] [--steps N] [--page FILE] [--out FILE] [--json]",
		Short: "Check a history that another tool recorded.",
		Long: `Check a history of client operations, recorded from any system, against a consistency model. FILE may be gzipped, or -
for standard input. It has one entry for each invocation and each completion, in order of occurrence, in one of four
formats:

  edn           Jepsen's: {:index 0, :type :invoke, :process 0, :f :read, :value nil}
  json          the same, as elle-cli reads it: {"index":0, "type":"invoke", "process":0, "f":"read", "value":null}
  csv           a table whose first row names the fields: index,time,type,process,f,value
  register-log  Jepsen's history.txt, or its log: 0  :invoke  :read  nil

Entries may be concatenated, in a list, or in the history field of a map. The type is invoke, ok, fail (the operation had
no effect) or info (it may have taken effect, or still may). Processes are numbers or names; a process with only info
entries is a nemesis and is ignored. Entries are ordered by index, else by time, else by position in the file, so
concatenated logs of several clients need times. In a model with several objects, the key is in a "key" field, or the
value is [key value]. A cas that fails without an error is taken to have found another value, unless reads also fail
that way. The string "4" differs from the number 4. A read with :final? true must not be stale.

The models and their operations:

` + models.String() + `
In the output, a step is an entry's index, or its position counted from 1, and n3 is process 3.

A million operations take about 1 GiB of memory, and transactions take more; a history that does not fit is rejected. An
entry may be up to 64 MiB long, and values may be nested 100 deep.

The verdict is unknown if nothing was checked, as in a set without any add, or if a search gave up.

Exit codes: 0 valid; 1 invalid or unknown; 2 the file cannot be read or is not a history of this model.`,
		Example: a.Examples(
			"check history.edn --model cas-register", "",
			"check history.json --model list-append --level snapshot-isolation", "a weaker isolation level",
			"check history.edn --model kv --level session", "a weaker consistency level",
			"check history.edn --model queue --fifo --json", "output for scripts",
			"check - --model bank --total 100 < history.edn", ""),
	}
	model := flags.New(c, "model", "MODEL", "the model to check against, from the list above", histories.FindModel)
	format := flags.New(c, "format", "FORMAT", "edn, json, csv or register-log (default: detected from the content)", flags.Named("format", histories.Formats(), func(f histories.Format) string { return string(f) }))
	level := flags.New(c, "level", "LEVEL", "list-append, rw-register: the isolation level (default strict-serializable); log: likewise (default read-committed; stronger levels also isolate sends); registers, kv, set, counters: eventual, session, sequential or linearizable", func(text string) (string, error) { return text, nil })
	initial := flags.New(c, "initial", "VALUE", "registers, kv: the initial value (default: absent); bank: each account's initial balance", func(text string) (string, error) { return text, nil })
	null := flags.New(c, "nil", "MEANING", "registers, kv: whether a read of nil means absent (the default) or unknown, as in Knossos",
		flags.Named("meaning of nil", []string{"absent", "unknown"}, func(text string) string { return text }))
	linearizable := flags.NewBool(c, "linearizable", "set: reads must not be stale")
	fifo := flags.NewBool(c, "fifo", "queue: elements must be dequeued in the order of their enqueues")
	total := flags.New(c, "total", "N", "bank: the sum of all balances (default: that of the first read)", wholeNumber)
	negative := flags.NewBool(c, "negative", "bank: accounts may be overdrawn")
	readToEnd := flags.NewBool(c, "read-to-end", "log: consumers read to the end, so a record that was never polled is lost")
	atLeastOnce := flags.NewBool(c, "at-least-once", "queue, log: allow duplicate delivery")
	steps := flags.New(c, "steps", "N", fmt.Sprintf("give up on a key after this many search steps (default %d)", histories.DefaultBudget),
		flags.Number(1, math.MaxInt32))
	page := flags.New(c, "page", "FILE", "linearizability models: write Porcupine's HTML visualization to this file", flags.Path)
	asJSON := flags.NewJSON(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) != 1:
			return fmt.Errorf("check takes one file, not %d", len(args))
		case !model.Given:
			known := collect.Join(histories.Models(), ", ", func(m *histories.Model) string { return m.Name })
			return fmt.Errorf("check needs --model MODEL; choose one of %s", known)
		}
		for _, flag := range []string{"level", "initial", "nil", "linearizable", "fifo", "total", "negative", "read-to-end", "at-least-once"} {
			if c.Flags().Changed(flag) && !slices.Contains(model.Value.Options, flag) {
				return fmt.Errorf("--%s applies to --model %s, not to %s", flag, heeding(flag), model.Value.Name)
			}
		}
		if _, err := wholeNumber(initial.Value); initial.Given && model.Value.Name == "bank" && err != nil {
			return fmt.Errorf("--initial: %w", err)
		}
		o := histories.Options{
			Format: format.Value, Level: checkers.StrictSerializable, Linearizable: linearizable.Value, FIFO: fifo.Value,
			Total: total.Value, HasTotal: total.Given, Negative: negative.Value, Budget: steps.Value,
			ReadToEnd: readToEnd.Value, AtLeastOnce: atLeastOnce.Value, Initial: initial.Value, NilUnknown: null.Value == "unknown",
		}
		if level.Given {
			if err := setLevel(&o, model.Value, level.Value); err != nil {
				return fmt.Errorf("--level: %w", err)
			}
		}
		return check(a, args[0], model.Value, o, page.Value, asJSON.Value)
	}
	return a.WithOut(c, app.OutRoute{Extension: ".html", Flag: page})
}

// setLevel sets the level of consistency or of isolation, whichever the model has.
func setLevel(o *histories.Options, m *histories.Model, name string) error {
	if !m.HasConsistencyLevels() {
		level, err := levelOf(name)
		o.Level, o.Isolated = level, level > checkers.ReadCommitted
		return err
	}
	level, err := flags.Named("consistency level", consistency.Levels(), consistency.Level.String)(name)
	if err == nil && o.Linearizable && level != consistency.Linearizable {
		return fmt.Errorf("%s contradicts --linearizable; give only one of them", name)
	}
	o.Consistency = name
	return err
}

// also are the other names of a model.
func also(m *histories.Model) string {
	if len(m.Also) == 0 {
		return ""
	}
	return "; also " + strings.Join(m.Also, ", ")
}

// heeding names the models that a flag is for.
func heeding(flag string) string {
	models := slices.DeleteFunc(histories.Models(), func(m *histories.Model) bool { return !slices.Contains(m.Options, flag) })
	list := collect.Join(models, ", ", func(m *histories.Model) string { return m.Name })
	if i := strings.LastIndex(list, ", "); i >= 0 {
		list = list[:i] + " or " + list[i+2:]
	}
	return list
}

func check(a *app.App, path string, m *histories.Model, o histories.Options, page string, asJSON bool) error {
	if err := app.CheckWritable("page", page, "history", path); err != nil {
		return err
	}
	file := os.Stdin
	if path != "-" {
		var err error
		if file, err = os.Open(path); err != nil {
			return err
		}
		defer file.Close()
	}
	info, err := file.Stat()
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return fmt.Errorf("%s is a directory; check takes a file", path)
	}
	done := func() {}
	if app.IsTerminal(a.Stderr) {
		o.Progress, done = readingBar(a.Stderr, info.Size())
	}
	h, r, err := histories.Check(file, m, o)
	done()
	if err != nil {
		return fmt.Errorf("%s: %s", path, harness.Printable(err.Error()))
	}
	if page != "" {
		if err := writeCheckedPage(page, path, m, h, r); err != nil {
			return err
		}
	}
	if r.Verdict != checkers.Valid {
		a.Escalate(app.ExitViolated)
	}
	if asJSON {
		return a.PrintJSON(checkedJSON(path, m, h, r))
	}
	return printChecked(a, path, m, h, r)
}

func writeCheckedPage(page, path string, m *histories.Model, h *histories.History, r checkers.Result) error {
	if h.Linear == nil {
		return fmt.Errorf("--page needs a linearizability check, such as --model register; %s as %s is checked differently", path, m.Name)
	}
	p := checkers.Page{Title: fmt.Sprintf("%s as %s: %s", path, m.Name, r.Verdict)}
	return app.WriteFile("page", page, func(w io.Writer) error { return p.Write(w, *h.Linear, h.Ops) })
}

// readingBar is a progress bar of a file that is read. It vanishes at the end.
func readingBar(w io.Writer, size int64) (tell func(int64), done func()) {
	if size == 0 {
		size = -1 // a pipe
	}
	bar := progressbar.NewOptions64(size, progressbar.OptionSetWriter(w), progressbar.OptionSetWidth(30), progressbar.OptionShowBytes(true),
		progressbar.OptionClearOnFinish(), progressbar.OptionSetDescription("reading"), progressbar.OptionThrottle(app.BarEvery))
	return func(n int64) { bar.Set64(n) }, func() { bar.Finish() }
}

func printChecked(a *app.App, path string, m *histories.Model, h *histories.History, r checkers.Result) error {
	verdict := r.Verdict.String()
	if r.Anomaly != "" {
		verdict += ": " + r.Anomaly
	}
	fmt.Fprintf(a.Stdout, "%s as %s: %s\n", path, m.Name, verdict)
	fmt.Fprintf(a.Stdout, "%s in %s of %s: %d ok, %d failed, %d of unknown outcome, %d never completed\n",
		app.Plural(len(h.Ops), "operation"), wording.Count(h.Entries, "entry", "entries"), h.Format,
		h.Count(sim.OK), h.Count(sim.Fail), h.Count(sim.Info), h.Count(sim.Pending))
	if r.Property != "" {
		fmt.Fprintln(a.Stdout, r.Property)
	}
	if r.Detail != "" {
		fmt.Fprintln(a.Stdout, harness.Printable(r.Detail))
	}
	for _, note := range h.Notes {
		fmt.Fprintln(a.Stdout, harness.Printable(note))
	}
	if level := h.StrongestLevel(); level != "" {
		fmt.Fprintln(a.Stdout, "strongest consistency level that holds:", level)
	}
	return nil // errors of writing are the sink's
}

type checkJSON struct {
	File       string         `json:"file"`
	Model      string         `json:"model"`
	Format     string         `json:"format"`
	Verdict    string         `json:"verdict"`
	Anomalies  []string       `json:"anomalies"` // by their names in the literature
	Property   string         `json:"property"`
	Detail     string         `json:"detail,omitempty"`          // the proof, or why it is unknown
	Notes      []string       `json:"notes,omitempty"`           // how the file was read, where it is out of the ordinary
	Strongest  string         `json:"strongest_level,omitempty"` // of consistency, that an invalid history satisfies
	Entries    int            `json:"entries"`
	Operations map[string]int `json:"operations"` // by outcome
	Concerned  []concernedOp  `json:"concerned"`  // at most mostConcerned, in order of invocation
}

type concernedOp struct {
	Process int    `json:"process"`
	Invoked uint64 `json:"invoked"` // the entry's index, or its number
	Ended   uint64 `json:"ended,omitempty"`
	Outcome string `json:"outcome"`
	Text    string `json:"text"`
}

// mostConcerned bounds a list that is otherwise as long as the history.
const mostConcerned = 100

func checkedJSON(path string, m *histories.Model, h *histories.History, r checkers.Result) checkJSON {
	j := checkJSON{File: path, Model: m.Name, Format: string(h.Format), Verdict: r.Verdict.String(), Anomalies: []string{},
		Property: r.Property, Detail: r.Detail, Notes: h.Notes, Strongest: h.StrongestLevel(), Entries: h.Entries, Operations: make(map[string]int), Concerned: []concernedOp{}}
	if r.Anomaly != "" {
		j.Anomalies = strings.Split(r.Anomaly, ", ")
	}
	for _, o := range []sim.Outcome{sim.OK, sim.Fail, sim.Info, sim.Pending} {
		j.Operations[o.String()] = h.Count(o)
	}
	for _, op := range r.Ops[:min(len(r.Ops), mostConcerned)] {
		text := fmt.Sprint(op.Input)
		if op.Output != nil {
			text += fmt.Sprintf(" → %v", op.Output)
		}
		j.Concerned = append(j.Concerned, concernedOp{int(op.Client), op.Call, op.Return, op.Outcome.String(), text})
	}
	return j
}

// levels are those of isolation, from the weakest on.
func levels() (all []checkers.Level) {
	for l := checkers.ReadUncommitted; l <= checkers.StrictSerializable; l++ {
		all = append(all, l)
	}
	return all
}

// levelOf is the level of a name; some have another one with elle, or in the literature. As no operation reads by a predicate,
// repeatable reads are serializable.
func levelOf(text string) (checkers.Level, error) {
	for name, others := range map[string][]string{
		"read-uncommitted":    {"PL-1"},
		"read-committed":      {"PL-2"},
		"snapshot-isolation":  {"PL-SI"},
		"serializable":        {"PL-3", "PL-2.99", "repeatable-read", "conflict-serializable"},
		"strict-serializable": {"PL-SS", "strong-serializable"},
	} {
		if slices.Contains(others, text) {
			text = name
		}
	}
	return flags.Named("isolation level", levels(), levelName)(text)
}

func levelName(l checkers.Level) string { return strings.ReplaceAll(l.String(), " ", "-") }

func wholeNumber(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a whole number", text)
	}
	return n, nil
}
