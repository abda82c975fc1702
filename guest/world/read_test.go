package world

import (
	"encoding/json"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/jsonschema-go/jsonschema"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/world/internal/shellwords"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/seedbed.schema.json anew")

const (
	head    = "program: .\nnodes: 1\n"
	clients = head + "clients:\n  port: 80\n  operations:\n" // operations begin in line 6
)

func readText(t *testing.T, text string) (*World, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "seedbed.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	w, err := Read(file)
	if err != nil {
		require.True(t, strings.HasPrefix(err.Error(), file+": "), err)
		require.NotContains(t, err.Error(), "\n")
	}
	return w, err
}

func mustReadText(t *testing.T, text string) *World {
	t.Helper()
	w, err := readText(t, text)
	require.NoError(t, err, text)
	return w
}

// malformed are files of the wrong shape, which the JSON Schema must reject too, with a part of their error.
var malformed = map[string]string{
	"- program: .":                                          "line 1: expected a mapping, found a list",
	head + "nodez: 3":                                       "line 3: nodez: unknown field; the fields here are program, tags, ldflags, nodes,",
	"program: .\nnodes: many":                               `line 2: nodes: "many" is not a number of nodes from 1 to 255; for example: nodes: 3`,
	"program: .\nnodes: 0":                                  `line 2: nodes: "0" is not a number of nodes`,
	"program: .\nnodes: [a, b]":                             "line 2: nodes: expected a single value or a mapping, found a list",
	"program: .\nnodes:\n  a:\n    arg: x":                  "line 4: nodes.a.arg: unknown field; the fields here are args, env, delay",
	"program: [a]\nnodes: 1":                                "line 1: program: expected a single value, found a list; for example: program: ./cmd/server",
	head + "args: {name}":                                   `line 3: args: YAML reads {name} as a mapping; put it in quotes: "{name}"`,
	head + "args: [-id, {name}]":                            `line 3: args[1]: YAML reads {name} as a mapping`,
	head + "env: [A=b]":                                     "line 3: env: expected a mapping, found a list; for example: env: {LOG_LEVEL: debug}",
	head + "memory: much":                                   `line 3: memory: "much" is not a size`,
	head + "restart: never":                                 `line 3: restart: "never" is unknown; the choices are: boot`,
	head + "recovery: 2 minutes":                            `line 3: recovery: "2 minutes" is not a duration`,
	head + "recovery: -1s":                                  `line 3: recovery: -1s is negative`,
	head + "faults:\n  time: 30":                            "line 4: faults.time: 30 has no unit: write 30s for seconds",
	head + "faults:\n  all_end: maybe":                      `line 4: faults.all_end: "maybe" is neither true nor false`,
	head + "faults:\n  with: crash":                         `line 4: faults.with: expected a list, found "crash"; for example: with: [sync_error]`,
	head + "faults:\n  with: [explode]":                     `line 4: faults.with[0]: there is no fault "explode"; the kinds are: backlog, bit_rot,`,
	head + "faults:\n  without:\n  - crash\n  - partitions": `line 6: faults.without[1]: there is no fault "partitions"`,
	head + "output: [{role: leader}]":                       "line 3: output[0].match: missing",
	head + "output:\n-":                                     "line 4: output[0]: the item is empty",
	head + "output: [{match: x, excuse: y}]":                `line 3: output[0].excuse: "y" is unknown; the choices are: disk, majority`,
	head + "allow_panics: {excuse: y}":                      `line 3: allow_panics.excuse: "y" is unknown`,
	head + "allow_panics: disk":                             `line 3: allow_panics: "disk" is neither true nor false; for example: allow_panics: true, or {excuse: disk}`,
	head + "clients: {port: 70000}":                         `line 3: clients.port: "70000" is not a port from 0 to 65535`,
	head + "clients: {refused: [503, 99]}":                  `line 3: clients.refused[1]: "99" is not an HTTP status`,
	head + "clients: {model: x}":                            `line 3: clients.model: "x" is unknown; the choices are: keys, register, lists`,
	clients + "    get: /x":                                 `line 6: clients.operations.get: "/x" is not a method and a path; for example: get: PUT /keys/{key}`,
	clients + "    get: {answer: x}":                        `line 6: clients.operations.get.request: missing`,
	head + "maelstrom:\n  workload: echo\n  level: 1":       "line 5: maelstrom.level: unknown field",
}

// senseless are files whose shape is right, or that are no YAML at all.
var senseless = map[string]string{
	"":                       "the file is empty",
	head + "---\nfaults: {}": "line 3: a second YAML document begins here",
	head + "nodes: 3":        "line 3: nodes: already set in line 2",
	"program: .\n\tnodes: 1": "line 2: nodes: the line is indented with a tab; indent with spaces",
	head + "faults:\n    time: 3s\n  calm: 1s":        "line 5: calm: the indentation does not match the lines above",
	head + "args: {name} -v":                          "line 3: args: the value has characters with a meaning in YAML; put it in quotes: '{name} -v'",
	head + "args: -motd a: b":                         "line 3: args: the value has characters with a meaning in YAML",
	head + `args: "a b" c`:                            `line 3: args: the value has characters with a meaning in YAML; put it in quotes: '"a b" c'`,
	head + "args: \"-v\nmemory: 1GB":                  "line 3: args: a quote is not closed",
	head + "args: [a, b\nmemory: 1GB":                 "line 3: args: a bracket is not closed",
	head + "args: *common":                            "line 3: args: the alias *common has no anchor",
	head + "args: &a [*a]":                            "line 3: the alias *a is inside its own anchor",
	head + "args: -motd \"good":                       `line 3: args: the quote " is not closed`,
	head + "# caf\xe9\n":                              "line 3: the line is not UTF-8 text",
	"program: .\nnodes:3\nmemory: 1GB":                "line 2: a field needs a colon and a space; write nodes: 3",
	"program .\nnodes: 3":                             "line 1: a field needs a colon and a space; write program: .",
	head + "output:\n- match: \"\\d+\"":               "line 4: match: a backslash in double quotes starts an escape sequence",
	head + "clients: {operations: {get: GET /{key}}}": "line 3: clients: inside brackets,",

	head + "memory: 2GB":                                                  "line 3: memory: a program can have 1 GiB at most",
	head + "faults: {time: 100h}":                                         "line 3: faults.time: out of range",
	head + "workload: {args: -v}":                                         "line 3: workload.program: missing",
	head + "output: [{match: '('}]":                                       `line 3: output[0].match: "(" is not a regular expression`,
	head + "output: [{match: x, one_node: y}]":                            "line 3: output[0].one_node: match needs a group",
	head + "output: [{match: x, fact: a b}]":                              `line 3: output[0].fact: "a b" is not an identifier`,
	head + "output: [{match: x, role: emitter}]":                          `line 3: output[0].role: "emitter" is reserved`,
	head + "maelstrom: raft":                                              `line 3: maelstrom.workload: unknown workload "raft"; the choices are: broadcast, echo,`,
	head + "maelstrom:\n  workload: txn-list-append\n  consistency: good": `line 5: maelstrom.consistency: unknown consistency "good"`,

	head + "clients: {operations: {get: GET /x}}":                                "line 3: clients.port: missing",
	clients + "    take: GET /x":                                                 "line 6: clients.operations.take: the model keys has no such operation; its operations are: get, put,",
	clients + "    get: GET /keys/{id}":                                          "line 6: clients.operations.get: {id} is not a placeholder here; use {key}",
	clients + "    get: GET /{key}/{value}":                                      "line 6: clients.operations.get: {value} is not a placeholder here",
	clients + "    get: GET /%zz":                                                `line 6: clients.operations.get: "GET /%zz" is not a valid method and path`,
	clients + "    cas: PUT /{key}":                                              "line 6: clients.operations.cas: the request never sends {old}",
	clients + "    get: GET /keys/:key\n    put: PUT /{key}":                     "line 6: clients.operations.get: other operations use {key}, and this one does not",
	clients + "    put:\n      request: PUT /\n      body: '{\"v\": \"{val}\"}'": "line 8: clients.operations.put.body: {val} is not a placeholder here; use {key} or {value}",
	clients + "    put: {request: PUT /, body: x}":                               "line 6: clients.operations.put.body: the request never sends {value}",
	clients + "    put: {request: PUT /, header: {Key: '{k}'}}":                  "line 6: clients.operations.put.header.Key: {k} is not a placeholder here",
	clients + "    get: {request: GET /, answer: 'v={v}'}":                       "line 6: clients.operations.get.answer: {v} is not a placeholder here",
	clients + "    get: {request: GET /, answer: value}":                         "line 6: clients.operations.get.answer: must contain {value} once",
	clients + "    get: {request: GET /, answer: {regexp: v}}":                   "line 6: clients.operations.get.answer.regexp: needs a group",
	clients + "    get: {request: GET /, answer: {json: v, regexp: (v)}}":        "line 6: clients.operations.get.answer: needs exactly one of json and regexp",
}

func TestErrorsNameFileLineAndField(t *testing.T) {
	for _, cases := range []map[string]string{malformed, senseless} {
		for text, want := range cases {
			_, err := readText(t, text)
			assert.ErrorContains(t, err, "seedbed.yaml: "+want, text)
		}
	}
}

func TestAliasesCannotExhaustMemory(t *testing.T) {
	text := head + "x-a: &a [1, 1, 1, 1, 1, 1, 1, 1, 1, 1]\n"
	for level := 'b'; level < 'z'; level++ {
		text += "x-" + string(level) + ": &" + string(level) + " [" + strings.Repeat("*"+string(level-1)+", ", 10) + "]\n"
	}
	_, err := readText(t, text)
	assert.ErrorContains(t, err, "once its aliases are expanded")
}

// everyForm uses each alternative of each field.
var everyForm = []string{`
x-node: &node {args: &join [-join, n1], delay: 1s}
program: .
tags: [a, b]
nodes:
  n1:
  n2: *node
  n3: {<<: *node, delay: 0s, env: {N: 3}}
args: *join
files: {/etc/a: a}
memory: 64 MiB
restart: boot
independent_nodes: true
allow_panics: [{match: x}, {excuse: disk}]
output: [{match: (x), fact: X, role: x, never: a, excuse: majority, one_node: b}]
clients:
  port: 80
  model: keys
  refused: &refused [503, 429]
  absent: 404
  timeout: 1.5s
  operations:
    put: {request: 'PUT /{key}', header: {A: b}, body: '{"v":"{value}"}'}
    get: {request: 'GET /{key}', answer: {json: v, optional: true}}
workload: {program: ., args: a b, env: {A: true}}
faults: {with: [sync_error], without: [crash], time: 1m, calm: 1s, all_end: true, lying_sync: false}
recovery: 1h30m
`, head + "tags: a,b\nallow_panics: true\nmaelstrom: echo\nfaults:\n",
	head + "allow_panics: {excuse: disk}\nmaelstrom: {workload: txn-list-append, consistency: serializable, availability: 0.5}\n",
	clients + "    get: {request: 'GET /', answer: {regexp: (.*)}}", clients + "    get: {request: 'GET /', answer: 'v={value}'}",
}

func TestAliasesAndMergeKeysWorkEverywhere(t *testing.T) {
	w := mustReadText(t, everyForm[0])
	join := Words{"-join", "n1"}
	assert.Equal(t, Nodes{{Name: "n1"}, {Name: "n2", Args: join, Delay: time.Second}, {Name: "n3", Args: join, Env: map[string]string{"N": "3"}}}, w.Nodes)
	assert.Equal(t, join, w.Args)
	assert.Equal(t, Statuses{503, 429}, w.Clients.Refused)
	assert.Equal(t, Extract{JSON: "v", Optional: true}, w.Clients.Operations["get"].Extract)
	assert.Len(t, w.AllowPanics, 2)

	var direct World // without Read
	require.NoError(t, yaml.Unmarshal([]byte(everyForm[0]), &direct))
	assert.Equal(t, w.Nodes, direct.Nodes)
}

func TestFilesAreReadAsPeopleSaveThem(t *testing.T) {
	utf16 := "\xff\xfe"
	for _, c := range head {
		utf16 += string([]byte{byte(c), 0})
	}
	for _, text := range []string{
		"program: .\r\nnodes: 1\r\n", "\ufeff" + head, utf16, "---\n" + head + "---\n# nothing more\n", head + "...\n", "program: .\nnodes: '1'\nrecovery: 0",
	} {
		assert.Equal(t, Count(1), mustReadText(t, text).Nodes, text)
	}
	assert.True(t, harness.IsFile("CLUSTER.YAML"))
}

func TestQuotesInArgumentsWorkAsInAShell(t *testing.T) {
	for text, want := range map[string]Words{
		`-motd "good morning"`:       {"-motd", "good morning"},
		`--motd='good "old" day' ""`: {`--motd=good "old" day`, ""},
		`a\ b "c \"d\" \\" it\'s`:    {"a b", `c "d" \`, "it's"},
		`-re \d+ C:\data $HOME *`:    {"-re", `\d+`, `C:\data`, "$HOME", "*"},
		`-c={"a":["b"]} '{"c": 1}'`:  {`-c={"a":["b"]}`, `{"c": 1}`},
	} {
		assert.Equal(t, want, mustReadText(t, head+"args: >-\n  "+text).Args, text)
		again, err := shellwords.Split(shellwords.Join(want))
		require.NoError(t, err)
		assert.Equal(t, want, Words(again))
	}
}

func TestUnknownPlaceholdersInArgumentsGetAWarning(t *testing.T) {
	warnings := mustResolve(mustReadText(t, head+"args: -id {id} -name {name} -at {address}")).warnings()
	require.Len(t, warnings, 1)
	assert.ErrorContains(t, warnings[0], "line 3: args: {id} is passed on literally")
}

func TestMissingFilesAreErrorsOfTheirField(t *testing.T) {
	for text, want := range map[string]string{
		"program: habits\nnodes: 1":         "line 1: program: a directory needs a leading dot: ./habits",
		"program: habits/main.go\nnodes: 1": "line 1: program: habits/main.go is a file; name its package: ./habits",
		"program: ./nowhere\nnodes: 1":      "line 1: program: ",
		head + "files:\n  /etc/a: nowhere":  "line 4: files./etc/a: ",
	} {
		w := mustReadText(t, text)
		w.Folder = "testdata"
		_, err := w.Scenario(t.Context(), os.Stderr)
		assert.ErrorContains(t, err, want)
	}
}

func TestWithoutIsObeyedByFaultsThatNeverEnd(t *testing.T) {
	for _, without := range [][]string{{"crash", "pause"}, {"crash", "pause", "isolate", "partition", "clog", "clock_drift", "clock_jump"}} {
		w := &World{Name: "x", Program: "-", Nodes: Count(3), Faults: Faults{Without: without}}
		for seed := range uint64(100) {
			for _, e := range w.faultSpace().Draw(seed + 1).Faults {
				require.NotContains(t, without, nemesis.KindName(e.Fault))
			}
		}
	}
}

func TestFormHasExactlyTheFieldsOfTheTypes(t *testing.T) {
	var compare func(f *form, of reflect.Type)
	compare = func(f *form, of reflect.Type) {
		switch {
		case of.Kind() == reflect.Slice && f.Items != nil:
			compare(f.Items, of.Elem())
		case of.Kind() == reflect.Map || of == reflect.TypeFor[Nodes]() || of == reflect.TypeFor[Groups]():
			compare(f.Values, of.Elem())
		case of == reflect.TypeFor[Request](): // its fields have other names in a file
			compare(&f.Fields[len(f.Fields)-1].Form, reflect.TypeFor[Extract]())
		case of.Kind() == reflect.Struct && of != reflect.TypeFor[Pattern]():
			var tags []string
			for _, sf := range reflect.VisibleFields(of) {
				if tag := sf.Tag.Get("yaml"); tag != "" && tag != "-" && !sf.Anonymous {
					tags = append(tags, tag)
					if i := slices.IndexFunc(f.Fields, func(ff field) bool { return ff.Name == tag }); i >= 0 {
						compare(&f.Fields[i].Form, sf.Type)
					}
				}
			}
			assert.ElementsMatch(t, tags, names(f.Fields, func(ff field) string { return ff.Name }), of)
		}
	}
	compare(worldForm(), reflect.TypeFor[World]())
}

func TestPublishedSchemaAgreesWithTheReader(t *testing.T) {
	const file = "../../docs/reference/seedbed.schema.json"
	current := worldForm().JSONSchema("seedbed.yaml")
	delete(current.Properties["services"].Properties, "sink") // registered by a test
	want, err := json.MarshalIndent(current, "", "  ")
	require.NoError(t, err)
	if *rewrite {
		require.NoError(t, os.WriteFile(file, append(want, '\n'), 0o644))
	}
	published, err := os.ReadFile(file)
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(published), "run go test ./guest/world -run Schema -rewrite")

	var schema jsonschema.Schema
	require.NoError(t, json.Unmarshal(published, &schema))
	resolved, err := schema.Resolve(nil)
	require.NoError(t, err)
	validate := func(text string) error {
		var value any
		require.NoError(t, yaml.Unmarshal([]byte(text), &value), text)
		return resolved.Validate(value)
	}
	for _, text := range everyForm {
		mustReadText(t, text)
	}
	for _, text := range slices.Concat(everyForm, exampleSpecs(t)) {
		assert.NoError(t, validate(text), text)
	}
	for text := range malformed {
		assert.Error(t, validate(text), text)
	}
}

// exampleSpecs returns the content of all specs in realworld, and checks that each can be read beside the files that it names.
func exampleSpecs(t *testing.T) (texts []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir("../../realworld", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !harness.IsFile(file) || filepath.Base(file) == "compose.yaml" {
			return err
		}
		_, err = Read(file)
		assert.NoError(t, err)
		text, err := os.ReadFile(file)
		texts = append(texts, string(text))
		return err
	}))
	require.NotEmpty(t, texts)
	return texts
}

func FuzzReadNeverPanics(f *testing.F) {
	for _, text := range everyForm {
		f.Add([]byte(text))
	}
	for text := range senseless {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		w := &World{Name: "fuzzed"}
		if err := w.decode(data); err != nil {
			require.NotContains(t, err.Error(), "yaml: ")
		} else if r, err := resolve(w); err == nil {
			r.cluster.Describe(w.Name).Space.Draw(1)
		}
	})
}
