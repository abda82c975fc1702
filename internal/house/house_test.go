package house

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/simtest"
)

// A rule is what one package, or all that match a pattern, may import besides the standard library.
type rule struct {
	pkg    string
	ours   string // packages of this module, or patterns
	others string // modules
	linted bool   // it runs in a world or judges one: the lint rejects what could differ between two runs
}

// rules has a rule for each package, lower floors first. Imports run one way, up the page.
var rules = []rule{
	{pkg: "internal/host/pulse"},    // that a real program still computes
	{pkg: "internal/base/layout"},   // how Go lays out values
	{pkg: "internal/base/protobuf"}, // what protobuf messages say
	{pkg: "internal/base/collect", linted: true},
	{pkg: "internal/contract/provenance"},
	{pkg: "internal/host/codecover"},
	{pkg: "internal/host/cputime"},
	{pkg: "internal/contract/packet", linted: true},
	{pkg: "clock", linted: true},
	{pkg: "internal/contract/searchhook", ours: "clock", linted: true},
	{pkg: "sim", ours: "internal/contract/searchhook clock internal/base/layout internal/base/protobuf", linted: true},
	{pkg: "wal", ours: "sim clock", linted: true},
	{pkg: "models/kafka", ours: "internal/kafka internal/base/collect sim"},
	{pkg: "models/objectlog", ours: "models/objectstore sim", linted: true},
	{pkg: "models/replicated", ours: "sim", linted: true},                                                   // what protocols of replicated logs share
	{pkg: "models/siblings", ours: "sim clock", linted: true},                                               // what stores share that take writes anywhere
	{pkg: "models/journal", ours: "models/replicated wal sim", linted: true},                                // what members keep of such a log
	{pkg: "models/*", ours: "models/replicated models/siblings models/journal wal sim clock", linted: true}, // never one another else
	{pkg: "internal/contract/preemptplan", ours: "sim", linted: true},
	{pkg: "guest/internal/preemptexec", ours: "internal/contract/preemptplan sim", linted: true},
	{pkg: "netsim", ours: "sim clock", linted: true},
	{pkg: "disksim", ours: "internal/contract/searchhook sim clock internal/contract/volume internal/contract/fileop", linted: true},
	{pkg: "internal/contract/fileop", ours: "sim", linted: true},
	{pkg: "internal/contract/volume", ours: "sim internal/contract/fileop", linted: true},
	{pkg: "nemesis", ours: "internal/contract/preemptplan netsim disksim sim clock internal/base/charset internal/base/layout", others: "pgregory.net/rapid", linted: true},
	{pkg: "nemesis/objectfaults", ours: "models/objectstore nemesis sim", linted: true},
	{pkg: "internal/contract/s3route"},
	{pkg: "internal/search/searchfault", ours: "internal/contract/searchhook nemesis sim clock", linted: true},
	{pkg: "internal/check/topic", ours: "sim internal/base/collect", linted: true},
	{pkg: "checkers", ours: "sim clock internal/base/collect internal/check/topic", others: "github.com/anishathalye/porcupine", linted: true}, // never a model
	{pkg: "internal/check/consistency", ours: "checkers sim internal/base/collect", linted: true},
	{pkg: "trace", ours: "sim clock internal/base/layout internal/base/protobuf internal/contract/packet internal/contract/fileop", others: "github.com/klauspost/compress"},
	{pkg: "internal/inspect/wire", ours: "internal/contract/s3route internal/contract/packet trace sim clock", others: "golang.org/x/net"},
	{pkg: "internal/inspect/wire/wiretest", ours: "guest/tcp guest/udp netsim trace sim clock", others: suites},
	{pkg: "internal/kafka", ours: "models/raft models/journal models/replicated trace sim clock internal/base/collect", linted: true},
	{pkg: "export", ours: "trace checkers sim clock internal/base/collect internal/contract/packet internal/inspect/wire"}, // never a scenario
	{pkg: "internal/search/chance", ours: "clock"},
	{pkg: "report", ours: "internal/search/chance trace nemesis sim clock internal/base/collect internal/inspect/wire internal/contract/fileop"},
	{pkg: "histories", ours: "internal/check/consistency checkers sim clock internal/base/charset internal/base/collect internal/check/topic", others: "olympos.io/encoding/edn github.com/go-json-experiment/json"},
	{pkg: "internal/search/perturb", ours: "nemesis sim", linted: true},
	{pkg: "internal/search/verify", ours: "internal/inspect/wire harness checkers nemesis trace sim clock internal/search/perturb internal/search/chance internal/base/collect internal/contract/searchhook internal/search/exhaust internal/search/searchfault"},
	{pkg: "harness", ours: "internal/host/cputime internal/inspect/logline internal/search/searchfault internal/contract/preemptplan internal/host/codecover internal/contract/provenance internal/search/perturb checkers nemesis netsim disksim trace sim clock internal/host/pulse internal/base/collect internal/contract/fileop"}, // never a model
	{pkg: "internal/check/workload", ours: "harness internal/check/consistency checkers nemesis sim clock internal/base/collect internal/check/topic", linted: true},                                                                                                                                                                   // and no protocol
	{pkg: "harness/group", ours: "harness internal/check/workload models/replicated checkers nemesis netsim trace sim clock internal/check/monitor internal/base/collect"},                                                                                                                                                             // any replicated log, and no protocol
	{pkg: "internal/search/exhaust", ours: "internal/search/searchfault internal/contract/searchhook internal/base/collect harness checkers nemesis netsim disksim sim clock"},
	{pkg: "internal/inspect/logline"},
	{pkg: "internal/inspect/runlog", ours: "harness checkers nemesis trace sim clock internal/contract/fileop internal/inspect/logline"},
	{pkg: "internal/inspect/diskimage", ours: "harness nemesis disksim sim internal/contract/fileop internal/contract/volume"},
	{pkg: "internal/inspect/bucketimage", ours: "harness models/objectstore nemesis sim clock"},
	{pkg: "internal/check/monitor", ours: "harness nemesis netsim sim"},
	{pkg: "scenarios/internal/quorumcheck", ours: "internal/check/monitor harness models/raft models/replicated checkers nemesis sim internal/base/collect"},
	{pkg: "scenarios/internal/kit", ours: "harness nemesis netsim sim"},
	{pkg: "scenarios/*", ours: "nemesis/objectfaults harness harness/group scenarios/internal/kit models/* checkers nemesis netsim disksim wal trace sim clock internal/check/monitor scenarios/internal/quorumcheck internal/base/collect internal/kafka internal/check/workload"},
	{pkg: "scenarios", ours: "harness scenarios/*"},

	{pkg: "live", ours: "sim clock"}, // the real world, for any model
	{pkg: "live/kv", ours: "live models/raft models/replicated histories checkers sim"},

	{pkg: "internal/inspect/unwind"}, // reads the memory of Go programs
	{pkg: "internal/inspect/stacks", ours: "internal/inspect/unwind harness checkers nemesis sim clock"}, // never WebAssembly

	{pkg: "internal/inspect/story", ours: "internal/contract/preemptplan harness report nemesis trace sim clock internal/search/chance internal/contract/fileop internal/inspect/logline internal/inspect/runlog internal/inspect/stacks internal/inspect/unwind internal/inspect/wire"},
	{pkg: "cli/internal/bugreport", ours: "harness report trace internal/inspect/story internal/search/chance internal/inspect/logline internal/contract/provenance internal/inspect/unwind"},

	{pkg: "assert"}, // is compiled into users' programs
	{pkg: "guest/wasi", linted: true},
	{pkg: "guest/internal/vfs", ours: "guest/internal/linux internal/contract/volume sim internal/contract/fileop", linted: true},
	{pkg: "guest/files", ours: "guest/internal/linux guest/internal/vfs guest/wasi internal/contract/volume sim clock", linted: true},
	{pkg: "guest/internal/inet", ours: "guest/wasi sim", linted: true},
	{pkg: "guest/internal/tcp", ours: "guest/internal/inet guest/wasi sim internal/contract/packet", linted: true},
	{pkg: "guest/internal/udp", ours: "guest/internal/inet guest/wasi sim internal/contract/packet", linted: true},
	{pkg: "guest/tcp", ours: "guest/internal/inet guest/internal/tcp guest/wasi sim", linted: true},
	{pkg: "guest/udp", ours: "guest/internal/inet guest/internal/udp guest/wasi sim", linted: true},
	{pkg: "guest/internal/linux", linted: true},
	{pkg: "guest/internal/kernel", ours: "guest/internal/* guest/wasi internal/contract/volume sim clock"}, // never WebAssembly
	{pkg: "guest/internal/intrinsic"},
	{pkg: "guest/internal/stall", ours: "guest/internal/kernel guest/internal/preemptexec nemesis sim"},
	{pkg: "guest/internal/x86", linted: true},
	{pkg: "guest/internal/jit", ours: "guest/internal/x86", others: "golang.org/x/sys"},
	{pkg: "guest/wasm", ours: "guest/internal/wasm"},
	{pkg: "guest/internal/wasm", ours: "guest/internal/jit guest/internal/x86", others: "github.com/tetratelabs/wazero"}, // which only its tests import
	{pkg: "guest", ours: "internal/host/shortage internal/contract/preemptplan guest/internal/preemptexec internal/host/codecover internal/inspect/unwind clock disksim guest/internal/kernel guest/internal/linux guest/internal/intrinsic guest/internal/jit guest/internal/wasm internal/host/cache internal/host/pulse sim internal/contract/volume", others: "github.com/tetratelabs/wazero golang.org/x/sys"}, // and nothing but guests
	{pkg: "guest/internal/assertions", ours: "harness guest sim"},
	{pkg: "guest/maelstrom", ours: "internal/check/workload internal/base/collect checkers guest harness nemesis netsim sim"},
	{pkg: "guest/world/internal/placeholders"},
	{pkg: "internal/host/shortage"},
	{pkg: "guest/world/internal/checkout", ours: "internal/host/cache"},
	{pkg: "guest/service", ours: "guest/internal/inet guest/internal/tcp harness nemesis trace sim", linted: true},
	{pkg: "internal/services/s3", ours: "guest/service harness internal/contract/s3route models/objectstore nemesis/objectfaults nemesis trace sim clock"},
	{pkg: "internal/services/kafka", ours: "guest guest/service internal/kafka internal/inspect/wire internal/base/collect harness checkers nemesis sim clock",
		others: "github.com/twmb/franz-go github.com/klauspost/compress github.com/pierrec/lz4/v4"},
	{pkg: "guest/world", ours: "guest/internal/stall internal/contract/preemptplan guest/internal/preemptexec internal/host/codecover guest/service internal/services/* trace internal/contract/provenance guest/world/internal/checkout guest/world/internal/placeholders internal/check/workload internal/base/collect histories internal/inspect/stacks guest/internal/assertions checkers guest guest/build guest/maelstrom guest/tcp harness internal/host/cache guest/world/internal/yamlform nemesis sim clock internal/inspect/logline internal/inspect/runlog", others: "go.yaml.in/yaml/v3"},
	{pkg: "guest/build", ours: "internal/host/shortage internal/host/codecover internal/contract/provenance guest/wasm internal/host/cache", others: "golang.org/x/sys"},                                          // runs the go command, and knows no world
	{pkg: "guest/suite", ours: "harness checkers internal/host/shortage internal/contract/preemptplan guest/internal/preemptexec internal/inspect/stacks guest/internal/assertions guest disksim netsim sim clock"}, // of tests

	// Studies, which link what draws their curves, apart from the scenarios.
	{pkg: "harness/measure", others: "github.com/spf13/pflag gonum.org/v1/plot"},
	{pkg: "scenarios/*/studies", ours: "scenarios/* harness/group harness/measure models/* checkers netsim disksim sim clock internal/base/collect", others: "github.com/spf13/pflag"},
	{pkg: "studies", ours: "harness/measure scenarios/*/studies"},

	// Front ends: only mains and tests import them.
	{pkg: "simtest", ours: "internal/inspect/story internal/search/verify harness report trace checkers nemesis netsim disksim sim clock simtest/internal/lint internal/base/seeds",
		others: "pgregory.net/rapid"},
	{pkg: "simtest/clustertest", ours: "simtest guest/world"},
	{pkg: "cli", ours: "internal/search/exhaust internal/search/searchfault internal/inspect/bucketimage internal/host/codecover internal/inspect/story cli/internal/bugreport internal/search/chance internal/check/consistency internal/inspect/stacks internal/search/verify internal/search/perturb harness harness/measure report export histories trace checkers nemesis netsim disksim sim clock internal/base/seeds internal/frontend/results internal/mutants internal/frontend/cmdline internal/frontend/junit internal/base/collect internal/inspect/wire internal/inspect/diskimage internal/contract/fileop internal/inspect/logline internal/inspect/runlog",
		others: "github.com/spf13/cobra github.com/spf13/pflag github.com/schollz/progressbar/v3"},
	{pkg: "internal/commands/sabotage", ours: "guest guest/world internal/search/exhaust internal/services/* models/objectstore harness checkers nemesis netsim disksim sim clock"},
	{pkg: "internal/commands", ours: "internal/commands/sabotage checkers internal/host/cputime internal/inspect/logline internal/host/shortage internal/contract/preemptplan cli scenarios studies harness guest guest/build guest/suite guest/world disksim sim clock internal/host/cache internal/frontend/cmdline internal/frontend/junit internal/commands/scaffold internal/base/seeds",
		others: "github.com/spf13/cobra github.com/spf13/pflag"},
	{pkg: "cmd/seedbed", ours: "internal/commands"},
	{pkg: "cmd/seedbed-guest", ours: "internal/commands"},

	// Campaigns, which link a server and databases, apart from all others.
	{pkg: "campaign", ours: "nemesis internal/host/shortage harness checkers trace internal/frontend/cmdline internal/frontend/results internal/base/seeds internal/base/collect",
		others: "github.com/nats-io github.com/jackc/pgx github.com/ncruces/go-sqlite3 github.com/VictoriaMetrics/metrics github.com/klauspost/compress github.com/spf13/cobra github.com/spf13/pflag"},
	{pkg: "cmd/seedbed-campaign", ours: "campaign scenarios harness internal/commands"},

	// Suites that any implementation of a port is tested with, and odd values.
	{pkg: "internal/base/layout/odd", others: suites},
	{pkg: "netsim/nettest", ours: "sim clock", others: suites},
	{pkg: "disksim/disktest", ours: "sim clock", others: suites},
	{pkg: "models/olep/logtest", ours: "models/olep netsim disksim sim clock", others: suites},
	{pkg: "wal/waltest", ours: "wal disksim disksim/disktest sim clock", others: suites},

	{pkg: "internal/base/charset", linted: true},
	{pkg: "guest/world/internal/yamlform", ours: "internal/base/charset", others: "go.yaml.in/yaml/v3"},
	{pkg: "internal/base/seeds", ours: "internal/base/collect"},
	{pkg: "internal/frontend/cmdline", others: "github.com/spf13/cobra"},
	{pkg: "internal/frontend/junit", ours: "trace"},
	{pkg: "internal/host/cache", ours: "internal/frontend/cmdline", others: "github.com/spf13/cobra"},
	{pkg: "internal/commands/scaffold", ours: "internal/frontend/cmdline internal/base/collect"},
	{pkg: "internal/frontend/results", ours: "harness internal/base/seeds"},
	{pkg: "simtest/internal/lint", others: "golang.org/x/tools"},
	{pkg: "scenarios/internal/measured", ours: "harness/measure internal/testkit/race", others: suites + " github.com/spf13/pflag"},
	{pkg: "tools/crosshash", ours: "guest/world harness scenarios sim"},
	{pkg: "tools/cross", ours: "guest/build guest/world"},
	{pkg: "tools/bench", ours: "internal/frontend/cmdline internal/base/collect internal/contract/preemptplan nemesis netsim sim"},
	{pkg: "internal/house"},
	{pkg: "internal/testkit/testtier"},
	{pkg: "internal/testkit/rapidseed", others: "pgregory.net/rapid"}, // which only tests may import
	{pkg: "internal/docs"},
	{pkg: "internal/compat", ours: "cli"}, // its tests are of programs
	{pkg: "internal/mutants", ours: "sim internal/base/collect", others: "golang.org/x/tools"},
	{pkg: "tools/mistakes", ours: "internal/mutants trace"},
	{pkg: "tools/reach", ours: "guest guest/build disksim sim clock"},
	{pkg: "tools/rarebugs", ours: "guest/world harness checkers nemesis scenarios/* sim internal/mutants"},
	{pkg: "tools/bugs", others: "go.yaml.in/yaml/v3"},
	{pkg: "tools/shots", ours: "internal/mutants"},
}

