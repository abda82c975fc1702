package histories

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
)

// TestCases judges the files of testdata/cases. Each is small enough to see by hand what is right, which its index.tsv says: the
// model with the flags of "seedbed check", the verdict, and why.
func TestCases(t *testing.T) {
	const dir = "testdata/cases"
	index, err := os.ReadFile(filepath.Join(dir, "index.tsv"))
	require.NoError(t, err)
	rows := strings.Split(strings.TrimSpace(string(index)), "\n")[1:]
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, rows, len(files)-1, "each file has a row")
	for _, row := range rows {
		cells := strings.Split(row, "\t")
		require.Len(t, cells, 4, row)
		t.Run(cells[0], func(t *testing.T) {
			words := strings.Fields(cells[1])
			m, err := FindModel(words[0])
			require.NoError(t, err)
			file, err := os.Open(filepath.Join(dir, cells[0]))
			require.NoError(t, err)
			defer file.Close()
			_, r, err := Check(file, m, optionsOf(t, words[1:]))
			require.NoError(t, err)
			got := r.Verdict.String()
			if r.Anomaly != "" {
				got += ": " + r.Anomaly
			}
			require.Equal(t, cells[2], got, "%s\n%v", cells[3], r)
		})
	}
}

// optionsOf reads the flags of "seedbed check".
func optionsOf(t *testing.T, args []string) Options {
	o := Options{Level: checkers.StrictSerializable}
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.StringVar(&o.Initial, "initial", "", "")
	f.BoolVar(&o.Linearizable, "linearizable", false, "")
	f.BoolVar(&o.FIFO, "fifo", false, "")
	f.BoolVar(&o.Negative, "negative", false, "")
	f.BoolVar(&o.ReadToEnd, "read-to-end", false, "")
	f.BoolVar(&o.AtLeastOnce, "at-least-once", false, "")
	f.Int64Var(&o.Total, "total", 0, "")
	f.Func("level", "", func(name string) error {
		for l := checkers.ReadUncommitted; l <= checkers.StrictSerializable; l++ {
			if strings.ReplaceAll(l.String(), " ", "-") == name {
				o.Level = l
				return nil
			}
		}
		return os.ErrNotExist
	})
	require.NoError(t, f.Parse(args))
	f.Visit(func(given *flag.Flag) { o.HasTotal = o.HasTotal || given.Name == "total" })
	return o
}

