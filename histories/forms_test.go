package histories

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// TestFilesAsPeopleHaveThem reads each to the same two operations: a write of 1 by process 0, and then a read of it.
func TestFilesAsPeopleHaveThem(t *testing.T) {
	const edn = `{:type :invoke, :process 0, :f :write, :value 1}
{:type :ok, :process 0, :f :write, :value 1}
{:type :invoke, :process 1, :f :read, :value nil}
{:type :ok, :process 1, :f :read, :value 1}
`
	const json = `{"type":"invoke","process":0,"f":"write","value":1}
{"type":"ok","process":0,"f":"write","value":1}
{"type":"invoke","process":1,"f":"read","value":null}
{"type":"ok","process":1,"f":"read","value":1}
`
	const rows = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n"
	lines := strings.SplitAfter(edn, "\n")
	list := func(text string) string { return "[" + strings.ReplaceAll(strings.TrimSpace(text), "\n", ",") + "]" }
	wide := func(order binary.AppendByteOrder, text string) string {
		var b []byte
		for _, c := range utf16.Encode([]rune(text)) {
			b = order.AppendUint16(b, c)
		}
		return string(b)
	}
	for name, text := range map[string]string{
		"edn":                    edn,
		"json":                   json,
		"history.txt":            rows,
		"a mark":                 "\uFEFF" + edn,
		"a mark and a list":      "\uFEFF" + list(json),
		"a mark in history.txt":  "\uFEFF" + rows,
		"UTF-16":                 wide(binary.LittleEndian, "\uFEFF"+json),
		"UTF-16 without a mark":  wide(binary.BigEndian, edn),
		"UTF-16 of rows":         wide(binary.LittleEndian, "\uFEFF"+rows),
		"Windows' lines":         strings.ReplaceAll(edn, "\n", "\r\n"),
		"Windows' lines of rows": strings.ReplaceAll(rows, "\n", "\r\n"),
		"Markdown":               "```clojure\n" + edn + "```\n",
		"Markdown of rows":       "```\n" + rows + "```\n",
		"indented":               "\n\n    " + strings.ReplaceAll(edn, "\n", "\n    "),
		"indented rows":          "    " + strings.ReplaceAll(rows, "\n", "\n    "),
		"aligned by spaces": `:nemesis   :info    :start  {:value #<Object@1f>, "n1" [:a}
0          :invoke  :write  1
0          :ok      :write  1
:nemesis   :info    :start  "n1, n2"
1          :invoke  :read   nil
1          :ok      :read   1`,

		"records of jepsen.history":          strings.ReplaceAll(edn, "{", "#jepsen.history.Op{"),
		"entries left out":                   lines[0] + "#_" + lines[0] + lines[1] + "#_ #_" + lines[0] + lines[3] + "#_:note #_[1 {}] #_\"}\" #_#inst \"2020\" " + lines[2] + lines[3] + "#_ 7",
		"a value left out":                   strings.ReplaceAll(edn, ":value", "#_ :old #_{:a #_1 2} :value #_#_3 4"),
		"an entry left out at a list's end":  "(" + edn + "#_" + lines[0] + ")",
		"metadata":                           strings.ReplaceAll(edn, "{", "^{:line 1} ^:private {"),
		"patterns, characters, objects":      strings.ReplaceAll(edn, "}", `, :x [#"\d+\"}" \} \newline #<Foo 1> #'a/b ##NaN 1/3 #{1} #inst "2020" #:a{:b 1}]}`),
		"test.edn":                           `{:name "x", :nodes ["n1" "}"], :results {:valid? true, :history nil}, :history [` + edn + `], :start-time "now", :end {:a [1]}}`,
		"test.edn with a tag":                `{:history #jepsen.history.DenseHistory [` + edn + `]}`,
		"a map with a history":               `{"name": "x", "results": {"history": []}, "history": ` + list(json) + `, "end": {"a": [1]}}`,
		"a list of its own":                  list(json),
		"capitals":                           strings.NewReplacer("type", "Type", "invoke", "INVOKE", "ok", "Ok", `"f"`, `"F"`, "read", "Read", "value", "Value").Replace(json),
		"keywords as texts":                  strings.NewReplacer(`"type"`, `":type"`, `"invoke"`, `":invoke"`, `"ok"`, `":ok"`, `"read"`, `":read"`).Replace(json),
		"numbers as texts":                   strings.NewReplacer(`"process":0`, `"process":"0"`, `"process":1`, `"process":"1"`).Replace(json),
		"floats":                             strings.NewReplacer(`"value":1`, `"value":1.0`, `"process":1`, `"process":1.0`).Replace(json),
		"exponents":                          strings.Replace(json, `"value":1`, `"value":10e-1`, 1),
		"big numbers":                        strings.Replace(strings.Replace(edn, ":value 1", ":value 1N", 1), ":value 1}", ":value 1.00M}", 1),
		"keys that are null":                 strings.ReplaceAll(json, "}", `,"key":null,"error":null}`),
		"a key in the beginning":             `{"type":"invoke","process":0,"f":"write","value":1}` + strings.Join(strings.SplitAfter(json, "\n")[1:], ""),
		"messages":                           `{"level": "info", "message": "starts"}` + "\n" + json + `{"type": "info", "value": "ends"}`,
		"messages of Jepsen":                 edn + "{:type :log, :process 0, :value \"x\"}\n{:type :sleep, :value 1}",
		"nemeses of many names":              "{:process :nemesis1, :type :invoke, :f :kill}{:process \"Nemesis\", :type :ok, :f :kill}{:process :killer, :type :info, :f :kill}" + edn + "{:process :kill-nemesis, :f :kill}",
		"an index for some":                  "{:index 0, " + lines[0][1:] + lines[1] + "{:index 2, " + lines[2][1:] + lines[3],
		"indices out of order":               "{:index 2, " + lines[2][1:] + "{:index 0, " + lines[0][1:] + "{:index 3, " + lines[3][1:] + "{:index 1, " + lines[1][1:],
		"times out of order":                 "{:time 2.5, " + lines[2][1:] + "{:time 0.5, " + lines[0][1:] + "{:time 3, " + lines[3][1:] + "{:time 1, " + lines[1][1:],
		"a log from before 0.3.12":           logOf(rows, "INFO  jepsen.util - "),
		"a log with a thread":                "WARN  jepsen.core - Process 1 crashed\n" + logOf(rows, "INFO [2024-05-04 10:00:00,001] jepsen worker 0 - jepsen.util "),
		"a log from 0.3.12 on":               logOf(rows, "2024-05-27 12:23:20,123{GMT}\tINFO\t[jepsen worker 0] jepsen.print: ") + "\tat jepsen.core$run.invoke(core.clj:1)\n" + rows,
		"a log in JSON":                      `{"@timestamp":"2024-05-27T12:23:20.123Z","message":"Running test:\n{:name 1}","level":"INFO"}` + "\n" + logInJSON(rows),
		"a log that begins with a list":      logOf(rows, "[2024-05-04 10:00:00,001] INFO jepsen.util: "),
		"a log in a bug report":              "```\r\n" + strings.ReplaceAll(logOf(rows, "  INFO  jepsen.util - "), "\n", "\r\n") + "```",
		"the logs of two clients":            strings.ReplaceAll(lines[2]+lines[3], "{", "{:time 7, ") + strings.ReplaceAll(lines[0]+lines[1], "{", "{:time 6, "),
		"the lists of two clients":           "[" + strings.ReplaceAll(lines[2]+lines[3], "{", "{:time 7, ") + "]\n[" + strings.ReplaceAll(lines[0]+lines[1], "{", "{:time 6, ") + "]",
		"two clients who both begin with 0":  strings.ReplaceAll(strings.Replace(lines[2], "1", "0", 1)+strings.Replace(lines[3], "1", "0", 1), "{", "{:time 7, ") + strings.ReplaceAll(lines[0]+lines[1], "{", "{:time 6, "),
		"the stamped logs of two clients":    "2024-05-27 12:23:20,123 jepsen.print: 1\t:invoke\t:read\tnil\n2024-05-27 12:23:20,124 jepsen.print: 1\t:ok\t:read\t1\n" + logOf("0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n", "2024-05-27 12:23:20,122 jepsen.print: "),
		"dates":                              `{"time":"2024-05-27T12:23:21Z",` + strings.SplitAfter(json, "\n")[2][1:] + `{"time":"2024-05-27T12:23:22Z",` + strings.SplitAfter(json, "\n")[3][1:] + `{"time":"2024-05-27T12:23:20Z",` + strings.SplitAfter(json, "\n")[0][1:] + `{"time":"2024-05-27T12:23:20.5Z",` + strings.SplitAfter(json, "\n")[1][1:],
		"clients by name":                    strings.NewReplacer(":process 0", ":process :client-0", ":process 1", `:process "worker 1"`).Replace(edn),
		"a comment above rows":               "# Export of run 7\n" + rows,
		"spaces that do not break":           strings.ReplaceAll(edn, " ", "\u00A0"),
		"and in rows":                        strings.ReplaceAll(rows, "\t", "\u00A0"),
		"one index for all":                  strings.ReplaceAll(edn, "{", "{:index 0, "),
		"lists that cut operations":          "[" + lines[0] + "][" + lines[1] + lines[2] + "][" + lines[3] + "]",
		"lines that end with returns":        strings.ReplaceAll("; x\n"+edn, "\n", "\r"),
		"rows that end with returns":         strings.ReplaceAll(rows, "\n", "\r"),
		"text above":                         "# Run 7 (3 nodes)\n\nThis fails, see below:\n" + edn + "Thanks!\n",
		"text above JSON":                    "History:\n---\n" + json,
		"text above rows":                    "The test map is\n{:type :x}\nand this is history.txt:\n" + rows,
		"Clojure":                            "(def history\n '[" + edn + "])\n(check history)\n",
		"a table":                            "index,time,process,type,f,value\n0,5,0,invoke,write,1\n1,6,0,ok,write,1\n\n2,7,1,invoke,read,\n3,8,1,ok,read,1\n",
		"a table in quotes":                  "\uFEFF\"Type\";\"F\";\"Process\";\"Value\"\r\n\"invoke\";\"write\";\"0\";\"1\"\r\n\"ok\";\"write\";\"0\";\"1.0\"\r\n\"invoke\";\"read\";\"1\";\"None\"\r\n\"ok\";\"read\";\"1\";\"1\"\r\n",
		"a table with tabs, out of order":    "time\tprocess\ttype\tf\tvalue\n7\t1\tinvoke\tread\t\n8\t1\tok\tread\t1\n5\t0\tinvoke\twrite\t1\n6\t0\tok\twrite\t1\n",
		"nemeses that are no nemesis":        "{:process :chaos, :type :invoke, :f :start-partition}{:process :chaos, :type :ok, :f :start-partition}{:process -1, :type :info, :f :kill}" + edn,
		"a logger in brackets":               logOf(rows, "12:13:14 host INFO [jepsen.util] - "),
		"one client goes on after a failure": "{:type :invoke, :process 0, :f :read}\n" + edn,
	} {
		t.Run(name, func(t *testing.T) {
			h, r, err := check(t, "register", text, Options{})
			require.NoError(t, err, text)
			require.Equal(t, checkers.Valid, r.Verdict, "%v\n%s", r, text)
			ops := h.Ops
			if len(ops) == 3 {
				require.Equal(t, sim.Info, ops[0].Outcome)
				require.Equal(t, []string{"outcome unknown, since the process continued without a completion: read of line 1"}, h.Notes)
				ops = ops[1:]
			}
			require.Len(t, ops, 2, text)
			require.Equal(t, checkers.Put{Text: "1"}, ops[0].Input)
			require.Equal(t, checkers.Value{Text: "1", Found: true}, ops[1].Output)
			require.NotEqual(t, ops[0].Client, ops[1].Client)
			require.Less(t, ops[0].Return, ops[1].Call)
		})
	}
}

