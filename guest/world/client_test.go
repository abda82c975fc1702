package world

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// reformat is a correct store whose responses to reads have another form. value is empty for an absent key.
func reformat(format func(value string) string) func(sim.NodeID) sim.Node {
	return serve(store{}, 1, func(_ int, value string) (int, string) { return http.StatusOK, format(value) })
}

func TestValuesAreFoundInResponses(t *testing.T) {
	testtier.Long(t)
	revision := 0
	asJSON := func(value string) string {
		revision++
		return fmt.Sprintf(`{"kvs": [{"value": %q}], "revision": %d}`, value, revision)
	}
	omitEmpty := func(value string) string { return strings.Replace(asJSON(value), `{"value": ""}`, "", 1) }
	for _, c := range []struct {
		answer string
		format func(value string) string
		misfit string // empty: the run is valid
	}{
		{"", func(value string) string { return value }, ""},
		{"'={value}='", func(value string) string { return "=" + value + "=\n" }, ""},
		{"{json: kvs.0.value}", asJSON, ""},
		{"{json: .}", func(value string) string { return fmt.Sprintf("%q", value) }, ""},
		{`{regexp: '"value": "(\w*)"'}`, asJSON, ""},
		{"{json: kvs.0.value, optional: true}", omitEmpty, ""},
		{"", asJSON, "holds JSON where a plain value is expected"},
		{`'{"value":"{value}"}'`, asJSON, "does not fit the template"},
		{"{json: kvs.0.value}", omitEmpty, "has no field kvs.0.value"},
		{"{json: value}", func(value string) string { return "=" + value }, "is not JSON"},
		{"{regexp: 'val=(.*)'}", asJSON, "does not match val=(.*)"},
	} {
		w := mustReadText(t, clients+"    put: PUT /{key}\n    get:\n      request: GET /{key}\n      answer: "+c.answer)
		r := runWithoutFaults(w, reformat(c.format))
		if c.misfit != "" {
			assert.ErrorContains(t, r.Err, "line 9: clients.operations.get.answer: the response to GET /", c.answer)
			assert.ErrorContains(t, r.Err, c.misfit, c.answer)
			continue
		}
		assert.Equal(t, checkers.Valid, r.Verdict, "%s: %s", c.answer, r.Detail)
		stale := runWithoutFaults(w, reformat(func(value string) string { return c.format(strings.ReplaceAll(value, "2", "1")) }))
		assert.Equal(t, checkers.Invalid, stale.Verdict, c.answer)
	}
}

func TestAnEmptyBodyAfterAWriteIsALostWrite(t *testing.T) {
	w := mustReadText(t, clients+"    put: PUT /{key}\n    get: GET /{key}")
	assert.Equal(t, checkers.Invalid, runWithoutFaults(w, reformat(func(string) string { return "" })).Verdict)
}

func TestEmptyCollectionsAndCountersAreNotAccused(t *testing.T) {
	operations := "    add: APPEND /{key}\n    read: %s /{key}\n  model: %s"
	absentIfZero := serve(store{}, 1, func(status int, text string) (int, string) {
		if text == "0" {
			status = http.StatusNotFound
		}
		return status, text
	})
	r := runWithoutFaults(mustReadText(t, clients+fmt.Sprintf(operations, "COUNT", "counter")), absentIfZero)
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)

	set := mustReadText(t, clients+fmt.Sprintf(operations, "GET", "set"))
	r = runWithoutFaults(set, reformat(func(list string) string {
		if list == "" {
			return "null"
		}
		return list
	}))
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	r = runWithoutFaults(set, reformat(func(list string) string { return fmt.Sprintf(`{"items": %q}`, list) }))
	assert.ErrorContains(t, r.Err, "holds a JSON object")
}

func TestAServerWithOneRegisterGetsOneKey(t *testing.T) {
	r := runWithoutFaults(mustReadText(t, clients+"    put: PUT /value\n    get: GET /value"), serve(store{}, 1, nil))
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
}

// redirectWrites is a cluster whose n1 has all data. The others redirect writes to a location, and reads to n1.
func redirectWrites(status int, location string) func(sim.NodeID) sim.Node {
	leader := serve(store{}, 1, nil)
	return func(id sim.NodeID) sim.Node {
		if id == 1 {
			return leader(id)
		}
		return sim.Spawn(func(p *sim.Proc) {
			c := tcp.NewClient(p)
			l, _ := c.Listen(80) // a new node has no other listener
			for {
				conn, err := c.Accept(l, sim.Forever)
				if err != nil {
					panic(err)
				}
				if r, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
					_, _ = io.Copy(io.Discard, r.Body)
					out := httptest.NewRecorder()
					out.Header().Set("Connection", "close")
					if r.Method == http.MethodGet {
						http.Redirect(out, r, "http://n1"+r.URL.Path, http.StatusSeeOther)
					} else {
						http.Redirect(out, r, location+r.URL.Path, status)
					}
					_ = out.Result().Write(conn)
				}
				conn.Close()
			}
		})
	}
}

func TestClientsFollowRedirects(t *testing.T) {
	testtier.Long(t)
	w := mustReadText(t, strings.Replace(clients, "nodes: 1", "nodes: 3", 1)+"    put: PUT /{key}\n    get: GET /{key}")
	for status, location := range map[int]string{301: "http://n1", 302: "http://N1:80", 307: "http://10.0.0.1", 308: "//n1"} {
		r := runWithoutFaults(w, redirectWrites(status, location))
		require.Equal(t, checkers.Valid, r.Verdict, "%d: %s", status, r.Detail)
		assert.Zero(t, r.Contents.Get("info"), status)
		assert.Positive(t, r.Coverage.Get("n3 communicates with another node"), "a redirect is communication")
	}
	for location, want := range map[string]string{
		"http://n1:9":           "a redirect to http://n1:9/",
		"http://localhost:8080": `"localhost" is not the name or address of a node`,
		"https://n1":            "not an http URL",
		"":                      "still redirected after 10 redirects",
	} {
		r := runWithoutFaults(w, redirectWrites(http.StatusTemporaryRedirect, location))
		assert.Equal(t, `eventually "clients are served"`, r.Property, location)
		assert.Contains(t, r.Detail, want)
	}
	r := runWithoutFaults(w, redirectWrites(http.StatusSeeOther, "http://n1"))
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	assert.Equal(t, r.Contents.Get("info"), r.Contents.Get(cluster.UnknownStatus+"303"), "the write may have been applied")
	assert.Positive(t, r.Contents.Get("info"))
}
