// Package sdk connects a program to the seedbed simulator. It is a module of its own without dependencies, so requiring it upgrades
// nothing in your build.
//
// A client program passes [Serve] one function that performs an operation with the system's own client library. The simulator
// generates the operations, retries them, records the history, checks it and shrinks it:
//
//	sdk.Serve(func(ctx context.Context, op sdk.Op) (sdk.Result, error) {
//		if op.Kind == "put" {
//			return sdk.Result{}, store.Put(ctx, op.Node, op.Key, op.Value)
//		}
//		value, err := store.Get(ctx, op.Node, op.Key)
//		return sdk.Result{Value: value}, err
//	})
//
// Any program can state invariants with [Always] and coverage goals with [Sometimes], and make seeded choices with [Choose] and
// [Buggify]. Outside the simulator, assertions do nothing and Buggify is false, so they can stay in production code.
//
// Package [github.com/seedbed-sim/seedbed/sdk/clustertest] runs a cluster spec under go test.
package sdk
