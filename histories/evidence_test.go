package histories

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/topic"
	"github.com/seedbed-sim/seedbed/sim"
)

// script expands operations of process 0, one after the other, into EDN. Each is "f value", which succeeds with that value, or
// "f value -> result", or either behind "fail " or "info ".
func script(ops ...string) string {
	var all []string
	for _, op := range ops {
		outcome := "ok"
		if first, rest, _ := strings.Cut(op, " "); first == "fail" || first == "info" {
			outcome, op = first, rest
		}
		f, values, _ := strings.Cut(op, " ")
		input, result, differs := strings.Cut(values, " -> ")
		if !differs {
			result = input
		}
		all = append(all, "invoke 0 "+f+" "+input, outcome+" 0 "+f+" "+result)
	}
	return rows(all...)
}

func judged(t *testing.T, model, text string) (*History, checkers.Result) {
	t.Helper()
	h, r, err := check(t, model, text, Options{Level: checkers.ReadCommitted})
	require.NoError(t, err, "%s\n%s", model, text)
	return h, r
}

// evidenceCases have, for each model, a write and a read that sees it, and a read of the empty state.
var evidenceCases = map[string]struct{ write, read, empty string }{
	"register":       {"write 1", "read nil -> 1", "read nil"},
	"cas-register":   {"write [k 1]", "cas [k [1 2]]", "fail cas [k [1 2]], :error 20"},
	"kv":             {"put [k 1]", "get [k nil] -> [k 1]", "get [k nil]"},
	"multi-register": {"txn [[:write x 1]]", "txn [[:read x nil]] -> [[:read x 1]]", "txn [[:read x nil]]"},
	"rw-register":    {"txn [[:w x 1]]", "txn [[:r x nil]] -> [[:r x 1]]", "txn [[:r x nil]]"},
	"long-fork":      {"write [[:w x 1]]", "read [[:r x nil]] -> [[:r x 1]]", "read [[:r x nil]]"},
	"list-append":    {"txn [[:append x 1]]", "txn [[:r x nil]] -> [[:r x [1]]]", "txn [[:r x nil]]"},
	"bank":           {"transfer {:from 0 :to 1 :amount 1}", "read nil -> [1 1]", "read nil -> [2 0]"},
	"set":            {"add 1", "read nil -> [1]", "read nil -> []"},
	"counter":        {"add 1", "read nil -> 1", "read nil -> 0"},
	"pn-counter":     {"add 1", "read nil -> 1, :final? true", "read nil -> 0, :final? true"},
	"queue":          {"enqueue 1", "dequeue nil -> 1", "dequeue nil"},
	"lock":           {"acquire nil", "release nil", "fail release nil"},
	"mutex":          {"acquire nil", "release nil", "fail release nil"},
	"log":            {"append a", "read nil -> [a]", "read nil -> []"},
	"kafka":          {"send [[:send k 1]] -> [[:send k [0 1]]]", "poll [[:poll]] -> [[:poll {k [[0 1]]}]]", "poll [[:poll]] -> [[:poll {}]]"},
	"unique-ids":     {"generate nil -> 1", "generate nil -> 2", "generate nil -> 3"},
	"echo":           {"echo 1", "echo 2", "info echo 3"},
}

func TestNothingCheckedIsUnknown(t *testing.T) {
	for _, m := range Models() {
		require.Contains(t, evidenceCases, m.Name)
	}
	for model, c := range evidenceCases {
		t.Run(model, func(t *testing.T) {
			verdict := func(ops ...string) checkers.Verdict { _, r := judged(t, model, script(ops...)); return r.Verdict }
			if model == "bank" {
				assert.Equal(t, checkers.Unknown, verdict(c.write, c.read), "the only read is compared with itself")
				assert.Equal(t, checkers.Valid, verdict(c.empty, c.write, c.read))
			} else {
				assert.Equal(t, checkers.Valid, verdict(c.write, c.read))
			}
			assert.Equal(t, checkers.Unknown, verdict("fail "+c.write, c.empty), "every write was refused")
			assert.Equal(t, checkers.Unknown, verdict("info "+c.write, c.empty), "no write is known to have happened")

			weak := func(tolerated bool, ops ...string) {
				h, r := judged(t, model, script(ops...))
				if !tolerated {
					assert.Equal(t, checkers.Unknown, r.Verdict, ops)
					return
				}
				assert.Equal(t, checkers.Valid, r.Verdict, ops)
				assert.Contains(t, strings.Join(h.Notes, "\n"), "weak evidence", ops)
			}
			weak(model == "list-append", c.empty)
			if model != "echo" {
				weak(slices.Contains(strings.Fields("register cas-register kv lock mutex"), model), c.write)
			}
		})
	}
}