// logInJSON has each row as a message.
func logInJSON(rows string) string {
	var b strings.Builder
	for row := range strings.Lines(rows) {
		fmt.Fprintf(&b, `{"@timestamp":"2024-05-27T12:23:20.124Z","message":%q,"logger_name":"jepsen.print","level":"INFO"}`+"\n", strings.TrimSpace(row))
	}
	return b.String()
}

// TestRunsAreJudgedByThemselves has two runs of a test in one file: each begins with a register that holds nothing.
func TestRunsAreJudgedByThemselves(t *testing.T) {
	run := func(last string) string {
		return `{:index 0, :type :invoke, :process 0, :f :read}
{:index 1, :type :invoke, :process 1, :f :write, :value 1}
{:index 2, :type :ok, :process 0, :f :read, :value nil}
{:index 3, :type :ok, :process 1, :f :write, :value 1}
{:index 4, :type :invoke, :process 0, :f :read}
{:index 5, :type :ok, :process 0, :f :read, :value ` + last + "}\n"
	}
	h, r, err := check(t, "register", run("1")+run("1")+run("1"), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, []string{"the file has 3 runs, and each was checked separately; this is run 1, from line 1 on"}, h.Notes)
	h, r, err = check(t, "register", run("1")+run("nil")+run("1"), Options{})
	require.NoError(t, err)
	require.Equal(t, "stale read", r.Anomaly)
	require.Equal(t, []string{"the file has 3 runs, and each was checked separately; this is run 2, from line 7 on"}, h.Notes)
}

