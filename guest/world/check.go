package world

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The values of fields with a fixed choice.
var (
	restarts    = []string{"boot"}
	filesystems = []string{ext4Rules, posixRules}
	excuses     = []string{"disk", "majority"}
)

// Check says what is wrong with a world.
func (w *World) Check() error {
	if err := w.checkLayout(); err != nil {
		return err
	}
	w = w.resolve()
	if err := cmp.Or(w.checkGroups(), w.checkServices(), w.checkSettings()); err != nil {
		return err
	}
	if err := w.checkOperators(); err != nil { // it needs valid groups
		return err
	}
	if w.Workload.Program == "" && len(w.Workload.Args)+len(w.Workload.Env) > 0 {
		return w.errorAt("workload.program", "missing; for example: program: ./workload")
	}
	return cmp.Or(w.checkChoice("restart", w.Restart, restarts), w.checkChoice("filesystem", w.Filesystem, filesystems),
		w.checkOutput(), w.checkPanicRules(), w.checkFaults(), w.checkMaelstrom(), w.checkClients(), w.checkPrintedHistory())
}

// checkProgramPath reports the slips that the go command would explain in terms of its own.
func (w *World) checkProgramPath(field, dir, program string) error {
	file := joinPath(dir, program)
	_, missing := os.Stat(file)
	switch {
	case isPath(program) && missing != nil && !strings.Contains(program, "..."):
		return w.errorAt(field, "%s does not exist; name a main package relative to this file, for example: ./cmd/server", file)
	case missing == nil && strings.HasSuffix(program, ".go"):
		return w.errorAt(field, "%s is a file; name its package: %s", program, strings.TrimSuffix("./"+filepath.ToSlash(filepath.Dir(program)), "/."))
	case missing == nil && !isPath(program) && !isImportPath(dir, program):
		return w.errorAt(field, "a directory needs a leading dot: ./%s", program)
	}
	return nil
}

// isImportPath reports whether the go command finds a package of this name, as in a module that is named like a directory in it.
func isImportPath(dir, program string) bool {
	list := exec.Command("go", "list", "-find", "--", program)
	list.Dir = dir
	return list.Run() == nil
}

// checkChoice accepts the empty value, which stands for the default.
func (w *World) checkChoice(path, value string, choices []string) error {
	if value == "" || slices.Contains(choices, value) {
		return nil
	}
	return w.errorAt(path, "%q is unknown; the choices are: %s", value, strings.Join(choices, ", "))
}

var identifier = regexp.MustCompile(`^[\pL_][\pL\pN_]*(\[.+\])?$`)

func (w *World) checkOutput() error {
	for _, l := range w.Output {
		at := l.path + "."
		switch {
		case l.Match.Regexp == nil:
			return w.errorAt(at+"match", "missing; for example: match: became leader")
		case l.OneNode != "" && l.Match.NumSubexp() == 0:
			return w.errorAt(at+"one_node", `match needs a group around the value that only one node may print; for example: match: 'won term (\d+)'`)
		case l.Fact != "" && !identifier.MatchString(l.Fact):
			return w.errorAt(at+"fact", "%q is not an identifier; for example: fact: BecameLeader", l.Fact)
		case l.Role == nemesis.Emitter || l.Role != strings.TrimSpace(l.Role):
			return w.errorAt(at+"role", "%q is reserved, or has blanks around it; for example: role: leader", l.Role)
		}
		if err := w.checkChoice(at+"excuse", l.Excuse, excuses); err != nil {
			return err
		}
	}
	return nil
}

func (w *World) checkPanicRules() error {
	for i, rule := range w.AllowPanics {
		at := fmt.Sprintf("allow_panics[%d].excuse", i)
		if w.lines[at] == 0 && len(w.AllowPanics) == 1 { // a single rule needs no list
			at = "allow_panics.excuse"
		}
		if err := w.checkChoice(at, rule.Excuse, excuses); err != nil {
			return err
		}
	}
	return nil
}

func (w *World) checkFaults() error {
	f := w.Faults
	var errs []error
	for i, kind := range f.With {
		errs = append(errs, w.checkAddedFaultKind(fmt.Sprintf("faults.with[%d]", i), kind))
	}
	for i, kind := range f.Without {
		errs = append(errs, w.checkFaultKind(fmt.Sprintf("faults.without[%d]", i), kind))
	}
	for _, span := range []struct {
		path string
		ok   bool
	}{
		{"faults.calm", f.Calm >= 0 && f.Calm <= nemesis.MaxDuration-defaultFaultTime},
		{"faults.time", f.Time == 0 || f.Time >= leastFaultTime && f.Time <= nemesis.MaxDuration-f.Calm},
	} {
		if !span.ok {
			errs = append(errs, w.errorAt(span.path, "out of range: faults last at least %v, and together with calm at most %v; for example: 30s",
				leastFaultTime, nemesis.MaxDuration))
		}
	}
	return cmp.Or(errs...)
}