func TestAReadMustFollowAWriteOfItsObject(t *testing.T) {
	for model, ops := range map[string][]string{
		"set":        {"read nil -> []", "add 1"},
		"g-set":      {"add [a 1]", "read [b nil] -> [b []]"},
		"counter":    {"add [a 1]", "read [b nil] -> [b 0]"},
		"pn-counter": {"add 1", "read nil -> 0"}, // which may lag
	} {
		_, r := judged(t, model, script(ops...))
		assert.Equal(t, checkers.Unknown, r.Verdict, model)
		assert.Contains(t, r.Detail, "nothing was checked: no read", model)
	}
}

func TestFinalReadsMayNotBeStale(t *testing.T) {
	for _, c := range []struct {
		model, anomaly string
		before         []string
		stale, fresh   string
	}{
		{"broadcast", "lost element", []string{"broadcast 1"}, "read nil -> []", "read nil -> [1]"},
		{"g-set", "lost element", []string{"add [k 1]"}, "read [k nil] -> [k []]", "read [k nil] -> [k [1]]"},
		{"set", "lost element", []string{"info add 1", "read nil -> [1]"}, "read nil -> []", "read nil -> [1]"},
		{"g-counter", "lost add", []string{"add 2"}, "read nil -> 0", "read nil -> 2"},
		{"list-append", "lost element", []string{"txn [[:append x 1]]"}, "txn [[:r x nil]]", "txn [[:r x nil]] -> [[:r x [1]]]"},
		{"rw-register", "lost element", []string{"txn [[:w x 1]]"}, "txn [[:r x nil]]", "txn [[:r x nil]] -> [[:r x 1]]"},
		{"long-fork", "lost element", []string{"write [[:w x 1]]"}, "read [[:r x nil]]", "read [[:r x nil]] -> [[:r x 1]]"},
	} {
		t.Run(c.model, func(t *testing.T) {
			stale := strings.SplitAfter(script(c.stale), "\n")
			for _, marks := range [][2]string{{"", ""}, {":final? true", ""}, {"", ":final? true"}, {":final? false", ""}} {
				text := script(c.before...) + "{" + marks[0] + " " + stale[0][1:] + "{" + marks[1] + " " + stale[1][1:] + script(c.fresh)
				want := ""
				if strings.Contains(marks[0]+marks[1], "true") {
					want = c.anomaly
				}
				_, r := judged(t, c.model, text)
				assert.Equal(t, want, r.Anomaly, "%s%v", text, r)
			}
			_, r := judged(t, c.model, script(c.before...)+script(c.fresh+", :final? true"))
			assert.Equal(t, checkers.Valid, r.Verdict, r)
		})
	}
	concurrent := rows("invoke 0 add 1", "invoke 1 read nil, :final? true", "ok 0 add 1", "ok 1 read []") + script("read nil -> [1]")
	_, r := judged(t, "set", concurrent)
	assert.Equal(t, checkers.Valid, r.Verdict, "the add had not ended: %v", r)

	for _, text := range []string{
		"process,type,f,value,final?\n0,invoke,add,1,\n0,ok,add,1,\n0,invoke,read,,TRUE\n0,ok,read,[],\n0,invoke,read,,\n0,ok,read,[1],\n",
		`{"f":"add","value":1,"start":1,"end":2} {"f":"read","value":[],"start":3,"end":6,"final":true} {"f":"read","value":[1],"start":4,"end":7}`,
	} {
		_, r := judged(t, "set", text)
		assert.Equal(t, "lost element", r.Anomaly, text)
	}
}

