package sdk

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

// The tests use no library, which would be a dependency of the module. Those of guest/world run it in the simulator.

func TestErrorsDecideTheOutcome(t *testing.T) {
	for request, want := range map[string]string{
		`{"id": 1, "kind": "get", "key": "a"}`:      `{"value":"a","id":1,"outcome":"ok"}`,
		`{"id": 2, "kind": "refused"}`:              `{"id":2,"outcome":"fail","error":"refused: not the leader"}`,
		`{"id": 3, "kind": "hangs", "timeout": 10}`: `{"id":3,"outcome":"info","error":"context deadline exceeded"}`,
		`{"id": 4, "kind": "wraps"}`:                `{"id":4,"outcome":"info","error":"fsync: unsupported operation"}`,
		`{"id": 5, "kind": "scan"}`:                 `{"id":5,"outcome":"unsupported"}`,
		`{"id": 6, "kind": "conflicts"}`:            `{"id":6,"outcome":"aborted","error":"aborted: deadlock"}`,
	} {
		var out strings.Builder
		err := serve(strings.NewReader(request), &out, func(ctx context.Context, op Op) (Result, error) {
			switch op.Kind {
			case "get":
				return Result{Value: op.Key}, nil
			case "refused":
				return Result{}, fmt.Errorf("%w: not the leader", ErrRefused)
			case "conflicts":
				return Result{}, fmt.Errorf("%w: deadlock", ErrAborted)
			case "hangs":
				<-ctx.Done()
				return Result{}, ctx.Err()
			case "wraps":
				return Result{}, fmt.Errorf("fsync: %w", errors.ErrUnsupported)
			}
			return Result{}, errors.ErrUnsupported
		})
		if want = `{"seedbed_response":` + want + "}\n"; err != nil || out.String() != want {
			t.Errorf("%s: got %q and %v, want %q", request, out.String(), err, want)
		}
	}
}

func TestInputThatIsNoOperationIsAnError(t *testing.T) {
	if err := serve(strings.NewReader("get a"), nil, nil); err == nil || !strings.Contains(err.Error(), "not a JSON operation") {
		t.Errorf("got %v", err)
	}
}

func TestChoicesOutsideTheSimulator(t *testing.T) {
	seen := map[string]bool{}
	for i := 0; i < 200; i++ {
		seen[Choose("a", "b", "c")] = true
		if Buggify("slow") || Simulated() {
			t.Fatal("production code takes a path for the simulator")
		}
	}
	if len(seen) != 3 {
		t.Errorf("200 choices gave only %v", seen)
	}
	Always(false, "is ignored", nil)
}
