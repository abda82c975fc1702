package scaffold

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// writeModule makes a module of main packages, given by directory and the body of main. Only their syntax must be valid.
func writeModule(t *testing.T, mains map[string]string) string {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/app\n\ngo 1.26\n"), 0o666))
	for name, body := range mains {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, name), 0o777))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name, "main.go"), []byte("package main\nfunc main() {\n"+body+"\n}\n"), 0o666))
	}
	return dir
}

func TestSpecs(t *testing.T) {
	testtier.Long(t)
	const keys = `mux.HandleFunc("PUT /keys/{id}", put); mux.HandleFunc("GET /keys/{id}", get);`
	const keysSpec = " operations: put: PUT /keys/{key} get: GET /keys/{key}"
	for name, c := range map[string]struct{ source, want string }{
		"patterns": {keys + `http.ListenAndServe(":81", mux)`, "nodes: 1 clients: port: 81" + keysSpec},
		"loopback by default": {
			keys + `flag.StringVar(&c.addr, "http", "127.0.0.1:82", ""); s := &http.Server{Addr: c.addr}; s.ListenAndServe()`,
			"nodes: 1 args: --http=:82 clients: port: 82" + keysSpec,
		},
		"described flag": {
			keys + `flag.StringVar(&a, "haddr", "localhost:90", "the HTTP bind address"); serve(a)`,
			"nodes: 1 args: --haddr=:90 clients: port: 90" + keysSpec,
		},
		"loopback only": {keys + `http.ListenAndServe("localhost:82", mux)`, "nodes: 1"},
		"unknown port":  {keys + `http.ListenAndServe(os.Args[1], mux)`, "nodes: 1"},
		"port flag": {
			keys + `port := flag.Int("p", 83, ""); net.Listen("tcp", ":7000"); http.ListenAndServe(fmt.Sprintf(":%d", *port), mux)`,
			"nodes: 1 clients: port: 83" + keysSpec,
		},
		"methods in the handler": {
			`http.HandleFunc("/keys/", func() { _ = r.URL.Path; _ = r.Method == http.MethodPut }); addr = addr + ":84"; http.ListenAndServe(addr, nil)`,
			"nodes: 1 clients: port: 84" + keysSpec,
		},
		"gin": {
			`g := r.Group("/keys"); g.PUT("/:id", put); g.GET("/:id", get); g.DELETE("/:id", del); r.Run(":85")`,
			"nodes: 1 clients: port: 85" + keysSpec + " delete: DELETE /keys/{key}",
		},
		"chi": {
			`r.Route("/keys", func(r chi.Router) { r.Put("/{k}", put); r.Get("/{k}", get) }); http.ListenAndServe(":86", r)`,
			"nodes: 1 clients: port: 86" + keysSpec,
		},
		"gorilla": {
			`r.HandleFunc("/keys/{k}", put).Methods("PUT"); r.HandleFunc("/keys/{k}", get).Methods(http.MethodGet); http.ListenAndServe(":87", r)`,
			"nodes: 1 clients: port: 87" + keysSpec,
		},
		"query": {
			`http.HandleFunc("/set", func() { r.FormValue("key"); r.FormValue("value") }); http.HandleFunc("/get", func() { r.FormValue("key") })
			http.ListenAndServe(":88", nil)`,
			"nodes: 1 clients: port: 88 operations: put: POST /set?key={key}&value={value} get: GET /get?key={key}",
		},
		"JSON": {
			"type T struct{ V string `json:\"value\"` }" + `
			m.HandleFunc("PUT /{k}", func() { d.Decode(&v) }); m.HandleFunc("GET /{k}", func() { e.Encode(v) }); http.ListenAndServe(":89", m)`,
			`nodes: 1 clients: port: 89 operations: put: {request: 'PUT /{key}', header: {Content-Type: application/json}, body: '{"value":"{value}"}'}` +
				` get: {request: 'GET /{key}', answer: {json: value}}`,
		},
		"a POST without a value": {`http.HandleFunc("/{k}", func() { _ = r.Method == "POST" }); http.ListenAndServe(":80", nil)`, "nodes: 1"},
		"Maelstrom":              {`reply("init_ok"); reply("broadcast_ok"); reply("echo_ok")`, "nodes: 3 maelstrom: broadcast"},
		"unknown workload":       {`reply("init_ok")`, "nodes: 3"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := writeModule(t, map[string]string{".": c.source})
			file := filepath.Join(dir, "seedbed.yaml")
			next, err := Init(Options{Dir: dir}, io.Discard)
			require.NoError(t, err)
			assert.Equal(t, "seedbed sweep "+file, next)
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			withoutComments := regexp.MustCompile(`#.*`).ReplaceAllString(string(text), "")
			assert.Equal(t, "program: . "+c.want, strings.Join(strings.Fields(withoutComments), " "))
			w, err := world.Read(file)
			require.NoError(t, err)
			require.NoError(t, w.Check())
		})
	}
}

