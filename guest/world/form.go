package world

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/guest/world/internal/load"
	"github.com/seedbed-sim/seedbed/guest/world/internal/shellwords"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The form of seedbed.yaml. It validates the shape of each value, and generates docs/reference/seedbed.schema.json. World.Check validates the
// meaning, choices included, since a world that is built in Go needs that too.

type (
	form  = yamlform.Form
	field = yamlform.Field
)

func worldForm() *form {
	return &form{Example: "{program: ./cmd/server, nodes: 3}", Fields: slices.Concat([]field{
		optional("program", "A main package, relative to this file, or a file made by seedbed build.", textForm("./cmd/server")),
		optional("tags", "Build tags, for the program and the workload.", orList(textForm("enable_antithesis_sdk"))),
		optional("ldflags", "Linker flags, for the program and the workload. Only -X has an effect.", textForm("-X main.version=1.2")),
		optional("nodes", "The number of nodes, or their names with per-node settings.", nodesForm()),
		optional("args", "Arguments of each node. {name} and {address} are the node's own.", wordsForm()),
		optional("env", "Environment variables of each node.", envForm()),
		optional("files", "Files that each node boots with: the path on the node, and the local file with its content.",
			mapForm("{/etc/server.conf: server.conf}", textForm("server.conf"))),
		optional("memory", "Memory limit of each program, at most 1GB unless it is native.", sizeForm()),
		optional("limits", "How much each program may store and print.", form{
			Example: "{disk: 2GB}", Fields: []field{
				optional("disk", "Data in files, without holes and preallocated ranges. Default: 512MB.", sizeForm()),
				optional("shm", "Data in /dev/shm. Default: 256MB.", sizeForm()),
				optional("output", "Output in one run. Default: 128MB.", sizeForm()),
			}}),
		optional("restart", "With boot, a program that exits is not restarted until its machine reboots.", choiceForm(restarts)),
		optional("filesystem", "The durability rules. With posix, only the sync of a directory makes its entries durable. Default: ext4.",
			choiceForm(filesystems)),
		optional("independent_nodes", "The nodes are not expected to communicate with each other.", flagForm()),
		optional("start_time", "The date, or RFC 3339 time, at which every run starts. Default: 2026-01-01.", startTimeForm()),
		optional("allow_panics", "Panics that are no finding: true for all, or rules.", panicsForm()),
		optional("output", "Rules for the lines that programs print.", listForm(lineForm())),
		optional("clients", "Clients that run a workload, over HTTP or through a program.", clientsForm()),
		optional("maelstrom", "A Maelstrom workload, in place of clients.", maelstromForm()),
		optional("workload", "A program that makes its own requests, and exits with 0 if all responses were correct.", withProcess(form{
			Example: "{program: ./workload}", Fields: []field{
				optional("program", "A main package, as for the nodes.", textForm("./workload")),
				optional("args", "Its arguments.", wordsForm()),
				optional("env", "Its environment variables.", envForm()),
				optional("history", "The model by which to check the Jepsen history that it prints, as for seedbed check.", textForm("register")),
				optional("consistency", "The level that the history must satisfy. Default: as for seedbed check.", textForm("snapshot-isolation")),
			}})),
		optional("faults", "The faults to inject.", faultsForm()),
		optional("recovery", "How long the cluster may take to serve clients after the last fault. Default: 1m.", durationForm("2m")),
		optional("groups", "Groups of nodes with programs of their own, in place of nodes.", groupsForm()),
		optional("services", "Simulated infrastructure that the programs use, by host name.", servicesForm()),
		optional("settings", "Values drawn per seed, each from a list or a range. {NAME} is the value.", settingsForm()),
		optional("operators", "Actions that plans perform on nodes, such as joins and snapshots.", operatorsForm()),
	}, processFields(), lifecycleFields())}
}

func nodesForm() form {
	f := integerForm("3", "a number of nodes", 1, mostNodes)
	f.Example = "3, or {n1: {args: -first}, n2: {}}"
	f.Values = new(withProcess(form{Example: "{args: -first}", Fields: []field{
		optional("args", "Arguments that follow the common ones.", wordsForm()),
		optional("env", "Environment variables, which override the common ones.", envForm()),
		optional("delay", "Time until the program starts for the first time.", durationForm("3s")),
		optional("program", "A main package, in place of the common one.", textForm("./broker")),
	}}))
	return f
}

