package build

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A native program gets its switch points from changes to the standard library. None of them moves a line, so stacks match the
// release's source.

// nativePatches connect the scheduler to _native/runtime.
var nativePatches = []patch{
	{"runtime/runtime2.go", regexp.MustCompile(`\tcoroarg +\*coro`), "$0; seedbed seedbedGoroutine"},
	{"runtime/proc.go", regexp.MustCompile(`fn := main_main`), "seedbedAttach(); $0"},
	{"runtime/proc.go", regexp.MustCompile(`func casgstatus\(gp \*g, oldval, newval uint32\) {`), "$0 seedbedTrackStatus(gp, oldval, newval)"},
	{"runtime/proc.go", regexp.MustCompile(`if gp.lockedm != 0 {\s+// Hands off`), "if seedbedParksOnWake(gp) { goto top }; $0"},
	{"runtime/proc.go", regexp.MustCompile(`if pp.schedtick%61 == 0`), "if gp := seedbedResumeStarved(); gp != nil { return gp, false, false }; $0"},
	{"runtime/proc.go", regexp.MustCompile(`if mp.spinning \|\| 2\*`), "if gp := seedbedResume(&pollUntil); gp != nil { return gp, false, false }; $0"},
	// A parked goroutine is work: some thread must look for it, and it is no deadlock.
	{"runtime/proc.go", regexp.MustCompile(`(?s)func handoffp\(.*?if !runqempty\(pp\)`), "$0 || seedbed.parked > 0"},
	{"runtime/proc.go", regexp.MustCompile(`func checkdead\(\) {`), "$0 if seedbed.parked > 0 { return }"},
	{"runtime/stack.go", regexp.MustCompile(`\tgopreempt_m\(gp\)`), "seedbedReachCall(gp, morebuf.pc); $0"},
	{"runtime/time.go", regexp.MustCompile(`\tf\(arg, seq, delay\)`), "seedbed.timerFired = getg() == getg().m.g0; $0; seedbed.timerFired = false"},

	// To the race detector, a read follows all earlier writes to any descriptor, and Pool.Get follows a Put. On one CPU, those edges
	// would order nearly all handlers of a server.
	{"syscall/syscall_unix.go", regexp.MustCompile(`race.Acquire\(unsafe.Pointer\(&ioSync\)\)`), "$0; seedbedAfterIO()"},
	{"sync/pool.go", regexp.MustCompile(`runtime_randn\(4\) == 0`), "$0 || seedbedBypassesPools()"},

	{"runtime/race_amd64.s", regexp.MustCompile(`TEXT\s+(racefuncenter<>|runtime·race(read|write)pc)\(SB\).*`), "$0" + countHistory},

	// The implementations of sync/atomic make room for wrappers; see wrapDeclaration.
	{"sync/atomic/asm.s", regexp.MustCompile(`TEXT ·`), "${0}stock"},
	{"runtime/race_amd64.s", atomicSymbol, "${1}stock$2"},
	{"runtime/race.go", atomicSymbol, "${1}stock$2"},
	{"runtime/atomic_pointer.go", atomicSymbol, "${1}stock$2"},
}

// countHistory fails a goroutine's next stack check once seedbedHistoryLeft has run out.
const countHistory = `; DECQ runtime·seedbedHistoryLeft(SB); JGT 5(PC); MOVQ g_m(R14), R13; CMPQ m_curg(R13), R14; JNE 2(PC)` +
	`; MOVQ $$const_seedbedStackPreempt, g_stackguard0(R14)`

var atomicSymbol = regexp.MustCompile(`(sync[/∕]atomic[.·])([A-Z])`)

// operations lists the functions that begin with a switch point, by their names as nameOf has them.
var operations = []struct {
	files string
	names *regexp.Regexp
}{
	{"runtime/chan.go", regexp.MustCompile(`^(chansend1|chanrecv[12]|selectnb(send|recv)|closechan|chanlen)$`)},
	{"runtime/select.go runtime/proc.go", regexp.MustCompile(`^(selectgo|newproc)$`)},
	{"sync/mutex.go sync/rwmutex.go sync/cond.go sync/waitgroup.go sync/once.go sync/map.go sync/pool.go", exportedMethod},
	{"sync/atomic/type.go sync/atomic/value.go io/pipe.go time/sleep.go time/tick.go", exportedMethod},
	{"sync/atomic/doc.go sync/atomic/doc_64.go", regexp.MustCompile(`^[A-Z]`)},
	{"context/context.go", regexp.MustCompile(`^\(\*(cancel|timer)Ctx\)\.(Done|Err|cancel)$`)},
}

var (
	exportedMethod = regexp.MustCompile(`^\(\*[A-Z].*\)\.[A-Z]`)
	// releasingOperation matches the operations that also end with a switch point, because they may let another goroutine proceed.
	releasingOperation = regexp.MustCompile(
		`(^|\.)(R?Unlock|Signal|Broadcast|Put|Store|Swap|CompareAndSwap|Add|And|Or|Delete|Do$|cancel|chansend|chanrecv|select|closechan|newproc)|Group\)\.(Done|Go)`)
)

// hookedPackages get hookDeclarations.
var hookedPackages = strings.Fields("context io sync sync/atomic syscall time")

const hookDeclarations = `package %s

import _ "unsafe"

//go:linkname seedbedBefore runtime.seedbedBefore
//go:noescape
func seedbedBefore(object any)

//go:linkname seedbedAfter runtime.seedbedAfter
//go:noescape
func seedbedAfter(object any)

//go:linkname seedbedAfterIO runtime.seedbedAfterIO
func seedbedAfterIO()

//go:linkname seedbedBypassesPools runtime.seedbedBypassesPools
func seedbedBypassesPools() bool
`