func TestChoiceOfProgram(t *testing.T) {
	testtier.Long(t)
	const server = `net.Listen("tcp", ":7000")`
	readSpec := func(dir string) string {
		text, err := os.ReadFile(filepath.Join(dir, "seedbed.yaml"))
		require.NoError(t, err)
		return string(text)
	}
	dir := writeModule(t, map[string]string{"cmd/tool": "", "cmd/server": server})
	_, err := Init(Options{Dir: dir}, io.Discard)
	require.NoError(t, err)
	_, err = Init(Options{Dir: dir, Program: "./cmd/tool"}, io.Discard)
	require.ErrorContains(t, err, "seedbed.yaml already exists")
	assert.Contains(t, readSpec(dir), "program: ./cmd/server\n")

	dir = writeModule(t, map[string]string{"a": server, "b": server, "tool": ""})
	_, err = Init(Options{Dir: dir}, io.Discard)
	require.ErrorContains(t, err, "several programs (./a, ./b)")
	_, err = Init(Options{Dir: dir, Program: "c"}, io.Discard)
	require.ErrorContains(t, err, "the choices are: ./a, ./b, ./tool")
	_, err = Init(Options{Dir: dir, Model: "a"}, io.Discard)
	require.ErrorContains(t, err, "already holds a package")
	_, err = Init(Options{Dir: dir, Model: "a_test"}, io.Discard)
	require.ErrorContains(t, err, "cannot name a package")
	_, err = Init(Options{Dir: dir, Program: "b"}, io.Discard)
	require.NoError(t, err)
	assert.Contains(t, readSpec(dir), "program: ./b\n")
}

func TestTheMainPackageDecidesTheWorkload(t *testing.T) {
	dir := writeModule(t, map[string]string{"lib": "", "node": ""})
	for file, text := range map[string]string{
		"lib/main.go":  `package lib; var Types = []string{"init_ok", "cas"}`,
		"node/main.go": `package main; import "example.com/app/lib"; func main() { lib.Handle("echo") }`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o666))
	}
	var out strings.Builder
	_, err := Init(Options{Dir: dir}, &out)
	require.NoError(t, err)
	assert.Contains(t, out.String(), "for the workload echo\n")
}

func TestLocateSeedbed(t *testing.T) {
	const pseudo = "v0.0.0-20260101000000-0123456789ab"
	for _, c := range []struct{ version, sum, checkout, want string }{
		{"v1.2.0", "", "/src", "v1.2.0 "},
		{pseudo, "h1:x", "/cache", pseudo + " "},
		{pseudo, "", "/src", "v0.0.0 /src"},
		{"v1.2.0+dirty", "", "/src", "v0.0.0 /src"},
		{"(devel)", "", "", " "},
	} {
		version, replacement, err := locateSeedbed(&debug.BuildInfo{Main: debug.Module{Path: seedbedModule, Version: c.version, Sum: c.sum}}, c.checkout)
		assert.Equal(t, c.want, version+" "+replacement)
		assert.Equal(t, c.want == " ", err != nil, "%v", err)
	}
}

func TestABinaryFindsTheSourceOfItsArchive(t *testing.T) {
	const trimmed = seedbedModule + "/internal/commands/scaffold/model.go"
	root, err := filepath.EvalSymlinks(writeModule(t, nil))
	require.NoError(t, err)
	executable, link := filepath.Join(root, "bin", "seedbed"), filepath.Join(t.TempDir(), "seedbed")
	require.NoError(t, os.Mkdir(filepath.Dir(executable), 0o777))
	require.NoError(t, os.WriteFile(executable, nil, 0o777))
	require.NoError(t, os.Symlink(executable, link))
	assert.Empty(t, chooseCheckout(trimmed, executable), "the bin directory of another module")

	require.NoError(t, os.WriteFile(filepath.Join(root, "go.mod"), []byte("module "+seedbedModule+"\r\n"), 0o666))
	assert.Equal(t, root, chooseCheckout(trimmed, executable))
	assert.Equal(t, root, chooseCheckout(trimmed, link))
	assert.Empty(t, chooseCheckout(trimmed, ""))
}