func TestFinalPollsReachTheEnd(t *testing.T) {
	sent := script("send [[:send k 1] [:send k 2] [:send j 1]] -> [[:send k [0 1]] [:send k [1 2]] [:send j [0 1]]]", "assign [k]")
	const first, second = "poll [[:poll]] -> [[:poll {k [[0 1]]}]]", "poll [[:poll]] -> [[:poll {k [[1 2]]}]]"
	const final = ", :final? true"
	for text, anomaly := range map[string]string{
		script(first):                     "",
		script(first + final):             topic.UnseenRecord,
		script(first+final, second+final): "", // and j is not assigned
		script(first, "info poll [[:poll]]", "poll [[:poll]] -> [[:poll {}]]"+final): "",
	} {
		_, r := judged(t, "kafka", sent+text)
		assert.Equal(t, anomaly, r.Anomaly, "%s%v", text, r)
	}
}

func TestOneOperationMayNotPollARecordTwice(t *testing.T) {
	for _, mode := range []string{"assign [k]", "subscribe [k]"} {
		for _, offset := range []string{"0", "nil"} {
			record := "[" + offset + " 1]"
			sent := script("send [[:send k 1]] -> [[:send k "+record+"]]", mode)
			for _, poll := range []string{
				"poll [[:poll]] -> [[:poll {k [" + record + record + "]}]]",
				"txn [[:poll] [:poll]] -> [[:poll {k [" + record + "]}] [:poll {k [" + record + "]}]]",
			} {
				_, r := judged(t, "kafka", sent+script(poll))
				assert.Equal(t, topic.InternalPollBack, r.Anomaly, "%s, %s", mode, poll)
				_, r = judged(t, "kafka", sent+script(poll+", :rebalance-log [{:keys [k]}]"))
				assert.Equal(t, checkers.Valid, r.Verdict, "%s, %s: %v", mode, poll, r)
			}
		}
	}
}

func TestMaelstromsSetsMayListAnElementTwice(t *testing.T) {
	for model, anomaly := range map[string]string{"broadcast": "", "maelstrom-g-set": "", "set": "duplicated element", "set-full": "duplicated element"} {
		_, r := judged(t, model, script("add 1", "add 2", "read nil -> [1 2 1]"))
		assert.Equal(t, anomaly, r.Anomaly, model)
	}
	_, r := judged(t, "set", script("broadcast 1", "read nil -> [1 1]"))
	assert.Equal(t, checkers.Valid, r.Verdict)
}

func TestStringsAreNotNumbers(t *testing.T) {
	// W is what is written, and R what is read.
	for _, c := range []struct {
		model string
		ops   []string
	}{
		{"register", []string{"write W", "read nil -> R"}},
		{"lin-kv", []string{"write [4 W]", "read [4 nil] -> [4 R]"}},
		{"kv", []string{"put [k W]", "get [k nil] -> [k R]"}},
		{"multi-register", []string{"txn [[:write x W]]", "txn [[:read x nil]] -> [[:read x R]]"}},
		{"rw-register", []string{"txn [[:w x W]]", "txn [[:r x nil]] -> [[:r x R]]"}},
		{"long-fork", []string{"write [[:w x W]]", "read [[:r x nil]] -> [[:r x R]]"}},
		{"list-append", []string{"txn [[:append x 3] [:append x W]]", "txn [[:r x nil]] -> [[:r x [3 R]]]"}},
		{"broadcast", []string{"broadcast W", "read nil -> [R]"}},
		{"counter", []string{"add W", "read nil -> R"}},
		{"g-counter", []string{"add [k W]", "read [k nil] -> [k R]"}},
		{"bank", []string{"read nil -> [W 0]", "transfer {:from 0 :to 1 :amount W}", "read nil -> [0 R]"}},
		{"queue", []string{"enqueue W", "dequeue nil -> R"}},
		{"log", []string{"append W -> nil", "read nil -> [R]"}},
		{"kafka", []string{"send [[:send k W]] -> [[:send k [0 W]]]", "poll [[:poll]] -> [[:poll {k [[0 R]]}]]"}},
		{"kafka", []string{"send [[:send W 1]] -> [[:send W [0 1]]]", "poll [[:poll]] -> [[:poll {R [[0 1]]}]]"}},
		{"echo", []string{"echo W -> R"}},
	} {
		with := func(written, read string) checkers.Result {
			_, r := judged(t, c.model, strings.NewReplacer("W", written, "R", read).Replace(script(c.ops...)))
			return r
		}
		assert.Equal(t, checkers.Valid, with(`4`, `4`).Verdict, c)
		assert.Equal(t, checkers.Valid, with(`"4"`, `"4"`).Verdict, c)
		r := with(`4`, `"4"`)
		assert.Equal(t, checkers.Invalid, r.Verdict, c)
		assert.Regexp(t, `^.*string ("4" )?was read .*was written|^.*string "4" was read .*numbers were written`, r.Detail, c)
	}
}

