package house

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const maxInternalEntries = 16

func TestInternalHasFewEntries(t *testing.T) {
	entries, err := os.ReadDir(root + "/internal")
	require.NoError(t, err)
	assert.LessOrEqual(t, len(entries), maxInternalEntries, "put a new package in the directory for its purpose")
}

func TestPackageWithOneUserLivesUnderIt(t *testing.T) {
	assert.Empty(t, findMisplaced(treeImports(t)))
}

func TestMisplacedPackagesAreFound(t *testing.T) {
	for _, test := range []struct {
		pkg, users string
		misplaced  bool
	}{
		{"internal/base/p", "cli", true},
		{"internal/base/p", "cli cli internal/base/p", true},
		{"internal/base/p", "cli cli/internal/bugreport", true},
		{"guest/internal/p", "guest/world", true},
		{"internal/base/p", "cli harness", false},
		{"cli/internal/p", "cli", false},
		{"internal/commands/p", "internal/commands", false},
		{"internal/inspect/p", "internal/inspect/story", true},
		{"export", "cli", false},
	} {
		var imports []imported
		for user := range strings.FieldsSeq(test.users) {
			imports = append(imports, imported{by: user, path: module + test.pkg})
		}
		assert.Equal(t, test.misplaced, len(findMisplaced(imports)) > 0, "%+v", test)
	}
}

// findMisplaced returns the internal packages that lie outside their only user. A package and those below it count as one user.
// Tests count too, since a move would hide the package from them.
func findMisplaced(imports []imported) (problems []string) {
	users := map[string][]string{}
	for _, i := range imports {
		pkg, isOurs := strings.CutPrefix(i.path, module)
		if isOurs && isInternal(pkg) && !isWithin(i.by, pkg) {
			users[pkg] = append(users[pkg], i.by)
		}
	}
	for pkg, importers := range users {
		top := slices.Min(importers)
		isShared := slices.ContainsFunc(importers, func(importer string) bool { return !isWithin(importer, top) })
		if !isShared && !isWithin(pkg, top) {
			problems = append(problems, fmt.Sprintf("only %s uses %s: move it under that package", top, pkg))
		}
	}
	slices.Sort(problems)
	return problems
}

func isWithin(pkg, dir string) bool { return matches(path.Join(dir, "..."), pkg) }