func lineForm() form {
	return form{Example: "{match: became leader, role: leader}", Fields: []field{
		required("match", "A regular expression.", patternForm(`'became leader at term (\d+)'`)),
		optional("fact", "The fact that a matching line emits. Faults can wait for it.", textForm("BecameLeader")),
		optional("role", "The role that the node has from then on. Faults can target it.", textForm("leader")),
		optional("never", "The invariant that a matching line violates.", textForm("no data is lost")),
		optional("excuse", "A condition under which the line does not violate it.", choiceForm(excuses)),
		optional("one_node", "The invariant that no two nodes print the same captured values.", textForm("one leader per term")),
	}}
}

func panicsForm() form {
	rule := form{Example: "{excuse: disk}", Fields: []field{
		optional("match", "A regular expression for the panic's message or stack. Default: any panic.", patternForm("failed to sync")),
		optional("excuse", "A condition that must hold too.", choiceForm(excuses)),
	}}
	f := orList(rule)
	f.Scalar, f.Example = flagForm().Scalar, "true, or {excuse: disk}, or [{match: failed to sync}]"
	return f
}

func clientsForm() form {
	operations := mapForm("{get: 'GET /keys/{key}'}, or with a program [get, put]", requestForm())
	operations.Items = new(textForm("get"))
	return withProcess(form{Example: "{port: 8080, operations: {put: 'PUT /{key}', get: 'GET /{key}'}}, or {program: ./client}", Fields: []field{
		optional("program", "A main package that calls sdk.Serve. It performs the operations in place of HTTP requests.", textForm("./client")),
		optional("args", "Its arguments.", wordsForm()),
		optional("env", "Its environment variables.", envForm()),
		optional("faults", "The kinds of faults that affect its machine, or all. Default: none.", orList(textForm("all"))),
		optional("group", "The group whose nodes clients ask, if there are several.", textForm("gateway")),
		optional("port", "The HTTP port of the servers.", integerForm("8080", "a port", 0, 65535)),
		optional("model", "The data type that the cluster implements; with a program, several may run side by side. Default: keys.",
			orList(choiceForm(workload.Names()))),
		optional("consistency", "The level that the cluster guarantees. Default: the model's strongest.", orList(textForm("eventual"))),
		optional("count", "The number of clients. Default: 3 to 5.", integerForm("8", "a number of clients", 1, 100)),
		optional("rate", "Operations per second, of all clients together. Default: 100 to 150 in a run.", integerForm("50", "a rate", 1, 1000)),
		optional("keys", "The number of keys. Transactions and the bank always have four. Default: 4.", integerForm("12", "a number of keys", 2, load.MostKeys)),
		optional("sessions", "With client, session guarantees last when a client moves to another node. Default: node.", choiceForm(sessionScopes)),
		optional("lease", "How long a lock is held for certain after it was requested. Default: until it is released.", durationForm("2s")),
		optional("operations", "The HTTP request of each operation, or the names of those that the program performs.", operations),
		optional("refused", "Statuses which guarantee that a request had no effect.", statusesForm()),
		optional("absent", "Statuses for a missing key or a failed comparison. Default: 404.", statusesForm()),
		optional("timeout", "Timeout of a request. Default: 5s.", durationForm("5s")),
	}})
}

func requestForm() form {
	line := checkedForm("PUT /keys/{key}", yamlform.Schema{Type: []string{"string"}, Pattern: `^[^ ]* /`}, func(text string) error {
		if _, path, _ := strings.Cut(text, " "); !strings.HasPrefix(path, "/") {
			return fmt.Errorf("%q is not a method and a path", text)
		}
		return nil
	})
	answer := textForm(`'{"value":"{value}"}', or {json: value}, or {regexp: 'value=(\w*)'}`)
	answer.Fields = []field{
		optional("json", "The path of a JSON field, with dots between keys and indexes.", textForm("kvs.0.value")),
		optional("regexp", "A regular expression whose first group is the value.", patternForm(`'value=(\w*)'`)),
		optional("optional", "A response without that field or match means that the key is absent.", flagForm()),
	}
	long := line
	long.Fields = []field{
		required("request", "Method and path.", line),
		optional("header", "Request headers.", mapForm("{Accept: text/plain}", textForm("text/plain"))),
		optional("body", "Request body. Default: the value, if the operation has one.", textForm(`'{"value": "{value}"}'`)),
		optional("answer", "Where the value is in the response to a read. Default: the whole body.", answer),
	}
	return long
}