func TestSpellings(t *testing.T) {
	for _, c := range []struct {
		name, model, text string
		want              checkers.Verdict
	}{
		{"a keyword is its name", "register", script("write :a", `read nil -> "a"`), checkers.Valid},
		{"a boolean is no string", "register", script("write true", `read nil -> "true"`), checkers.Invalid},
		{"nor is a fraction", "register", script("write 1.5", `read nil -> "1.5"`), checkers.Invalid},
		{"both are elements", "set", script("add 4", `add "4"`, `read nil -> [4 "4"]`), checkers.Valid},
		{"one is lost", "set", script("add 4", `add "4"`, `read nil -> [4]`), checkers.Invalid},
		{"both are in a list", "list-append", script(`txn [[:append x "4"] [:append x 4]]`, `txn [[:r x nil]] -> [[:r x ["4" 4]]]`), checkers.Valid},
		{"both are keys", "kv", script("put [4 a]", `put ["4" b]`, "get [4 nil] -> [4 a]"), checkers.Valid},
		{"another key", "kv", script("put [4 a]", `get ["4" nil] -> ["4" a]`), checkers.Invalid},
		{"a key is no value", "kv", script(`put ["4" 4]`, `get ["4" nil] -> ["4" 4]`), checkers.Valid},
		{"appending makes strings", "kv", script("put [j 12]", "put [k 1]", "append [k 2]", `get [k nil] -> [k "12"]`), checkers.Valid},
		{"only an end has the key", "kv", rows("invoke 0 put a", "ok 0 put a, :key 4") + script("get nil, :key 4 -> a"), checkers.Valid},
		{"a bare id in a table", "set", "process,type,f,value\n0,invoke,add,1a-2\n0,ok,add,1a-2\n0,invoke,read,\n0,ok,read,\"[\"\"1a-2\"\"]\"\n", checkers.Valid},
		{"a string in a table", "register", "process,type,f,value\n0,invoke,write,4\n0,ok,write,4\n0,invoke,read,\n0,ok,read,\"\"\"4\"\"\"\n", checkers.Invalid},
		{"a string in a row", "register", "0 :invoke :write 4\n0 :ok :write 4\n0 :invoke :read nil\n0 :ok :read \"4\"\n", checkers.Invalid},
	} {
		_, r := judged(t, c.model, c.text)
		assert.Equal(t, c.want, r.Verdict, "%s: %v", c.name, r)
	}
	_, _, err := check(t, "register", script(`read [4 nil] -> ["4" nil]`), Options{})
	require.ErrorContains(t, err, `the string "4" was read (step 2) where the number 4 was written (step 1); they are different keys`)
}

func TestACounterThatReadsNilIsZero(t *testing.T) {
	for _, model := range []string{"counter", "pn-counter"} {
		_, r := judged(t, model, script("read [k nil]", "add [k 3]", "read [k nil] -> [k 3]"))
		assert.Equal(t, checkers.Valid, r.Verdict, r)
		_, r = judged(t, model, script("add 3", "read nil, :final? true"))
		assert.Equal(t, "lost add", r.Anomaly, r)
	}
}

func TestRefusalsCountAsFailures(t *testing.T) {
	for _, refusal := range []string{
		"cas [k [2 3]]", "cas [k [2 3]], :error 22", `cas [k [2 3]], :error [:precondition-failed "it is 1"]`,
		"cas [j [2 3]], :error 20", "read [j nil], :error :key-does-not-exist", "cas [k [1 3]], :error 11",
	} {
		h, r := judged(t, "lin-kv", script("write [k 1]", "fail "+refusal))
		assert.Equal(t, checkers.Valid, r.Verdict, refusal)
		assert.Equal(t, [2]int{1, 1}, [2]int{h.Count(sim.OK), h.Count(sim.Fail)}, refusal)
	}
}