// overlayNativeLibrary returns the file for -overlay.
func (p *preparation) overlayNativeLibrary() (string, error) {
	o := newOverlay()
	if err := p.applyPatches(o, nativePatches); err != nil {
		return "", err
	}
	for _, group := range operations {
		for file := range strings.FieldsSeq(group.files) {
			if err := p.hookOperations(o, file, group.names); err != nil {
				return "", err
			}
		}
	}
	for _, pkg := range hookedPackages {
		o.putFile(p.releaseFile(pkg+"/seedbed_hooks.go"), fmt.Appendf(nil, hookDeclarations, path.Base(pkg)))
	}
	if err := p.addStandardRoots(o); err != nil {
		return "", err
	}
	if err := p.addToLibrary(o, []string{"_native"}); err != nil {
		return "", err
	}
	return o.writeJSON(p.cache)
}

// addStandardRoots gives the runtime the top directories of the standard library, by which it recognizes user code.
func (p *preparation) addStandardRoots(o *overlay) error {
	entries, err := os.ReadDir(p.releaseFile("."))
	var roots []string
	for _, entry := range entries {
		if entry.IsDir() {
			roots = append(roots, entry.Name())
		}
	}
	o.putFile(p.releaseFile("runtime/seedbed_roots.go"), fmt.Appendf(nil, "package runtime\n\nvar seedbedStandardRoots = %#v\n", roots))
	return err
}

func (p *preparation) hookOperations(o *overlay, file string, names *regexp.Regexp) error {
	source, err := p.readReleaseFile(o, file)
	if err != nil {
		return err
	}
	tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	editor := sourceEditor{text: slices.Clone(source), start: tree.FileStart}
	for _, d := range slices.Backward(tree.Decls) {
		f, ok := d.(*ast.FuncDecl)
		switch {
		case !ok || !names.MatchString(nameOf(f)):
		case f.Body == nil:
			editor.wrapDeclaration(f)
		default:
			editor.hookFunction(f)
		}
	}
	if slices.Equal(editor.text, source) {
		return &ReleaseError{Release: p.release, Missing: names.String() + " in " + file}
	}
	o.putFile(p.releaseFile(file), editor.text)
	return nil
}

// sourceEditor changes a parsed file from its end to its start, so that positions stay valid.
type sourceEditor struct {
	text  []byte
	start token.Pos
}

func (e *sourceEditor) replace(from, to token.Pos, text string) {
	e.text = slices.Replace(e.text, int(from-e.start), int(to-e.start), []byte(text)...)
}

func (e *sourceEditor) insert(at token.Pos, text string) { e.replace(at, at, text) }

// noInline keeps an operation's frame, from which a hook finds the caller.
const noInline = "//go:noinline"

func (e *sourceEditor) hookFunction(f *ast.FuncDecl) {
	object := findObject(f)
	if releasingOperation.MatchString(nameOf(f)) {
		after := "; seedbedAfter(" + object + ");"
		if last, returns := f.Body.List[len(f.Body.List)-1].(*ast.ReturnStmt); returns && len(last.Results) > 0 {
			results := formatResultNames(f)
			e.insert(last.End(), after+"return "+results)
			e.replace(last.Pos(), last.Results[0].Pos(), results+" := ")
		} else if f.Type.Results == nil {
			e.insert(f.Body.Rbrace, after)
		}
	}
	e.insert(f.Body.Lbrace+1, "seedbedBefore("+object+");")
	// The directive takes the place of the comment's first line, or else of the blank line.
	if f.Doc == nil {
		e.insert(f.Pos()-1, noInline)
	} else if first := f.Doc.List[0]; strings.HasPrefix(first.Text, "// ") {
		e.replace(first.Pos(), first.End(), noInline)
	}
}

// wrapDeclaration renames a function without a body, and appends one of its name that has the hooks.
func (e *sourceEditor) wrapDeclaration(f *ast.FuncDecl) {
	var arguments []string
	for _, field := range f.Type.Params.List {
		for _, name := range field.Names {
			arguments = append(arguments, name.Name)
		}
	}
	results := formatResultNames(f)
	body := fmt.Sprintf("stock%s(%s)", f.Name, strings.Join(arguments, ", "))
	if results != "" {
		body = results + " := " + body
	}
	if releasingOperation.MatchString(f.Name.Name) {
		body += "; seedbedAfter(" + arguments[0] + ")"
	}
	signature := strings.TrimPrefix(types.ExprString(f.Type), "func")
	e.text = fmt.Appendf(e.text, "\n%s\nfunc %s%s { seedbedBefore(%s); %s; return %s }\n", noInline, f.Name, signature, arguments[0], body, results)
	e.insert(f.Name.Pos(), "stock")
}

func formatResultNames(f *ast.FuncDecl) string {
	var names []string
	for i := range f.Type.Results.NumFields() {
		names = append(names, fmt.Sprint("result", i))
	}
	return strings.Join(names, ", ")
}

// findObject returns an expression for the lock, variable or channel that an operation uses.
func findObject(f *ast.FuncDecl) string {
	if f.Recv != nil && len(f.Recv.List[0].Names) > 0 {
		return f.Recv.List[0].Names[0].Name
	}
	for _, field := range f.Type.Params.List {
		if types.ExprString(field.Type) == "*hchan" {
			return field.Names[0].Name
		}
	}
	return "nil"
}