func maelstromForm() form {
	f := textForm("broadcast")
	f.Fields = []field{
		required("workload", "The name of a Maelstrom workload.", textForm("txn-list-append")),
		optional("consistency", "The isolation level of transactions. Default: strict-serializable.", textForm("read-committed")),
		optional("availability", "The share of operations that must succeed: total, or from 0 to 1.", textForm("total")),
	}
	return f
}

func faultsForm() form {
	kind := choiceForm(nemesis.FaultNames())
	kind.Example = "sync_error"
	return form{Example: "{with: [sync_error], time: 30s}", Fields: []field{
		optional("with", "Kinds of faults to add.", listForm(kind)),
		optional("without", "Kinds of faults to leave out.", listForm(kind)),
		optional("time", "Length of the fault phase. Default: 20s.", durationForm("30s")),
		optional("calm", "Time without faults in which the cluster forms.", durationForm("10s")),
		optional("long_outages", "Adds partitions, crashes and pauses that last up to this long.", durationForm("20s")),
		optional("blind", "No faults are aimed at syncs, renames, connections or log lines.", flagForm()),
		optional("density", "The number of randomly timed faults, as a percentage. Default: 100.", integerForm("30", "a percentage", 1, 100)),
		optional("all_end", "Every fault ends. Otherwise a minority of the nodes may stay broken.", flagForm()),
		optional("exact_timers", "No timer fires late, and no goroutine is held in virtual time.", flagForm()),
		optional("no_preemption", "Goroutines switch only when they block or their time slice ends.", flagForm()),
		optional("lying_sync", "Every fsync reports success and does nothing.", flagForm()),
		optional("setup_timeout", "How long faults wait for SetupComplete of the Antithesis SDK. Default: 2m.", durationForm("5m")),
		optional("ignore_setup", "Faults do not wait for SetupComplete.", flagForm()),
	}}
}

func groupsForm() form {
	group := form{Example: "{program: ./cmd/store, nodes: 3}", Fields: slices.Concat([]field{
		optional("program", "A main package. Default: the top-level program, with its args.", textForm("./cmd/store")),
		optional("tags", "Build tags.", orList(textForm("enable_antithesis_sdk"))),
		optional("ldflags", "Linker flags. Only -X has an effect.", textForm("-X main.version=1.2")),
		optional("nodes", "The number of nodes, or their names with per-node settings. Default: 1.", nodesForm()),
		optional("args", "Arguments of each node.", wordsForm()),
		optional("env", "Environment variables, in addition to the top-level ones.", envForm()),
		optional("files", "Files of each node, in addition to the top-level ones.", mapForm("{/etc/store.conf: store.conf}", textForm("store.conf"))),
		optional("memory", "Memory limit of each program, at most 1GB unless it is native.", sizeForm()),
		optional("independent_nodes", "The group's nodes are not expected to communicate with each other.", flagForm()),
		optional("output", "Rules for the lines that this group prints.", listForm(lineForm())),
		optional("faults", "The kinds of faults that affect this group, or none.", groupFaultsForm()),
		optional("aliases", "Further host names of the group.", orList(textForm("api.local"))),
		optional("srv", "The port of each service in the group's SRV records. Default: ready.port, or the lowest that a node listens on.",
			mapForm("{raft: 7000}", integerForm("7000", "a port", 1, 65535))),
		optional("after", "Groups that must be ready before this one starts.", orList(textForm("store"))),
	}, processFields(), lifecycleFields())}
	return mapForm("{store: {program: ./cmd/store, nodes: 3}, app: {program: ./cmd/app}}", group)
}