// TestRunsOfOneClient have neither times nor processes that tell them from the logs of clients, so they must make sense as runs.
func TestRunsOfOneClient(t *testing.T) {
	run := func(found string) string {
		return "[" + rows("invoke 0 read nil", "ok 0 read nil", "invoke 0 write 1", "ok 0 write 1", "invoke 0 read nil", "ok 0 read "+found) + "]\n"
	}
	h, r, err := check(t, "register", run("1")+run("1"), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, []string{"the file has 2 runs, and each was checked separately; this is run 1, from line 1 on"}, h.Notes)
	_, _, err = check(t, "register", run("1")+run("2"), Options{})
	require.ErrorContains(t, err, "another client's log seems to begin here")
}

// TestTables have values of EDN and JSON, and texts, in their cells.
func TestTables(t *testing.T) {
	h, r, err := check(t, "bank", "process,type,f,value\n0,invoke,read,\n0,ok,read,\"{0 7, 1 3}\"\n0,invoke,transfer,\"{\"\"from\"\": 0, \"\"to\"\": 1, \"\"amount\"\": 2}\"\n0,ok,transfer,\n0,invoke,read,\n0,ok,read,\"[5,4]\"\n", Options{})
	require.NoError(t, err)
	require.Equal(t, CSV, h.Format)
	require.Equal(t, "wrong total", r.Anomaly)
	require.Equal(t, checkers.Transfer{From: "0", To: "1", Amount: 2}, h.Ops[1].Input)
	h, _, err = check(t, "kv", "process,type,f,key,value\n0,invoke,put,k,two words\n", Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Put{Key: "k", Text: "two words"}, h.Ops[0].Input)
	_, r, err = check(t, "multi-register", "process,type,f,value\n0,invoke,txn,\"[[\"\"read\"\", 1, null]]\"\n0,ok,txn,\"[[\"\"read\"\", 1, null]]\"\n", Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Unknown, r.Verdict, "null of JSON: %v", r)
	_, r, err = check(t, "register", "0 :invoke :read null\n0 :ok :read null\n", Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Unknown, r.Verdict, "null in a row: %v", r)
	_, _, err = check(t, "register", "process,type,f\n0,invoke,write,1\n", Options{})
	require.Equal(t, "line 2: a row has 4 cells, and there are 3 columns; a cell that has a ',' should be quoted", complaint(t, err))
}

