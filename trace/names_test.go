package trace

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/sim"
)

func TestRenamed(t *testing.T) {
	h := &Header{Names: map[sim.NodeID]string{6: "c1", 10: "c5", 16: "c11"}}
	for text, want := range map[string]string{
		"n6 asks n1, which knows n16 only": "c1 asks n1, which knows c11 only",
		"Grant{To:n6 [n6]}":                "Grant{To:c1 [c1]}",
		`n6 writes "n6 \" n6" to n6`:       `c1 writes "n6 \" n6" to c1`,
		"xn6, n6x, n_6, n, n06, on6":       "xn6, n6x, n_6, n, n06, on6",
		"n6→n10↔n6 én6 n6é":                "c1→c5↔c1 én6 n6é",
		"n99999999999999999999 nnn":        "n99999999999999999999 nnn",
		"n10  ok\nn6   ok\nn10 ok":         "c5   ok\nc1   ok\nc5 ok",
		"":                                 "",
	} {
		assert.Equal(t, want, h.Renamed(text))
		assert.Equal(t, text, new(Header).Renamed(text))
	}
}

// Operations show by their numbers, whatever their clients call them.
func TestRenamedOperations(t *testing.T) {
	h := &Header{Names: map[sim.NodeID]string{6: "c1"}}
	calls := map[string]int{"n6:0a/1": 0, "n6:0a/12": 7}
	for text, want := range map[string]string{
		"Request{n6:0a/12 put(x)}":       "Request{#7 put(x)}",
		"Repeated{n6:0a/1}, n6:0a/12 n6": "Repeated{#0}, #7 c1",
		"n6:0a/2, n6:0a/123, n6:":        "c1:0a/2, c1:0a/123, c1:",
		`n6 says "n6:0a/1"`:              `c1 says "n6:0a/1"`,
	} {
		assert.Equal(t, want, replaceNames(text, h.Name, calls))
	}
}