// lifecycleFields are fields of both a group and the top level.
func lifecycleFields() []field {
	return []field{
		optional("module", "The directory of the program's go.mod, which the program is then relative to.", textForm("../store")),
		optional("forward", "TCP ports of localhost, each with the service, group or node that it leads to, as NAME or NAME:PORT.",
			mapForm(forwardExample, textForm("db"))),
		optional("grace_period", "Time from SIGTERM to SIGKILL. Default: 5s in an upgrade, and unlimited in a stop.", durationForm("30s")),
		optional("tolerates", "How many nodes may stay broken: minority, or a number. Default: minority.", textForm("1")),
		optional("ready", "When a node is ready. Default: once its program has started.", form{Example: "{port: 8080}", Fields: []field{
			optional("port", "It listens on this TCP port.", integerForm("8080", "a port", 1, 65535)),
			optional("log", "It has printed a line that matches this regular expression.", patternForm("ready to serve")),
			optional("command", "This command, which runs on the node every second, has exited with 0.", textForm("pg_isready")),
			optional("exit", "Its program is a job, and has exited with 0. It does not start again.", flagForm()),
		}}),
		optional("versions", "The versions that plans upgrade through, oldest first.", listForm(versionForm())),
		optional("upgrade", "The version that plans upgrade to from the program.", versionForm()),
		optional("rollback", "Plans may return to the previous version. Default: true.", flagForm()),
		optional("spares", "The number of further nodes, which start when an operator has them join.", integerForm("1", "a number of nodes", 0, mostNodes)),
		optional("spare_args", "Arguments of a node that joins, which follow the common ones.", wordsForm()),
	}
}

func groupFaultsForm() form {
	kind := choiceForm(nemesis.FaultNames())
	kind.Example = "crash"
	f := checkedForm("none, or {without: [crash]}", choiceForm([]string{"none"}).Scalar.Schema, func(text string) error {
		if text != "none" {
			return fmt.Errorf("%q is neither none nor a mapping", text)
		}
		return nil
	})
	f.Fields = []field{
		optional("with", "Kinds of faults to add.", listForm(kind)),
		optional("without", "Kinds of faults to leave out.", listForm(kind)),
		optional("only", "The only kinds of faults.", listForm(kind)),
	}
	return f
}

func versionForm() form {
	f := textForm("./next")
	f.Fields = []field{
		optional("program", "A main package. Default: the group's.", textForm("./next")),
		optional("module", "A version of a dependency, or of a published main package.", textForm("example.com/store@v1.2.0")),
		optional("revision", "A git revision.", textForm("v1.2.0")),
		optional("args", "Arguments that follow the group's.", wordsForm()),
		optional("env", "Environment variables, which override the group's.", envForm()),
	}
	return withProcess(f)
}

func settingsForm() form {
	return mapForm("{batch: 1..64, sync: [always, never]}", orList(textForm("1..64")))
}

func operatorsForm() form {
	const example = "{request: 'POST /join?id={name}', effect: join}"
	return mapForm("{join: "+example+"}", form{Example: example, Fields: []field{
		optional("group", "The group of the action's subject, if there are several.", textForm("store")),
		optional("effect", "How the action changes the membership. Default: none.", choiceForm(effects)),
		optional("request", "An HTTP method and a path. {name} and {address} are the subject's.", textForm("POST /snapshot")),
		optional("header", "Request headers.", mapForm("{Content-Type: application/json}", textForm("application/json"))),
		optional("body", "Request body.", textForm(`'{"id": "{name}"}'`)),
		optional("port", "The port for the request. Default: that of the clients.", integerForm("8080", "a port", 1, 65535)),
		optional("done", "Statuses besides 2xx that count as success.", statusesForm()),
		optional("refused", "Statuses besides 3xx and 4xx which guarantee no effect. Default: those of the clients.", statusesForm()),
		optional("timeout", "Timeout of a request. Default: 5s.", durationForm("5s")),
		optional("signal", "A signal for the subject, in place of a request.", textForm("HUP")),
		optional("client", "The client program performs the action, in place of a request.", flagForm()),
		optional("to", "The recipient. Default: subject without an effect, and any member with one.", choiceForm(recipients)),
		optional("max_count", "The most times that a plan performs an action without an effect. Default: 3.", integerForm("10", "a count", 1, 1000)),
		optional("start", "Whether the subject of a join starts before or after the request. Default: before.", choiceForm(startMoments)),
		optional("non_voter", "The subject of a join does not vote until it is promoted.", flagForm()),
		optional("remove", "The action with which a replacement begins.", textForm("remove")),
		optional("join", "The action with which a replacement ends.", textForm("join")),
	}})
}