// TestSorted has files as viewers of logs and spreadsheets leave them: the latest first, or sorted by type.
func TestSorted(t *testing.T) {
	entries := []string{
		`0,"invoke",0,"write",1`, `1,"ok",0,"write",1`, `2,"invoke",0,"write",2`, `3,"ok",0,"write",2`, `4,"invoke",1,"read",null`, `5,"ok",1,"read",1`,
	}
	for name, order := range map[string][]int{"backwards": {5, 4, 3, 2, 1, 0}, "by type": {0, 2, 4, 1, 3, 5}, "by type, ends first": {5, 3, 1, 4, 2, 0}} {
		for _, by := range []string{`"index":%s`, `"time":%s`, `"time":"2024-05-01T10:00:0%sZ"`} {
			var text strings.Builder
			for _, i := range order {
				c := strings.Split(entries[i], ",")
				fmt.Fprintf(&text, `{`+by+`,"type":%s,"process":%s,"f":%s,"value":%s}`+"\n", c[0], c[1], c[2], c[3], c[4])
			}
			_, r, err := check(t, "register", text.String(), Options{})
			require.NoError(t, err, "%s\n%s", name, text.String())
			require.Equal(t, "stale read", r.Anomaly, "%s\n%s%v", name, text.String(), r)
		}
	}
}

