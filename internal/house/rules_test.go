package house

// Groups of packages that several rules name. Each ends in a space, so that + joins them.
const (
	foundation packageSet = "clock sim internal/base/... internal/contract/... "
	engine     packageSet = foundation + "netsim/... disksim/... wal/... "
	models     packageSet = "models/... internal/kafka/... "
	protocols  packageSet = models + "-models/replicated -models/siblings -models/journal -models/objectstore "
	catalogue  packageSet = "scenarios/... studies/... "
	views      packageSet = "report/... export/... internal/inspect/... "
	guests     packageSet = "guest/... internal/services/... "
	frontEnds  packageSet = "cli/... simtest/... campaign/... cmd/... tools/... internal/commands/... internal/frontend/... " +
		"internal/mutants/... "

	// runData is what a run produces for the views.
	runData packageSet = "internal/inspect/event internal/inspect/logline internal/inspect/unwind "

	// network and kernel include their public wrappers.
	network packageSet = "guest/internal/linux/... guest/internal/inet/... guest/internal/tcp/... guest/internal/udp/... " +
		"guest/tcp guest/udp guest/wasi guest/internal/wasierr "
	kernel packageSet = network + "guest/internal/kernel/... guest/internal/vfs/... guest/files "
	// A back end executes a program's code. Package guest joins one to the kernel.
	compiler packageSet = "guest/internal/wasm/... guest/internal/jit/... guest/internal/x86/... guest/internal/intrinsic/... "
	backEnds packageSet = compiler + "guest/internal/native/... "

	// testSupport is for tests only, and may import what tests may.
	testSupport packageSet = "internal/testkit/... internal/house internal/docs internal/compat internal/base/layout/odd " +
		"netsim/nettest disksim/disktest wal/waltest models/olep/logtest internal/inspect/wire/wiretest scenarios/internal/measured "
)

// directoryRules run from the bottom layer to the top. A package obeys every rule that names it, and at least one must.
var directoryRules = []rule{
	{of: "assert", never: "...", why: "it is compiled into users' programs"},
	{of: "clock/...", never: "...", why: "every other package may use it"},
	{of: "internal/base/...", never: "...", except: "internal/base/... clock", why: "utilities know nothing of simulations"},
	{of: "internal/host/...", never: "...", except: "internal/host/... internal/base/...", why: "it serves the real machine"},
	{of: "sim/... internal/contract/...", never: "...", except: foundation + "sim/...", why: "all layers share these types"},
	{of: "netsim/...", never: "...", except: foundation + "netsim/...", why: "the network is a replaceable port of sim"},
	{of: "disksim/...", never: "...", except: foundation + "disksim/...", why: "the disk is a replaceable port of sim"},
	{of: "wal/...", never: "...", except: foundation + "wal/...", why: "the log works on any disk, also a real one"},
	{of: "trace/...", never: "...", except: foundation + "trace/...", why: "a trace is readable without the code that ran"},

	{of: models, never: "...", except: foundation + models + "wal trace", why: "a model sees only sim.Env, so it also runs live"},
	{of: models, never: "internal/contract/...", direct: true, why: "a model must not see the simulator's hooks"},
	{of: "models/...", never: "trace", direct: true, why: "its scenario decides how a model is shown"},
	{of: "models/... -models/kafka", never: protocols, why: "protocols share only libraries, so that a mutant breaks one protocol"},
	{of: "live/... -live/kv", never: "...", except: foundation + "live/...", why: "it runs any model, and simulates nothing"},
	{of: "live/kv", never: "harness/... nemesis/... netsim disksim " + guests + frontEnds, why: "it simulates nothing"},

	{of: "nemesis/...", never: "...", except: engine + "nemesis/... models/objectstore", why: "faults act on the engine alone"},
	{of: "checkers/... histories/...", never: "...", except: foundation + "checkers/... histories/... internal/check/...",
		why: "a checker sees only a history, which may come from another tool"},
	{of: "harness/... internal/check/...", never: protocols + catalogue + guests + frontEnds + views, except: runData,
		why: "it runs and checks any system, and explaining a run comes afterwards"},
	{of: "harness nemesis internal/check/...", never: models, why: "users who test their own code compile no model"},
	{of: "harness/measure/...", never: "...", except: "internal/base/...", why: "it plots numbers from any source"},
	{of: views + "internal/search/...", never: protocols + catalogue + guests + frontEnds, except: network + "guest/service",
		why: "it works on any run, and knows services only by their registry"},
	{of: views, never: "internal/search/...", except: "internal/search/chance", direct: true,
		why: "a search shows its results through views, never the reverse"},
	{of: runData + "internal/search/chance", never: "...", except: engine + runData + "trace nemesis",
		why: "lower layers use it"},
	{of: "report/... export/...", never: "harness/... " + models + guests, direct: true, why: "it needs only a trace"},

	{of: catalogue, never: guests + views + frontEnds, except: runData,
		why: "a scenario is a model, its faults and its checks"},
	{of: "scenarios/*/... -scenarios/*/studies", never: "scenarios/*", why: "families share code through scenarios/internal"},

	{of: kernel, never: "...", except: foundation + kernel, why: "the kernel serves every back end, and sees only sim.Env"},
	{of: network, never: kernel, except: network, why: "models use the network without a kernel"},
	{of: "guest/internal/... -guest/internal/wasierr", never: "guest/wasi", why: "only the released wrappers have the errors of WASI"},
	{of: "guest/internal/vfs/...", never: network, except: "guest/internal/linux/...", why: "only the kernel joins files and sockets"},
	{of: "guest/internal/linux/...", never: "...", why: "it only describes Linux's ABI"},
	{of: "guest/internal/preemptexec/...", never: "...", except: foundation, why: "the policy is the same for every back end"},
	{of: compiler, never: "...", except: compiler + "internal/base/...", why: "it translates code, and knows no simulation"},
	{of: "guest " + backEnds, never: "harness/... nemesis/... checkers/... guest/build " + models,
		why: "a compiled program is a node like any other"},
	{of: "guest/build/...", never: "sim", why: "it runs the go command, and knows no simulation"},
	{of: "guest/service/...", never: guests + models, except: network, why: "a service is a model that users can write"},
	{of: "internal/services/...", never: "guest/world/... guest/build", why: "a built-in service plugs in as a user's does"},
	{of: "guest/...", never: models, direct: true, why: "programs meet models only as services"},
	{of: guests, never: catalogue + frontEnds, why: "every front end runs real programs"},

	{of: "internal/frontend/... internal/mutants/...", never: frontEnds + catalogue + models + guests,
		except: "internal/frontend/... internal/mutants/...", why: "all front ends share it"},
	{of: "cli/... campaign/... simtest/... -simtest/clustertest", never: protocols + catalogue + guests,
		except: network + "guest/service", why: "users link it with their own scenarios"},
	{of: "simtest/... campaign/...", never: "cli/... internal/commands/... " + catalogue, why: "front ends are independent"},
	{of: frontEnds + "-simtest/...", never: "simtest/...", why: "it links package testing and the type checker"},
	{of: frontEnds + "-campaign/... -cmd/seedbed-campaign", never: "campaign/...", why: "it links a server and two databases"},
	{of: "cmd/seedbed cmd/seedbed-guest", never: "...", except: "internal/commands", direct: true, why: "both are one command"},
}