func required(name, doc string, f form) field {
	return field{Name: name, Doc: doc, Required: true, Form: f}
}
func optional(name, doc string, f form) field { return field{Name: name, Doc: doc, Form: f} }

func listForm(item form) form                 { return form{Example: "[" + item.Example + "]", Items: &item} }
func mapForm(example string, value form) form { return form{Example: example, Values: &value} }

// orList accepts a list of values where f accepts one.
func orList(f form) form {
	item := f
	f.Items = &item
	return f
}

// anyScalar is the schema of a text: unquoted numbers and booleans are read as they are written.
var anyScalar = yamlform.Schema{Type: []string{"string", "number", "boolean"}}

func textForm(example string) form {
	return form{Example: example, Scalar: &yamlform.Scalar{Schema: anyScalar}}
}

func checkedForm(example string, schema yamlform.Schema, check func(text string) error) form {
	return form{Example: example, Scalar: &yamlform.Scalar{Schema: schema, Check: func(n *yaml.Node) error {
		return check(n.Value)
	}}}
}

func choiceForm(choices []string) form {
	return form{Example: choices[0], Scalar: &yamlform.Scalar{Schema: yamlform.Schema{Type: []string{"string"}, Enum: choices}}}
}

func envForm() form { return mapForm("{LOG_LEVEL: debug}", textForm("debug")) }

func wordsForm() form {
	f := checkedForm(`-id {name} -motd "good morning"`, anyScalar, func(text string) error {
		_, err := shellwords.Split(text)
		return err
	})
	f.Items = new(textForm("'-verbose'"))
	return f
}

func flagForm() form {
	return form{Example: "true", Scalar: &yamlform.Scalar{Schema: yamlform.Schema{Type: []string{"boolean"}}, Check: func(n *yaml.Node) error {
		if n.Decode(new(bool)) != nil {
			return fmt.Errorf("%q is neither true nor false", n.Value)
		}
		return nil
	}}}
}

func integerForm(example, noun string, least, most int) form {
	schema := yamlform.Schema{Type: []string{"integer"}, Minimum: &least, Maximum: &most}
	return form{Example: example, Scalar: &yamlform.Scalar{Schema: schema, Check: func(n *yaml.Node) error {
		n.Tag, n.Style = "", 0 // a number in quotes is a number
		var value int
		if n.Decode(&value) != nil || n.ShortTag() != "!!int" || value < least || value > most {
			return fmt.Errorf("%q is not %s from %d to %d", n.Value, noun, least, most)
		}
		return nil
	}}}
}

func statusesForm() form { return orList(integerForm("503", "an HTTP status", 100, 599)) }

func durationForm(example string) form {
	schema := yamlform.Schema{Type: []string{"string"}, Pattern: `^(0|([0-9]*\.?[0-9]+(ns|us|µs|ms|s|m|h))+)$`}
	return form{Example: example, Scalar: &yamlform.Scalar{Schema: schema, Check: func(n *yaml.Node) error {
		n.Tag = "!!str" // the decoder refuses a plain 0
		d, err := time.ParseDuration(n.Value)
		switch _, notNumber := strconv.ParseFloat(n.Value, 64); {
		case err != nil && notNumber == nil:
			return fmt.Errorf("%[1]s has no unit: write %[1]ss for seconds, or use ms, m or h", n.Value)
		case err != nil:
			return fmt.Errorf("%q is not a duration, which is a number followed by ms, s, m or h", n.Value)
		case d < 0:
			return fmt.Errorf("%s is negative", n.Value)
		}
		return nil
	}}}
}

func sizeForm() form {
	schema := yamlform.Schema{Type: []string{"string"}, Pattern: `^[0-9]+ *[KMGkmg]([iI]?[bB])?$`}
	return checkedForm("256MB", schema, func(text string) error {
		_, err := parseSize(text)
		return err
	})
}