// TestWholeOperations have one entry each, in any order.
func TestWholeOperations(t *testing.T) {
	verdict := func(model, text string) string {
		_, r, err := check(t, model, text, Options{})
		if err != nil {
			return complaint(t, err)
		}
		return r.Verdict.String() + " " + r.Anomaly
	}
	const head = "client,f,value,start,end\n"
	require.Equal(t, "invalid stale read", verdict("register", head+"1,read,1,5,6\n0,write,2,3,4\n0,write,1,1,2\n"))
	require.Equal(t, "valid ", verdict("register", head+"1,read,1,4,6\n0,write,2,3,4\n0,write,1,1,2\n"), "they touch")
	require.Equal(t, "valid ", verdict("register", head+"1,read,2,5,6\n0,write,2,3,\n0,write,1,1,2\n"), "one has no end")
	require.Equal(t, "valid ", verdict("register", "f,value,start,end\nwrite,1,1,5\nwrite,2,2,6\nread,1,7,8\n"), "nobody knows whose they are")
	require.Equal(t, "valid ", verdict("register", head+"0,write,1,1,5\n0,write,2,2,6\n0,read,1,7,8\n"), "a client with threads")
	require.Equal(t, "invalid lost element", verdict("set", head+"0,add,3,1,2\n0,read,\"[1,2]\",8,9\n0,add,1,3,4\n0,add,2,5,6\n"))
	require.Equal(t, "invalid phantom read", verdict("register", "type,"+head+"fail,0,write,1,1,2\nok,1,read,1,3,4\n"))
	require.Equal(t, "valid ", verdict("kv", `[{"ClientId":1,"Input":{"op":"get","key":"x"},"Output":{"value":"b"},"Call":25,"Return":75},
		{"ClientId":0,"Input":{"op":"put","key":"x","value":"b"},"Output":{},"Call":0,"Return":100}]`))
	require.Equal(t, "invalid mutual exclusion violated", verdict("lock", head+"0,acquire,,1,2\n1,acquire,,3,4\n"))
	require.Contains(t, verdict("lock", "f,value,start,end\nacquire,,1,2\nrelease,,3,4\n"), "there is no process")
	require.Equal(t, "line 2: the operation ends at 1, before it begins at 2", verdict("register", head+"0,write,1,2,1\n"))
	require.Equal(t, "line 2: the operation begins at :soon; it should be a time", verdict("register", head+"0,write,1,soon,1\n"))
	require.Equal(t, "valid ", verdict("register", "{:type :invoke, :process 0, :f :write, :value 1}{:type :ok, :process 0, :f :write, :value 1, :start 7, :end 3}"), "entries with such fields")
}