const (
	module = "github.com/seedbed-sim/seedbed/"
	root   = "../.."
	suites = "github.com/stretchr/testify pgregory.net/rapid"
	// testing is what tests may import in addition, next to any package of ours but cli.
	forTests = suites + " github.com/cockroachdb/datadriven github.com/rogpeppe/go-internal golang.org/x/tools olympos.io/encoding/edn github.com/chromedp google.golang.org/protobuf github.com/google/jsonschema-go"
)

func TestImportsKeepTheRules(t *testing.T) {
	testtier.Long(t)
	imports, err := readImports(root)
	require.NoError(t, err)
	for _, i := range imports {
		if why := judge(i); why != "" {
			t.Errorf("%s: %s", i.file, why)
		}
	}
	for _, r := range rules {
		assert.True(t, slices.ContainsFunc(imports, func(i imported) bool { return matches(r.pkg, i.by) }),
			"there is a rule for %s, but no such package", r.pkg)
	}
}

// TestRulesBite breaks the rules that docs/explanation/architecture.md is about.
func TestRulesBite(t *testing.T) {
	for _, wrong := range []imported{
		{by: "clock", path: module + "sim"},
		{by: "clock", path: "golang.org/x/exp/slices"},
		{by: "sim", path: module + "netsim"},
		{by: "sim", path: "github.com/stretchr/testify/require"},
		{by: "netsim", path: module + "disksim"},
		{by: "wal", path: module + "disksim"},
		{by: "models/raft", path: module + "netsim"},
		{by: "models/raft", path: module + "checkers"},
		{by: "models/arithmetic", path: module + "models/raft"},
		{by: "checkers", path: module + "models/raft"},
		{by: "nemesis", path: module + "harness"},
		{by: "harness", path: module + "models/raft"},
		{by: "harness", path: module + "scenarios"},
		{by: "harness/group", path: module + "models/raft"},
		{by: "scenarios/olep", path: module + "scenarios/raft"},
		{by: "trace", path: module + "scenarios"},
		{by: "export", path: module + "scenarios"},
		{by: "scenarios", path: module + "simtest"},
		{by: "scenarios", path: module + "cli"},
		{by: "scenarios", path: module + "cli", test: true},
		{by: "simtest", path: module + "cli"},
		{by: "sim", path: "github.com/spf13/cobra", test: true},
		{by: "upstart", path: "fmt"},
	} {
		assert.NotEmpty(t, judge(wrong), "%+v", wrong)
	}
	for _, right := range []imported{
		{by: "sim", path: "strings"},
		{by: "sim", path: module + "netsim", test: true},
		{by: "scenarios", path: module + "simtest", test: true},
		{by: "scenarios/gossip", path: module + "models/gossip"},
		{by: "cli", path: module + "cli", test: true},
	} {
		assert.Empty(t, judge(right), "%+v", right)
	}
}