func gzipped(t *testing.T, text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := z.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	return b.String()
}

func TestGzip(t *testing.T) {
	const entry = `{"index":%d,"type":%q,"process":0,"f":%q,"value":%s}` + "\n"
	for format, text := range map[Format]string{
		EDN:      script("write 1", "read nil"),
		CSV:      "\uFEFFprocess,type,f,value\n0,invoke,write,1\n0,ok,write,1\n0,invoke,read,\n0,ok,read,\n",
		Register: "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read nil\n",
		JSON: fmt.Sprintf(entry+entry+entry+entry, // out of order, so that it is read twice
			2, "invoke", "read", "null", 3, "ok", "read", "null", 0, "invoke", "write", "1", 1, "ok", "write", "1"),
	} {
		packed := gzipped(t, text[:20]) + gzipped(t, text[20:]) // as cat joins them
		h, r := judged(t, "register", packed)
		assert.Equal(t, format, h.Format)
		assert.Equal(t, "stale read", r.Anomaly, format)

		_, _, err := check(t, "register", packed[:len(packed)-3], Options{})
		assert.EqualError(t, err, "the gzip data is cut off; copy or compress the file again", format)
		_, _, err = check(t, "register", packed[:len(packed)-8]+"12345678", Options{Format: format})
		assert.EqualError(t, err, "the gzip data is damaged; copy or compress the file again", format)
	}
	_, _, err := check(t, "register", "\x28\xb5\x2f\xfd…", Options{})
	assert.ErrorContains(t, err, "it is compressed with zstd")
	_, _, err = check(t, "register", gzipped(t, strings.Repeat("\x00", 257)+"ustar\x00"), Options{})
	assert.ErrorContains(t, err, "it is a tar archive")
}

// Each error shows an entry, which must be one that the model reads.
func TestSamplesAreWellFormed(t *testing.T) {
	for _, m := range Models() {
		assert.True(t, json.Valid([]byte(m.sample.formatAs(JSON))), m.Name)
		for _, format := range Formats() {
			entry, header, _ := strings.Cut(m.sample.formatAs(format), " below the header ")
			h, _, err := Check(strings.NewReader(header+"\n"+entry), m, Options{})
			require.NoError(t, err, "%s in %s", m.Name, format)
			assert.Equal(t, format, h.Format)
			assert.Len(t, h.Ops, 1)
		}
	}
}

func TestErrorsNameTheField(t *testing.T) {
	for text, want := range map[string]string{
		`{"Call": 1, "Return": 2, "Input": {"Type": "put", "Put": {}}}`: `line 1: the field "f" (the operation: read, write) is missing; ` +
			"the entry has Call, Return, Input {Type, Put}; an entry for this model looks like " +
			`{"type": "invoke", "process": 0, "f": "write", "value": 1}`,
		"{:type :invoke, :process 0, :f :write, :val 1}":       `line 1: the field "value" (the argument or result) is missing; the entry has type, process, f, val`,
		rows("invoke 0 write 1") + "{:type :ok, :process 0}":   `line 2: the field "f" (the operation: write, as in line 1) is missing; the entry has type, process`,
		"{:type :invoke, :process 0, :f :read, :key [1]}":      `line 1: the field "key" is a list`,
		`{:type :invoke, :value "C:\q"}`:                       `line 1: not EDN: in the field "value", the string "C:\q" has an unknown escape`,
		"{\"type\": \"invoke\",\n\"value\": [1,\nNaN]}":        "line 3: not JSON: in the field \"value\", reading stops at `NaN]}`",
		"\nwhen,who,action\n1,2,read\n":                        `line 2: "when,who,action" is neither EDN nor JSON, nor the header of a table with the fields type and f`,
		`{"status": "invoke", "thread": 0, "action": "write"}`: `line 1: the field "type" (invoke, ok, fail or info) is missing; the entry has status, thread, action`,
	} {
		_, _, err := check(t, "register", text, Options{})
		assert.ErrorContains(t, err, want)
	}
}