// TestSheets are rows that a spreadsheet has saved again, and tables with a title.
func TestSheets(t *testing.T) {
	for _, text := range []string{
		"\"0\"\t\":invoke\"\t\":write\"\t\"[1 2]\"\n\"0\"\t\":ok\"\t\":write\"\t\"[1 2]\"\n\"1\"\t\":invoke\"\t\":read\"\t\"[1 nil]\"\n\"1\"\t\":ok\"\t\":read\"\t\"[1 2]\"\n",
		"0;:invoke;:write;[1 2]\n0;:ok;:write;[1 2]\n1;:invoke;:read;[1 nil]\n1;:ok;:read;[1 2]\n",
		"sep=;\nprocess;type;f;value\n0;invoke;write;[1 2]\n0;ok;write;[1 2]\n1;invoke;read;[1 nil]\n1;ok;read;[1 2]\n",
		"Run of May 4\n\nprocess,type,f,value,error\n0,invoke,write,[1 2],\n0,ok,write,[1 2],\"two\nlines\"\n1,invoke,read,[1 nil],\n1,ok,read,[1 2],\n",
	} {
		h, r, err := check(t, "register", text, Options{})
		require.NoError(t, err, text)
		require.Equal(t, checkers.Valid, r.Verdict, "%s%v", text, r)
		require.Equal(t, checkers.Put{Key: "1", Text: "2"}, h.Ops[0].Input)
		require.Len(t, h.Ops, 2)
	}
	_, _, err := check(t, "register", "0\t:invoke\t:write\t1\n0\t:okay\t:write\t1\n", Options{})
	require.Equal(t, `line 2: an operation is "0\t:okay\t:write\t1"; it should be: process, :type, :f and value, of which the type is invoke, ok, fail or info`, complaint(t, err))
}

// TestClientsWithThreads look like runs, but only together do they make sense: one reads what the other has written.
func TestClientsWithThreads(t *testing.T) {
	client := func(from int, f, value string) string {
		return fmt.Sprintf(`{:index 0, :time %d, :type :invoke, :process 0, :f :%s, :value %s}
{:index 1, :time %[1]d, :type :invoke, :process 1, :f :%[2]s, :value %[3]s}
{:index 2, :time %[4]d, :type :ok, :process 0, :f :%[2]s, :value 1}
{:index 3, :time %[4]d, :type :ok, :process 1, :f :%[2]s, :value 1}
`, from, f, value, from+1)
	}
	h, r, err := check(t, "register", client(10, "read", "nil")+client(1, "write", "1"), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, "the file has the logs of 2 clients, which were put in order by their times", h.Notes[len(h.Notes)-1])
	_, r, err = check(t, "register", client(1, "read", "nil")+client(10, "write", "1"), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Invalid, r.Verdict, "nor do these together")
}

// TestRunsInOneLog are told apart by what Jepsen writes before each.
func TestRunsInOneLog(t *testing.T) {
	const before = "INFO  jepsen.util - "
	run := "INFO  jepsen.core - Running test:\n{:name x}\n" + logOf("0\t:invoke\t:read\tnil\n0\t:ok\t:read\tnil\n0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n"+
		"0\t:invoke\t:read\tnil\n0\t:ok\t:read\t1\n", before)
	h, r, err := check(t, "register", run+run, Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, []string{"the file has 2 runs, and each was checked separately; this is run 1, from line 3 on"}, h.Notes)
	_, r, err = check(t, "register", run+logOf("0\t:invoke\t:read\tnil\n0\t:ok\t:read\tnil\n", before)+run, Options{})
	require.NoError(t, err)
	require.Equal(t, "stale read", r.Anomaly)
}