// TestModels judges small histories of each model, as the tools that write them would.
func TestModels(t *testing.T) {
	for _, c := range []struct {
		name    string
		model   string
		options Options
		rows    []string
		want    string // the verdict, or the anomaly
		detail  string // part of it
	}{
		{"holds a value at first", "register", Options{Initial: "0"}, []string{"invoke 0 read nil", "ok 0 read 0"}, "valid", ""},
		{"may have held one", "register", Options{}, []string{"invoke 0 read nil", "ok 0 read 0"}, "phantom read", "use --initial 0 if"},
		{"is overwritten", "register", Options{Initial: "0"}, []string{"invoke 0 write 1", "ok 0 write 1", "invoke 0 read nil", "ok 0 read 0"}, "stale read", ""},
		{"nil is absent", "register", Options{}, []string{"invoke 0 write 1", "ok 0 write 1", "invoke 0 read nil", "ok 0 read nil"}, "stale read", "use --nil unknown if"},
		{"nil is unknown", "register", Options{NilUnknown: true}, []string{"invoke 0 write 1", "ok 0 write 1", "invoke 0 read nil", "ok 0 read nil"}, "valid", ""},
		{"a write of nil", "register", Options{}, []string{"invoke 0 write 1", "ok 0 write 1", "invoke 0 write nil", "ok 0 write nil", "invoke 0 read nil", "ok 0 read nil"}, "valid", ""},
		{"floats and words", "register", Options{}, []string{"invoke 0 write 1.5", "ok 0 write 1.5", "invoke 0 read nil", "ok 0 read 1.50", "invoke 0 write :a", "ok 0 write :a", "invoke 0 read nil", "ok 0 read :a"}, "valid", ""},

		{"cas from nil", "cas-register", Options{}, []string{"invoke 0 cas [nil 1]", "ok 0 cas [nil 1]", "invoke 0 read nil", "ok 0 read 1"}, "valid", ""},
		{"cas from nil of what is there", "cas-register", Options{}, []string{"invoke 0 write 1", "ok 0 write 1", "invoke 0 cas [nil 1]", "ok 0 cas [nil 1]"}, "not linearizable", "cas absent to"},
		{"cas to nil", "lin-kv", Options{}, []string{"invoke 0 write [x 1]", "ok 0 write [x 1]", "invoke 0 cas [x [1 nil]]", "ok 0 cas [x [1 nil]]", "invoke 0 read [x nil]", "ok 0 read [x nil]"}, "valid", ""},
		{"cas of a key and the empty text", "kv", Options{}, []string{`invoke 0 cas [x ["" 1]]`, `ok 0 cas [x ["" 1]]`, "invoke 0 get [x nil]", "ok 0 get [x 1]"}, "valid", ""},

		{"versions of etcd", "cas-register", Options{}, []string{"invoke 0 write [x [nil 1]]", "ok 0 write [x [1 1]]", "invoke 0 cas [x [nil [1 2]]]", "ok 0 cas [x [2 [1 2]]]", "invoke 0 read [x [nil nil]]", "ok 0 read [x [2 2]]"}, "valid", ""},
		{"versions of etcd, stale", "register", Options{}, []string{"invoke 0 write [nil 1]", "ok 0 write [1 1]", "invoke 0 write [nil 2]", "ok 0 write [2 2]", "invoke 0 read [nil nil]", "ok 0 read [1 1]"}, "stale read", ""},

		{"transactions on registers", "elle-rw-register", Options{Level: checkers.Serializable}, []string{"invoke 0 txn [[:w x 1] [:w y 1]]", "ok 0 txn [[:w x 1] [:w y 1]]", "invoke 1 txn [[:r x] [:r y]]", "ok 1 txn [[:r x 1] [:r y nil]]"}, "G-single", ""},
		{"half of each of two", "rw-register", Options{Level: checkers.SnapshotIsolation}, []string{"invoke 0 txn [[:w x 1] [:w y 1]]", "ok 0 txn [[:w x 1] [:w y 1]]", "invoke 0 txn [[:w x 2] [:w y 2]]", "ok 0 txn [[:w x 2] [:w y 2]]", "invoke 1 txn [[:r x nil] [:r y nil]]", "ok 1 txn [[:r x 1] [:r y 2]]"}, "G-single", ""},
		{"write skew", "rw-register", Options{Level: checkers.Serializable}, []string{"invoke 0 txn [[:r x nil] [:w y 1]]", "invoke 1 txn [[:r y nil] [:w x 1]]", "ok 0 txn [[:r x nil] [:w y 1]]", "ok 1 txn [[:r y nil] [:w x 1]]"}, "write skew", ""},
		{"write skew under snapshot isolation", "rw-register", Options{Level: checkers.SnapshotIsolation}, []string{"invoke 0 txn [[:r x nil] [:w y 1]]", "invoke 1 txn [[:r y nil] [:w x 1]]", "ok 0 txn [[:r x nil] [:w y 1]]", "ok 1 txn [[:r y nil] [:w x 1]]"}, "valid", ""},
		{"a stale read", "txn-rw-register", Options{Level: checkers.StrictSerializable}, []string{"invoke 0 txn [[:w x 1]]", "ok 0 txn [[:w x 1]]", "invoke 0 txn [[:w x 2]]", "ok 0 txn [[:w x 2]]", "invoke 1 txn [[:r x nil]]", "ok 1 txn [[:r x 1]]"}, "G-single-realtime", ""},
		{"a dirty read", "rw-register", Options{}, []string{"invoke 0 txn [[:w x 1]]", "fail 0 txn [[:w x 1]]", "invoke 1 txn [[:r x nil]]", "ok 1 txn [[:r x 1]]"}, "G1a", ""},
		{"an intermediate read", "rw-register", Options{}, []string{"invoke 0 txn [[:w x 1] [:w x 2]]", "ok 0 txn [[:w x 1] [:w x 2]]", "invoke 1 txn [[:r x nil]]", "ok 1 txn [[:r x 1]]"}, "G1b", ""},
		{"circular information flow", "rw-register", Options{Level: checkers.ReadCommitted}, []string{"invoke 0 txn [[:w x 1] [:r y nil]]", "invoke 1 txn [[:w y 1] [:r x nil]]", "ok 0 txn [[:w x 1] [:r y 1]]", "ok 1 txn [[:w y 1] [:r x 1]]"}, "G1c", ""},
		{"a value that may have been there at first", "rw-register", Options{}, []string{"invoke 0 txn [[:r x nil] [:w x 1]]", "ok 0 txn [[:r x 0] [:w x 1]]"}, "garbage read", "use --initial 0 if"},
		{"a value at first", "rw-register", Options{Initial: "0"}, []string{"invoke 0 txn [[:r x nil] [:w x 1]]", "ok 0 txn [[:r x 0] [:w x 1]]"}, "valid", ""},

		{"many registers", "multi-register", Options{}, []string{"invoke 0 txn [[:write x 1] [:write y 1]]", "ok 0 txn [[:write x 1] [:write y 1]]", "invoke 1 txn [[:read x nil] [:read y nil]]", "ok 1 txn [[:read x 1] [:read y 1]]"}, "valid", ""},
		{"many registers that may have held a value", "multi-register", Options{}, []string{"invoke 1 txn [[:read x nil]]", "ok 1 txn [[:read x 0]]"}, "not linearizable", "use --initial 0 if"},
		{"many registers that held a value", "multi-register", Options{Initial: "0"}, []string{"invoke 1 txn [[:read x nil]]", "ok 1 txn [[:read x 0]]"}, "valid", ""},
		{"many registers that held what was written later", "multi-register", Options{}, []string{"invoke 1 txn [[:read x nil]]", "ok 1 txn [[:read x 0]]", "invoke 1 txn [[:write x 0]]", "ok 1 txn [[:write x 0]]"}, "not linearizable", "use --initial 0 if"},
		{"many registers, half written", "multi-register", Options{}, []string{"invoke 0 txn [[:write x 1] [:write y 1]]", "ok 0 txn [[:write x 1] [:write y 1]]", "invoke 1 txn [[:read x nil] [:read y nil]]", "ok 1 txn [[:read x 1] [:read y nil]]"}, "not linearizable", ""},
		{"many registers, half seen", "multi-register", Options{NilUnknown: true}, []string{"invoke 0 txn [[:write x 1] [:write y 1]]", "ok 0 txn [[:write x 1] [:write y 1]]", "invoke 1 txn [[:read x nil] [:read y nil]]", "ok 1 txn [[:read x 1] [:read y nil]]"}, "valid", ""},

		{"a long fork", "long-fork", Options{}, []string{"invoke 0 read [[:r 0 nil] [:r 1 nil]]", "ok 0 read [[:r 0 1] [:r 1 nil]]", "invoke 0 read [[:r 1 nil] [:r 0 nil]]", "ok 0 read [[:r 1 1] [:r 0 nil]]"}, "long fork", ""},
		{"one order", "long-fork", Options{}, []string{"invoke 0 write [[:w 0 1]]", "ok 0 write [[:w 0 1]]", "invoke 0 read [[:r 0 nil] [:r 1 nil]]", "ok 0 read [[:r 0 1] [:r 1 nil]]", "invoke 0 read [[:r 1 nil] [:r 0 nil]]", "ok 0 read [[:r 1 nil] [:r 0 1]]"}, "valid", ""},

		{"elements that are texts", "list-append", Options{Level: checkers.Serializable}, []string{`invoke 0 txn [[:append x "a"] [:append x "7"]]`, `ok 0 txn [[:append x "a"] [:append x "7"]]`, "invoke 1 txn [[:r x]]", `ok 1 txn [[:r x ["a" "7"]]]`}, "valid", ""},
		{"texts out of order", "list-append", Options{}, []string{`invoke 0 txn [[:append x "a"]]`, `ok 0 txn [[:append x "a"]]`, "invoke 1 txn [[:r x nil]]", `ok 1 txn [[:r x ["b" "a"]]]`}, "garbage read", `read "b" in x, which was never appended`},

		{"a lock without a token", "lock", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire true", "invoke 0 release nil", "ok 0 release true"}, "valid", ""},
		{"a lock that was not free", "lock", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire true", "invoke 1 acquire nil", "ok 1 acquire false", "invoke 0 release nil", "ok 0 release true"}, "valid", ""},
		{"a lock by the name of a lease", "lock", Options{}, []string{"invoke 0 acquire nil", `ok 0 acquire "_c_7f-lock-0000000012"`, "invoke 1 acquire nil", `ok 1 acquire "OK"`}, "mutual exclusion violated", ""},
		{"a mutex that was not free", "mutex", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire true", "invoke 1 acquire nil", "ok 1 acquire false"}, "valid", ""},
		{"a release of what another has", "mutex", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire true", "invoke 1 release nil", "ok 1 release false", "invoke 1 acquire nil", "ok 1 acquire true"}, "not linearizable", ""},
		{"released by another", "lock", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire nil", "invoke 1 release nil", "ok 1 release nil"}, "release without acquire", "--model mutex"},
		{"anybody releases", "mutex", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire nil", "invoke 1 release nil", "ok 1 release nil", "invoke 1 acquire nil", "ok 1 acquire nil"}, "valid", ""},
		{"a mutex that two hold", "knossos-mutex", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire nil", "invoke 1 acquire nil", "ok 1 acquire nil"}, "not linearizable", ""},
		{"acquired again", "lock", Options{}, []string{"invoke 0 acquire nil", "ok 0 acquire nil", "invoke 0 acquire nil", "ok 0 acquire nil"}, "mutual exclusion violated", "No model supports reentrant"},

		{"delivered twice", "queue", Options{AtLeastOnce: true}, []string{"invoke 0 enqueue 1", "ok 0 enqueue 1", "invoke 0 dequeue nil", "ok 0 dequeue 1", "invoke 0 dequeue nil", "ok 0 dequeue 1"}, "valid", "1 of 2 dequeued elements"},
		{"delivered once", "total-queue", Options{}, []string{"invoke 0 enqueue 1", "ok 0 enqueue 1", "invoke 0 dequeue nil", "ok 0 dequeue 1", "invoke 0 dequeue nil", "ok 0 dequeue 1"}, "duplicated element", ""},
		{"lost, though at least once", "queue", Options{AtLeastOnce: true}, []string{"invoke 0 enqueue 1", "ok 0 enqueue 1", "invoke 0 drain nil", "ok 0 drain []"}, "lost element", ""},

		{"the same element twice", "queue", Options{}, []string{"invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 1 enqueue 3", "info 1 enqueue 3", "invoke 0 dequeue nil", "ok 0 dequeue 3", "invoke 0 drain nil", "ok 0 drain []"}, "valid", ""},
		{"the same element twice, but taken three times", "queue", Options{}, []string{"invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 1 enqueue 3", "ok 1 enqueue 3", "invoke 0 drain nil", "ok 0 drain [3 3 3]"}, "not linearizable", ""},
		{"the same element twice, and one lost", "queue", Options{}, []string{"invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 1 enqueue 3", "ok 1 enqueue 3", "invoke 0 drain nil", "ok 0 drain [3]"}, "not linearizable", ""},
		{"the same element twice, and an answer lost", "queue", Options{}, []string{"invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 1 enqueue 3", "ok 1 enqueue 3", "invoke 2 dequeue nil", "info 2 dequeue nil", "invoke 0 drain nil", "ok 0 drain [3]"}, "valid", ""},
		{"the same element twice, in order", "queue", Options{FIFO: true}, []string{"invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 0 enqueue 4", "ok 0 enqueue 4", "invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 0 dequeue nil", "ok 0 dequeue 3", "invoke 0 dequeue nil", "ok 0 dequeue 4"}, "valid", ""},
		{"the same element twice, out of order", "queue", Options{FIFO: true}, []string{"invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 0 enqueue 4", "ok 0 enqueue 4", "invoke 0 enqueue 3", "ok 0 enqueue 3", "invoke 0 dequeue nil", "ok 0 dequeue 3", "invoke 0 dequeue nil", "ok 0 dequeue 3"}, "not linearizable", ""},
		{"batches", "queue", Options{}, []string{"invoke 0 enqueue 1", "ok 0 enqueue 1", "invoke 0 enqueue 2", "ok 0 enqueue 2", "invoke 1 dequeue nil", "ok 1 dequeue [1 2]", "invoke 1 dequeue nil", "ok 1 dequeue []"}, "valid", ""},
		{"a batch without an answer", "queue", Options{}, []string{"invoke 0 enqueue 1", "ok 0 enqueue 1", "invoke 0 enqueue 2", "ok 0 enqueue 2", "invoke 1 dequeue nil", "info 1 dequeue nil", "invoke 2 dequeue nil", "ok 2 dequeue []"}, "valid", ""},

		{"locks by ids of requests", "lock", Options{}, []string{`invoke 0 acquire "a"`, `ok 0 acquire {:fence 1, :uid "a"}`, `invoke 0 release "b"`, `ok 0 release {:uid "b"}`, `invoke 1 acquire "c"`, `ok 1 acquire {:fence 2, :uid "c"}`}, "valid", ""},
		{"two holders by ids of requests", "lock", Options{}, []string{`invoke 0 acquire "a"`, `ok 0 acquire {:uid "a"}`, `invoke 1 acquire "c"`, `ok 1 acquire {:uid "c"}`, `invoke 0 release "b"`, `ok 0 release {:uid "b"}`}, "mutual exclusion violated", ""},
		{"two locks by their names", "lock", Options{}, []string{`invoke 0 acquire "a"`, `ok 0 acquire "a"`, `invoke 1 acquire "c"`, `ok 1 acquire "c"`, `invoke 0 release "a"`, `ok 0 release "a"`}, "valid", ""},

		{"a later row without the earlier", "set", Options{Linearizable: true}, []string{"invoke 0 read nil", "invoke 1 write 1", "ok 1 write 1", "invoke 1 write 2", "ok 1 write 2", "ok 0 read #{2}"}, "long fork", ""},
		{"broadcast", "maelstrom-broadcast", Options{}, []string{"invoke 0 broadcast 0", "ok 0 broadcast 0", "invoke 0 read nil", "ok 0 read [0]"}, "valid", ""},
		{"a broadcast that nobody hears", "broadcast", Options{}, []string{"invoke 0 broadcast 0", "ok 0 broadcast 0", "invoke 0 read nil", "ok 0 read []"}, "lost element", ""},
		{"elements without the key", "set-full", Options{}, []string{"invoke 0 add [0 0]", "ok 0 add [0 0]", "invoke 0 add [0 5]", "ok 0 add [0 5]", "invoke 0 read [0 nil]", "ok 0 read [0 5]"}, "valid", ""},
		{"elements with the key", "set-full", Options{}, []string{"invoke 0 add [0 3]", "ok 0 add [0 3]", "invoke 0 read [0 nil]", "ok 0 read [0 #{3}]"}, "valid", ""},

		{"ids", "unique-ids", Options{}, []string{"invoke 0 generate nil", "ok 0 generate [1 a]", "invoke 0 generate nil", "ok 0 generate [1 b]"}, "valid", ""},
		{"an id twice", "unique-ids", Options{}, []string{"invoke 0 generate nil", "ok 0 generate {:a 1 :b 2}", "invoke 1 generate nil", "ok 1 generate {:b 2 :a 1}"}, "duplicate id", "n1 received"},
		{"an echo", "echo", Options{}, []string{`invoke 0 echo "hi"`, `ok 0 echo {:echo "hi", :type "echo_ok"}`, "invoke 0 echo 1", "ok 0 echo 1"}, "valid", ""},
		{"another echo", "echo", Options{}, []string{`invoke 0 echo "hi"`, `ok 0 echo "ho"`}, "wrong echo", `sent "hi", but received "ho"`},
		{"behind, but not in the end", "pn-counter", Options{}, []string{"invoke 0 add 3", "ok 0 add 3", "invoke 0 add -2", "info 0 add -2", "invoke 1 read nil", "ok 1 read 0", "invoke 1 read nil", "ok 1 read 1, :final? true", "invoke 2 read nil", "ok 2 read 3, :final? true"}, "valid", ""},
		{"behind in the end", "g-counter", Options{}, []string{"invoke 0 add 3", "ok 0 add 3", "invoke 1 read nil", "ok 1 read 0, :final? true"}, "lost add", ""},
		{"half an add", "pn-counter", Options{}, []string{"invoke 0 add 3", "info 0 add 3", "invoke 1 read nil", "ok 1 read 2"}, "phantom add", ""},

		{"balances in a list", "bank", Options{}, []string{"invoke 0 read nil", "ok 0 read [10 10]", "invoke 0 transfer {:from 1 :to 0 :amount 5}", "ok 0 transfer {:from 1 :to 0 :amount 5}", "invoke 0 read nil", "ok 0 read [15 5]"}, "valid", ""},
		{"balances in a list, half read", "bank", Options{}, []string{"invoke 0 read nil", "ok 0 read [10 10]", "invoke 0 read nil", "ok 0 read [15 10]"}, "wrong total", ""},
		{"the money of all accounts", "jepsen-bank", Options{Initial: "10"}, []string{"invoke 0 read nil", "ok 0 read {0 10, 1 9}"}, "wrong total", "does not add up to 20"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, r, err := check(t, c.model, rows(c.rows...), c.options)
			require.NoError(t, err)
			got := r.Verdict.String()
			if r.Anomaly != "" {
				got = r.Anomaly
			}
			require.Equal(t, c.want, got, r)
			require.Contains(t, r.Detail, c.detail)
			if c.detail == "" && c.want == "valid" {
				require.Empty(t, r.Detail)
			}
		})
	}
}

// TestSwapsThatFail tells apart what has compared from what has not.
func TestSwapsThatFail(t *testing.T) {
	for _, c := range []struct {
		failure string
		equal   checkers.Verdict // if the key held what was to be swapped
		absent  checkers.Verdict // if it held nothing
	}{
		{"", checkers.Invalid, checkers.Valid},
		{", :error nil", checkers.Invalid, checkers.Valid},
		{", :error :not-swapped", checkers.Invalid, checkers.Valid},
		{`, :error [:precondition-failed "expected 3, but had 1"]`, checkers.Invalid, checkers.Valid},
		{`, :error {:code 22, :text "x"}`, checkers.Invalid, checkers.Valid},
		{", :error 22", checkers.Invalid, checkers.Valid},
		{`, :error [:key-does-not-exist "x"]`, checkers.Invalid, checkers.Valid},
		{", :error 20", checkers.Invalid, checkers.Valid},
		{", :error :connection-refused", checkers.Valid, checkers.Valid},
		{", :error [:timeout]", checkers.Valid, checkers.Valid},
		{", :error 220", checkers.Valid, checkers.Valid},
		{", :error []", checkers.Valid, checkers.Valid},
	} {
		swap := rows("invoke 1 cas [x [3 1]]") + "{:type :fail, :process 1, :f :cas, :value [x [3 1]]" + c.failure + "}\n"
		_, r, err := check(t, "cas-register", rows("invoke 0 write [x 3]", "ok 0 write [x 3]")+swap, Options{})
		require.NoError(t, err)
		require.Equal(t, c.equal, r.Verdict, "%s: %v", c.failure, r)
		require.Equal(t, c.failure == "" || c.failure == ", :error nil", strings.Contains(r.Detail, "without an :error"), r)
		_, r, err = check(t, "cas-register", swap+script("read [x nil]", "write [x 1]"), Options{})
		require.NoError(t, err)
		require.Equal(t, c.absent, r.Verdict, "%s: %v", c.failure, r)
	}
	silent := rows("invoke 0 write [x 3]", "ok 0 write [x 3]", "invoke 1 cas [x [3 1]]", "fail 1 cas [x [3 1]]")
	_, r, err := check(t, "cas-register", silent+rows("invoke 0 cas [x [2 1]]", "fail 0 cas [x [2 1]], :error :not-swapped"), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, "who tells why has told nothing: %v", r)
	_, r, err = check(t, "cas-register", silent+rows("invoke 0 read [x nil]", "fail 0 read [x nil]"), Options{})
	require.NoError(t, err)
	require.Equal(t, checkers.Valid, r.Verdict, "reads fail without an error, too, so the file has none: %v", r)
	const log = "INFO jepsen.util - 0\t:invoke\t:write\t3\nINFO jepsen.util - 0\t:ok\t:write\t3\nINFO jepsen.util - 1\t:invoke\t:cas\t[3 1]\nINFO jepsen.util - 1\t:fail\t:cas\t[3 1]"
	for failure, want := range map[string]checkers.Verdict{"": checkers.Invalid, "\t:connection-refused": checkers.Valid, "\t[:precondition-failed \"x\"]": checkers.Invalid} {
		_, r, err := check(t, "cas-register", log+failure+"\n", Options{})
		require.NoError(t, err)
		require.Equal(t, want, r.Verdict, "%s: %v", failure, r)
	}
}

// TestUndecided names the flag that helps. So many appends at a time are too many to be gone through once.
func TestUndecided(t *testing.T) {
	var begin, end []string
	var found strings.Builder
	for i := range 80 {
		begin = append(begin, fmt.Sprintf("invoke %d append [x n%d]", i, i))
		end = append(end, fmt.Sprintf("ok %d append [x n%d]", i, i))
		fmt.Fprintf(&found, "n%d", i%79) // one twice, one not at all
	}
	text := rows(begin...) + rows(end...) + rows("invoke 99 get [x nil]", fmt.Sprintf("ok 99 get [x %s]", &found))
	_, r, err := check(t, "kv", text, Options{Budget: 1000})
	require.NoError(t, err)
	require.Equal(t, checkers.Unknown, r.Verdict, r)
	require.Contains(t, r.Detail, "--steps 10000 may decide it")
}