// globalRules cut across directories.
var globalRules = []rule{
	{of: "...", never: testSupport, direct: true, why: "it is for tests only"},
	{of: "... -live/...", never: "live/...", direct: true, why: "it uses the real network and clock"},
	{of: "...", never: "assert guest/files guest/udp guest/wasm", direct: true, why: "it exists for users only"},
	{of: deterministic, never: "internal/host/...", direct: true, why: "the real machine differs between runs"},
	{of: "... -studies -scenarios/*/studies -cli/... -internal/commands/... -cmd/...", never: "harness/measure",
		why: "it links a plotting library"},
}

// deterministic packages run in a simulation or check one, and so must pass simtest.Lint.
const deterministic = engine + models + kernel + "nemesis/... checkers/... internal/check/... internal/services/... " +
	"internal/search/searchfault internal/search/perturb guest/service/... guest/internal/preemptexec guest/world/internal/stall " +
	"guest/internal/x86 -internal/base/layout/... -internal/base/protobuf -internal/base/seeds "

// moduleUsers has the packages that may import each third-party module. The rules above limit who links those in turn.
var moduleUsers = map[packageSet]packageSet{
	"pgregory.net/rapid":                         "nemesis simtest",
	"github.com/anishathalye/porcupine":          "checkers/...",
	"github.com/klauspost/compress/...":          "trace campaign/... guest/world/internal/ociimage internal/services/kafka/...",
	"golang.org/x/net/...":                       "internal/inspect/wire/...",
	"olympos.io/encoding/edn":                    "histories/...",
	"github.com/go-json-experiment/json/...":     "histories/...",
	"gonum.org/v1/plot/...":                      "harness/measure/...",
	"github.com/tetratelabs/wazero/...":          "guest guest/internal/wasm",
	"golang.org/x/sys/...":                       backEnds + "guest guest/build",
	"golang.org/x/arch/...":                      backEnds,
	"github.com/ianlancetaylor/demangle":         "guest/internal/native/backtrace",
	"go.yaml.in/yaml/v3":                         "guest/world/... tools/... internal/commands/scaffold/compose",
	"github.com/compose-spec/compose-go/...":     "internal/commands/scaffold/compose",
	"github.com/sirupsen/logrus":                 "internal/commands/scaffold/compose",
	"github.com/twmb/franz-go/...":               "internal/services/kafka/...",
	"github.com/google/go-containerregistry/...": "guest/world/internal/ociimage",
	"github.com/pierrec/lz4/v4":                  "internal/services/kafka/...",
	"golang.org/x/tools/...":                     "simtest/internal/lint internal/mutants",
	"github.com/spf13/cobra":                     frontEnds + "-simtest/...",
	"github.com/spf13/pflag":                     frontEnds + "-simtest/... harness/measure scenarios/*/studies scenarios/internal/measured",
	"github.com/schollz/progressbar/v3":          "cli/...",
	"github.com/nats-io/...":                     "campaign/...",
	"github.com/jackc/pgx/...":                   "campaign/... internal/services/postgres/...",
	"github.com/ncruces/go-sqlite3/...":          "campaign/...",
	"github.com/VictoriaMetrics/metrics":         "campaign/...",
}

// Any test may import testModules, and any package of ours but cli, which is slow to link.
const (
	testModules packageSet = "github.com/stretchr/testify/... pgregory.net/rapid github.com/cockroachdb/datadriven " +
		"github.com/rogpeppe/go-internal/... golang.org/x/tools/... olympos.io/encoding/edn github.com/chromedp/... " +
		"github.com/google/go-containerregistry/... go.yaml.in/yaml/v3 google.golang.org/protobuf/... github.com/google/jsonschema-go/..."
	testsOfCLI packageSet = "cli/... internal/commands internal/compat"
)