func TestDeterministicSideIsClean(t *testing.T) {
	var patterns []string
	for _, r := range rules {
		if r.linted {
			patterns = append(patterns, root+"/"+strings.Replace(r.pkg, "*", "...", 1))
		}
	}
	simtest.Lint(t, patterns...)
}

// imported is one import of one file.
type imported struct {
	file string
	by   string // the package, without the module
	path string
	test bool
}

// judge says what is wrong with an import; nothing if it is fine.
func judge(i imported) string {
	n := slices.IndexFunc(rules, func(r rule) bool { return matches(r.pkg, i.by) })
	if n < 0 {
		return "no rule for " + i.by + ": give it one in internal/house"
	}
	r := rules[n]
	ours, isOurs := strings.CutPrefix(i.path, module)
	first, _, _ := strings.Cut(i.path, "/")
	switch {
	case !strings.Contains(first, "."): // the standard library
	case isOurs && i.test:
		if ours == "cli" && i.by != "cli" && !slices.Contains(strings.Fields(r.ours), "cli") {
			return "a test of " + i.by + " may not import cli"
		}
	case isOurs:
		if !slices.ContainsFunc(strings.Fields(r.ours), func(p string) bool { return matches(p, ours) }) {
			return i.by + " may not import " + ours
		}
	default:
		may := strings.Fields(r.others)
		if i.test {
			may = append(may, strings.Fields(forTests)...)
		}
		if !slices.ContainsFunc(may, func(m string) bool { return i.path == m || strings.HasPrefix(i.path, m+"/") }) {
			return i.by + " may not import " + i.path
		}
	}
	return ""
}

func matches(pattern, pkg string) bool {
	ok, err := path.Match(pattern, pkg)
	return ok && err == nil
}

// readImports reads the imports of every Go file below dir, whatever its build constraints.
func readImports(dir string) ([]imported, error) {
	var all []imported
	err := filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		rel = filepath.ToSlash(rel)
		if d.IsDir() {
			_, err := os.Stat(filepath.Join(file, "go.mod"))
			if rel != "." && (err == nil || d.Name() == "testdata" || strings.ContainsAny(d.Name()[:1], "._")) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(rel, ".go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range f.Imports {
			target, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			all = append(all, imported{rel, path.Dir(rel), target, strings.HasSuffix(rel, "_test.go")})
		}
		return nil
	})
	return all, err
}