// TestNamesOfClients are told where a client goes by another number than its name has.
func TestNamesOfClients(t *testing.T) {
	read := func(process string) string { return "{:type :invoke, :process " + process + ", :f :read}" }
	h, _, err := check(t, "register", read(":c1")+read("\"worker 2\"")+read("2")+read(":alice")+read("7"), Options{})
	require.NoError(t, err)
	var ids []sim.NodeID
	for _, op := range h.Ops {
		ids = append(ids, op.Client)
	}
	require.Equal(t, []sim.NodeID{1, 2, 3, 0, 7}, ids)
	require.Equal(t, []string{"renamed processes: n3 is 2 of line 1, n0 is :alice of line 1"}, h.Notes)
}

// TestLogsOfClientsAreMerged finds what no client can see for itself, and does not find what only the order of the file shows.
func TestLogsOfClientsAreMerged(t *testing.T) {
	const writer = `{"time": 1, "type": "invoke", "process": 0, "f": "write", "value": 1}
{"time": 2, "type": "ok", "process": 0, "f": "write", "value": 1}
{"time": 5, "type": "invoke", "process": 0, "f": "write", "value": 2}
{"time": 6, "type": "ok", "process": 0, "f": "write", "value": 2}
`
	reader := func(from, to int) string {
		return fmt.Sprintf(`{"time": %d, "type": "invoke", "process": 0, "f": "read"}
{"time": %d, "type": "ok", "process": 0, "f": "read", "value": 1}
`, from, to)
	}
	h, r, err := check(t, "register", writer+reader(3, 4), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, []string{"renamed processes: n1 is 0 of line 5", "the file has the logs of 2 clients, which were put in order by their times"}, h.Notes)
	_, r, err = check(t, "register", writer+reader(4, 5), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, "at one time, what begins comes first: %v", r)
	_, r, err = check(t, "register", reader(7, 8)+writer, Options{})
	require.NoError(t, err)
	require.Equal(t, "stale read", r.Anomaly)
	_, _, err = check(t, "register", strings.ReplaceAll(writer+reader(1, 2), `"time": `, `"index": `), Options{})
	require.Equal(t, "line 5: another client's log seems to begin here; several logs can be ordered only if each entry has a time", complaint(t, err))
}

// TestClientsThatCountForThemselves have indices that begin anew for each, in a file that is in order.
func TestClientsThatCountForThemselves(t *testing.T) {
	h, r, err := check(t, "register", `{:index 0, :type :invoke, :process 0, :f :write, :value 1}
{:index 0, :type :invoke, :process 1, :f :read}
{:index 1, :type :ok, :process 0, :f :write, :value 1}
{:index 1, :type :ok, :process 1, :f :read, :value nil}
{:index 2, :type :invoke, :process 0, :f :write, :value 2}
{:index 2, :type :invoke, :process 1, :f :read}
{:index 3, :type :ok, :process 1, :f :read, :value 2}
{:index 3, :type :ok, :process 0, :f :write, :value 2}
`, Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, r)
	require.Equal(t, []string{"the indices do not give an order, and were ignored"}, h.Notes)
	require.Equal(t, uint64(8), h.Ops[2].Return)
}

// TestTextsOfOtherEncodingsStayApart has bytes of Latin-1 in JSON.
func TestTextsOfOtherEncodingsStayApart(t *testing.T) {
	_, r, err := check(t, "register", "{\"type\":\"invoke\",\"process\":0,\"f\":\"write\",\"value\":\"\xE4\"}\n{\"type\":\"ok\",\"process\":0,\"f\":\"write\"}\n"+
		"{\"type\":\"invoke\",\"process\":0,\"f\":\"read\"}\n{\"type\":\"ok\",\"process\":0,\"f\":\"read\",\"value\":\"\xF6\"}\n", Options{})
	require.NoError(t, err)
	require.Equal(t, "phantom read", r.Anomaly)
}

// logOf has a logger's words before each row.
func logOf(rows, before string) string {
	return before + strings.ReplaceAll(strings.TrimSuffix(rows, "\n"), "\n", "\n"+before) + "\n"
}