func (w *World) checkFaultKind(path, kind string) error {
	if kinds := nemesis.FaultNames(); !slices.Contains(kinds, kind) {
		kinds = slices.DeleteFunc(kinds, nemesis.IsModelOnly)
		return w.errorAt(path, "there is no fault %q; the kinds are: %s", kind, strings.Join(kinds, ", "))
	}
	return nil
}

// checkMaelstrom adds one field at a time, to learn which one the error is about.
func (w *World) checkMaelstrom() error {
	t := w.Maelstrom.Test
	if t.Workload == "" {
		return nil
	}
	if w.Clients.runWorkload() {
		return w.errorAt("clients.operations", "a Maelstrom workload brings its own clients; remove either clients or maelstrom")
	}
	if err := (maelstrom.Test{Workload: t.Workload}).Check(); err != nil {
		return w.errorAt("maelstrom.workload", "%v", err)
	}
	if err := (maelstrom.Test{Workload: t.Workload, Consistency: t.Consistency}).Check(); err != nil {
		return w.errorAt("maelstrom.consistency", "%v", err)
	}
	if err := t.Check(); err != nil {
		return w.errorAt("maelstrom.availability", "%v", err)
	}
	return nil
}

var (
	// placeholder does not match JSON, whose keys are quoted. In a path, any braces are a placeholder.
	placeholder       = regexp.MustCompile(`\{ ?[\pL_][\pL\pN_.-]* ?\}`)
	placeholderInPath = regexp.MustCompile(`\{[^{}"]*\}`)
	headerName        = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")
)

func (w *World) checkRequest(at string, kind *workload.Operation, q Request) error {
	known := listPlaceholders(kind)
	errs := []error{
		w.checkPlaceholders(at+w.fieldIfPresent(at, ".request"), placeholderInPath.FindAllString(q.Path, -1), known),
		w.checkPlaceholders(at+".body", placeholder.FindAllString(q.Body, -1), known),
	}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		if !headerName.MatchString(name) {
			return w.errorAt(at+".header."+name, "not a valid header name; for example: {Content-Type: text/plain}")
		}
		errs = append(errs, w.checkPlaceholders(at+".header."+name, placeholder.FindAllString(q.Header[name], -1), known))
	}
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	if _, err := q.buildRequest("host", kind, &workload.Request{Key: "a", Value: "v1", Old: "v2"}); err != nil {
		return w.errorAt(at, "%q is not a valid method and path; for example: PUT /keys/{key}", q.Method+" "+q.Path)
	}
	switch {
	case slices.Contains(known, "{value}") && q.Body != "" && !q.mentions("{value}"):
		return w.errorAt(at+".body", `the request never sends {value}; for example: body: '{"value": "{value}"}'`)
	case slices.Contains(known, "{old}") && !q.mentions("{old}"):
		return w.errorAt(at, "the request never sends {old}, the expected value; for example: PUT /keys/{key}?old={old}")
	case slices.Contains(known, "{to}") && !(q.mentions("{from}") && q.mentions("{to}") && q.mentions("{amount}")):
		return w.errorAt(at, "the request must send {from}, {to} and {amount}; for example: POST /transfer?from={from}&to={to}&amount={amount}")
	case kind.Returns > workload.Found:
		return w.checkAnswer(at+".answer", q)
	}
	return nil
}

// fieldIfPresent returns the suffix if the file has that field below path.
func (w *World) fieldIfPresent(path, suffix string) string {
	if w.lines[path+suffix] == 0 {
		return ""
	}
	return suffix
}

func (w *World) checkAnswer(at string, q Request) error {
	e := q.Extract
	if err := cmp.Or(w.checkPlaceholders(at, placeholder.FindAllString(q.Answer, -1), []string{"{key}", "{value}"}),
		w.checkPlaceholders(at+".json", placeholder.FindAllString(e.JSON, -1), []string{"{key}"})); err != nil {
		return err
	}
	switch {
	case e.JSON != "" && e.Regexp.Regexp != nil, q.Answer != "" && e.isSet(), e.Optional && !e.isSet():
		return w.errorAt(at, "needs exactly one of json and regexp; for example: answer: {json: value}")
	case e.Regexp.Regexp != nil && e.Regexp.NumSubexp() == 0:
		return w.errorAt(at+".regexp", `needs a group around the value; for example: regexp: 'value=(\w*)'`)
	case q.Answer != "" && strings.Count(q.Answer, "{value}") != 1:
		return w.errorAt(at, `must contain {value} once; for example: answer: '{"value":"{value}"}'`)
	}
	return nil
}

func (w *World) checkPlaceholders(path string, used, known []string) error {
	for _, name := range used {
		if !slices.Contains(known, name) {
			return w.errorAt(path, "%s is not a placeholder here; use %s", name, strings.Join(known, " or "))
		}
	}
	return nil
}