func patternForm(example string) form {
	return checkedForm(example, anyScalar, func(text string) error {
		_, err := regexp.Compile(text)
		if wrong := new(syntax.Error); errors.As(err, &wrong) {
			return fmt.Errorf(`%q is not a regular expression in Go's syntax (%s at %q): escape literal characters with \`,
				text, wrong.Code, wrong.Expr)
		}
		return err
	})
}

// servicesForm has a field for each registered kind, whose form is derived from the struct tags that service.Config documents.
func servicesForm() form {
	services := form{Example: "{kafka: {brokers: 3}}", Fields: []field{}, TypeKey: "kind"}
	for _, k := range service.Kinds() {
		f := deriveForm(reflect.TypeOf(k.NewConfig()), "")
		f.Fields = append(f.Fields,
			optional("aliases", "Further host names of the service.", orList(textForm("db.local"))),
			optional("kind", "The kind of service, if that is not its name.", choiceForm([]string{k.Name})),
			optional("faults", "The kinds of faults that affect the service, or none.", groupFaultsForm()))
		services.Fields = append(services.Fields, optional(k.Name, k.Doc, f))
	}
	return services
}

func deriveForm(t reflect.Type, tag reflect.StructTag) form {
	f := deriveShape(t, tag)
	f.Example = cmp.Or(tag.Get("example"), f.Example)
	return f
}

func deriveShape(t reflect.Type, tag reflect.StructTag) form {
	switch zero := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Duration]():
		return durationForm("5s")
	case t == reflect.TypeFor[regexp.Regexp]():
		return patternForm(`'id=(\w+)'`)
	case reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return checkedForm("text", anyScalar, func(text string) error {
			return reflect.New(t).Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text))
		})
	case zero.CanInt() || zero.CanUint():
		least, most := 0, math.MaxInt32
		_, _ = fmt.Sscanf(tag.Get("range"), "%d..%d", &least, &most) // the tag is optional
		return integerForm(fmt.Sprint(max(least, 1)), "a whole number", least, most)
	}
	switch t.Kind() {
	case reflect.Bool:
		return flagForm()
	case reflect.String:
		return deriveStringForm(strings.Fields(tag.Get("choices")))
	case reflect.Pointer:
		return deriveShape(t.Elem(), tag)
	case reflect.Slice:
		f := listForm(deriveShape(t.Elem(), tag))
		f.Scalar = expandScalar(f.Items.Scalar, yaml.SequenceNode)
		return f
	case reflect.Map:
		value := deriveShape(t.Elem(), tag)
		return mapForm("{name: "+value.Example+"}", value)
	case reflect.Struct:
		return deriveStructForm(t)
	}
	panic(fmt.Sprintf("world: a service's settings cannot have the type %v", t))
}

func deriveStringForm(choices []string) form {
	if len(choices) == 0 {
		return textForm("name")
	}
	return checkedForm(choices[0], choiceForm(choices).Scalar.Schema, func(text string) error {
		if !slices.Contains(choices, text) {
			return fmt.Errorf("%q is not one of %s", text, strings.Join(choices, ", "))
		}
		return nil
	})
}

func deriveStructForm(t reflect.Type) form {
	f := form{Example: "{}", Fields: []field{}}
	for member := range t.Fields() {
		name, _, _ := strings.Cut(member.Tag.Get("yaml"), ",")
		if name == "" || name == "-" {
			continue
		}
		added := optional(name, member.Tag.Get("doc"), deriveForm(member.Type, member.Tag))
		added.Required = member.Tag.Get("spec") == "required"
		if member.Tag.Get("spec") == "short" {
			f.Scalar = expandScalar(added.Scalar, yaml.MappingNode, &yaml.Node{Kind: yaml.ScalarNode, Value: name})
		}
		if f.Fields = append(f.Fields, added); len(f.Fields) == 1 {
			f.Example = "{" + name + ": " + added.Example + "}"
		}
	}
	return f
}

// expandScalar accepts a scalar in place of a list or a mapping, and rewrites it as one for the decoder.
func expandScalar(s *yamlform.Scalar, kind yaml.Kind, key ...*yaml.Node) *yamlform.Scalar {
	if s == nil {
		return nil
	}
	return &yamlform.Scalar{Schema: s.Schema, Check: func(n *yaml.Node) error {
		if s.Check != nil {
			if err := s.Check(n); err != nil {
				return err
			}
		}
		*n = yaml.Node{Kind: kind, Line: n.Line, Content: append(slices.Clip(key), new(*n))}
		return nil
	}}
}
