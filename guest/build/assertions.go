package build

import (
	"fmt"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// An Assertion is one that some run must come to, and that a program makes by package assert or the Antithesis SDK.
type Assertion struct {
	Kind    string // Always, Sometimes or Reachable; in Program.Tripwires, Unreachable or AlwaysOrUnreachable
	Message string
}

func (a Assertion) mustBeReached() bool {
	return a.Kind != "Unreachable" && a.Kind != "AlwaysOrUnreachable"
}

const (
	sdk = "github.com/antithesishq/antithesis-sdk-go/assert"
	// Releases of the SDK differ in whether assertions are on by default. Each knows one of these build tags.
	sdkOn, sdkOff = "enable_antithesis_sdk", "no_antithesis_sdk"
)

// asserting are the packages whose functions are assertions.
var asserting = []string{"github.com/seedbed-sim/seedbed/assert", "github.com/seedbed-sim/seedbed/sdk", sdk}

// findAssertions lists the assertions with constant messages whose calls are in the linked program. For tests it lists only those
// of the tested module, as tests need not cover their dependencies. own are those in the package that is built.
func (p *preparation) findAssertions(file string) (found, own []Assertion, err error) {
	var program *linkedProgram // is read if there is a call to look for
	sources := newSources(p.packages)
	for _, l := range p.packages {
		imports := slices.ContainsFunc(l.Imports, func(i string) bool { return slices.Contains(asserting, i) })
		if !imports || slices.Contains(asserting, l.path()) || p.tests && l.modulePath() != p.main.modulePath() {
			continue
		}
		for _, c := range sources.assertionCalls(l) {
			if program == nil {
				if program, err = readLinked(file); err != nil {
					return nil, nil, err
				}
			}
			// Live code may share its line with a dead call, but then the message is gone.
			linked := program.hasString(c.Message) && program.hasLine(l.trimmedPath(c.file), c.line)
			if !linked || c.table != "" && !p.usesTable(program, l, c.table) {
				continue
			}
			found = collect.AppendUnique(found, c.Assertion)
			if l.Dir == p.dirOfTests && c.mustBeReached() && !slices.Contains(own, c.Assertion) {
				own = append(own, c.Assertion)
			}
		}
	}
	return found, own, nil
}

// usesTable reports whether linked code names a package-level map. The linker keeps the closures in such a map even if nothing uses it.
func (p *preparation) usesTable(program *linkedProgram, owner *listed, table string) bool {
	use := regexp.MustCompile(`\b` + table + `\b`)
	declaration := regexp.MustCompile(`^\s*(var\s+)?` + table + `\b[^=(]*=\s*map\[`)
	for _, l := range p.packages {
		if l != owner && !(token.IsExported(table) && slices.Contains(l.Imports, owner.ImportPath)) {
			continue
		}
		for _, file := range l.GoFiles {
			source, _ := os.ReadFile(filepath.Join(l.Dir, file)) // a file that cannot be read proves no use
			for i, line := range strings.Split(string(source), "\n") {
				if use.MatchString(line) && !declaration.MatchString(line) && program.hasLine(l.trimmedPath(file), i+1) {
					return true
				}
			}
		}
	}
	return false
}

// trimmedPath is the name that -trimpath gives a file of the package, without the module's version.
func (l *listed) trimmedPath(file string) string {
	if l.path() == l.ForTest+"_test" {
		return path.Join(l.ForTest, file)
	}
	return path.Join(l.path(), file)
}

// lacksSDKTag reports whether the user's own code asserts with the Antithesis SDK, and those assertions are compiled out although
// no tag asks for that.
func (p *preparation) lacksSDKTag() bool {
	compiledOut := func(l *listed) bool { return l.path() == sdk && slices.Contains(l.GoFiles, "assert_noop.go") }
	asserts := func(l *listed) bool {
		return l.Module != nil && l.Module.Version == "" && slices.Contains(l.Imports, sdk)
	}
	return !strings.Contains(p.tags, sdkOff) && slices.ContainsFunc(p.packages, compiledOut) && slices.ContainsFunc(p.packages, asserts)
}

// enableSDK keeps assertions from passing unchecked. Tests get the SDK's tag and are listed again. A program's tags are part of its
// world, on which its plans depend, so it only gets a warning.
func (p *preparation) enableSDK(list func() error) error {
	switch {
	case !p.lacksSDKTag():
	case p.tests:
		p.tags = strings.Join(append(splitTags(p.tags), sdkOn), ",")
		return list()
	default:
		p.warn(fmt.Sprintf("warning: assertions of the Antithesis SDK are not checked without the build tag %s\n", sdkOn))
	}
	return nil
}
