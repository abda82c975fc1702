// Command vault is a user's server and its client program, as written for release 23264b7. It is never edited. The release's
// build of it is kept as vault.wasm, which pins the system calls of built programs and the protocol of the module sdk.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/sdk"
)

func main() {
	switch mode := os.Args[1]; mode {
	case "durable", "forgetful":
		serve(mode == "durable")
	case "client", "false-refusal", "false-abort", "unsupported":
		outcome := map[string]error{"false-refusal": sdk.ErrRefused, "false-abort": sdk.ErrAborted, "unsupported": errors.ErrUnsupported}[mode]
		sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
			result, err := perform(ctx, op)
			if err == nil && outcome != nil && op.Kind == "put" && op.Key == "a" {
				return result, outcome
			}
			return result, err
		})
	case "assert":
		violated := os.Args[2]
		sdk.Always(sdk.Simulated() && violated != "always", "always holds", map[string]any{"choice": sdk.Choose(1, 2)})
		sdk.AlwaysOrUnreachable(violated != "optional", "optional holds", nil)
		sdk.Sometimes(sdk.Buggify("rare") || sdk.Intn(1) == 0, "sometimes holds", nil)
		sdk.Reachable("main is reached", nil)
		if violated == "unreachable" {
			sdk.Unreachable("unreachable holds", nil)
		}
		time.Sleep(time.Hour)
	case "upload":
		conn, err := net.Dial("tcp", "s3:9000")
		check(err)
		fmt.Fprint(conn, "PUT /logs/first HTTP/1.1\r\nHost: s3:9000\r\nContent-Length: 2\r\n\r\nhi")
		time.Sleep(time.Hour)
	}
}

func perform(ctx context.Context, op sdk.Op) (result sdk.Result, err error) {
	sdk.Always(op.Client > 0 && (op.Kind == "watch") == (op.Duration > 0), "operations are complete", nil)
	time.Sleep(op.Duration)
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", op.Node+":80")
	if err != nil {
		return result, fmt.Errorf("%w: %w", sdk.ErrRefused, err)
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	err = errors.Join(conn.SetDeadline(deadline), json.NewEncoder(conn).Encode(op), json.NewDecoder(conn).Decode(&result))
	return result, err
}

// serve journals each operation before it applies it.
func serve(durable bool) {
	journal, err := os.OpenFile("/journal", os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	check(err)
	data, err := io.ReadAll(journal)
	check(err)
	intact := 0
	for line := range bytes.Lines(data) {
		var op sdk.Op
		if !bytes.HasSuffix(line, []byte("\n")) || json.Unmarshal(line, &op) != nil {
			break
		}
		apply(op)
		intact += len(line)
	}
	check(errors.Join(journal.Truncate(int64(intact)), journal.Sync()))
	listener, err := net.Listen("tcp", ":80")
	check(err)
	fmt.Println("INFO ready")
	var mu sync.Mutex
	for {
		conn, err := listener.Accept()
		check(err)
		go func() {
			defer conn.Close()
			var op sdk.Op
			if json.NewDecoder(conn).Decode(&op) != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			check(json.NewEncoder(journal).Encode(op))
			if durable {
				check(journal.Sync())
			}
			_ = json.NewEncoder(conn).Encode(apply(op)) // the client times out
		}()
	}
}

var (
	values   = map[string]string{}
	lists    = map[string]string{}
	balances = map[string]int64{}
	logs     = map[string][]sdk.Record{}
)

// apply uses every field of sdk.Op and sdk.Result that the client does not.
func apply(op sdk.Op) (result sdk.Result) {
	switch op.Model + "." + op.Kind {
	case "keys.get":
		result.Value = values[op.Key]
	case "keys.put", "keys.cas":
		result.OK = op.Kind == "put" || values[op.Key] == op.Old
		if result.OK {
			values[op.Key] = op.Value
		}
	case "bank.transfer":
		balances[op.Key] -= op.Amount
		balances[op.To] += op.Amount
	case "bank.read":
		result.Balances = balances
	case "list-append.txn":
		for _, step := range op.Steps {
			if step.Kind == "read" {
				result.Values = append(result.Values, lists[step.Key])
			} else {
				lists[step.Key] += step.Value + " "
			}
		}
	case "log.append":
		result.Number = int64(len(logs[op.Key]))
		logs[op.Key] = append(logs[op.Key], sdk.Record{Offset: result.Number, Value: op.Value})
	case "log.read", "log.watch":
		const retained = 4
		end := int64(len(logs[op.Key]))
		if op.Offset < end-retained {
			result.Oldest = end - retained
		}
		result.Records = logs[op.Key][min(end, max(op.Offset, result.Oldest)):]
	default:
		log.Panicf("unknown operation %+v", op)
	}
	return result
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
