package workload

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Request is one operation as a transport sends it. Its JSON form is that of sdk.Op, and must stay readable by every release of sdk.
type Request struct {
	Model    string        `json:"model"`
	Kind     string        `json:"kind"`
	Client   int           `json:"client"`
	Key      string        `json:"key,omitempty"`
	Value    string        `json:"value,omitempty"`
	Old      string        `json:"old,omitempty"`      // that a cas expects
	To       string        `json:"to,omitempty"`       // the account that a transfer credits; Key is the one that it debits
	Amount   int64         `json:"amount,omitempty"`   // of a transfer, or of an addition to a counter
	Steps    []Step        `json:"steps,omitempty"`    // of a transaction
	Offset   int64         `json:"offset,omitempty"`   // in a log
	Duration time.Duration `json:"duration,omitempty"` // for which a watch stays open

	hold     time.Duration // for which a lock is kept
	renewAt  int           // the time between an acquire and its renewal, in thousandths of the lease
	distance int           // of a read's offset from the end of the log; negative for its start
	probe    bool          // a read of a log succeeds only if it delivers a record
	batch    []Position    // see Positions
}

// Step is one read or write of a transaction.
type Step struct {
	Kind  string `json:"kind"` // read, append or write
	Key   string `json:"key"`
	Value string `json:"value,omitempty"`
}

func (r *Request) String() string {
	words := []string{r.Kind, r.Key, r.Value}
	if r.Old != "" {
		words = append(words, "if", r.Old)
	}
	if r.To != "" {
		words = append(words, "to", r.To)
	}
	if r.Amount != 0 {
		words = append(words, strconv.FormatInt(r.Amount, 10))
	}
	if r.Offset != 0 {
		words = append(words, "at", strconv.FormatInt(r.Offset, 10))
	}
	for _, s := range r.Steps {
		words = append(words, "["+strings.TrimSpace(s.Kind+" "+s.Key+" "+s.Value)+"]")
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// Result is what an operation returned. Its JSON form is that of sdk.Result.
type Result struct {
	// Value is empty for an absent key: clients never write an empty value.
	Value     string           `json:"value,omitempty"`
	Values    []string         `json:"values,omitempty"`
	OK        bool             `json:"ok,omitempty"` // a comparison succeeded, or a lock was acquired
	Number    int64            `json:"number,omitempty"`
	Balances  map[string]int64 `json:"balances,omitempty"`
	Records   []Record         `json:"records,omitempty"`
	Oldest    int64            `json:"oldest,omitempty"` // the log has discarded the records below this offset
	Committed []Position       `json:"-"`                // in place of OK and Number, with Config.BatchLogs
}

// element is a part of a list as servers write them: JSON, or words between spaces or commas.
var element = regexp.MustCompile(`[^\s,"\[\]]+`)

func splitElements(text string) []string { return element.FindAllString(text, -1) }

// elements returns a list or set, which may be given in either field.
func (r *Result) elements() []string { return append(splitElements(r.Value), r.Values...) }

// Transport carries the requests of one client. Its calls block in virtual time.
type Transport interface {
	// Attempt sends a request to a node once, and waits for the reply or a timeout.
	Attempt(node sim.NodeID, o *Operation, r *Request) Reply
	// Sleep waits, and keeps the client's connections served meanwhile.
	Sleep(d time.Duration)
}

// Reply is the outcome of one attempt.
type Reply struct {
	Outcome sim.Outcome // OK, Fail (it had no effect, and will have none) or Info
	Result  Result      // if OK
	Text    string      // the response or error, for the report of a client that is never served
	// Aborted ends an operation that failed. A retry would write the same values, and so hide a rollback that left some behind.
	Aborted bool
	// Misrouted is set if a healthy node sent the client to an address where nobody listens. Other nodes may hide that from this
	// client, but not from one that knows only this node, so the client returns there until it ends.
	Misrouted bool
	Shown     any // the output in the run's history, with Config.Show
}
