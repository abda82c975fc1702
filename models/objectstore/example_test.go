package objectstore_test

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

// A conditional put is applied, its response is lost, and the retry fails because of the first attempt.
func Example() {
	world := sim.New(sim.Config{Seed: 1})
	defer world.Close()
	server := objectstore.NewServer(objectstore.Config{Buckets: []string{"logs"}})
	server.Inject(objectstore.Fault{Effect: objectstore.LostResponse, Delivery: objectstore.Reset, Rate: sim.Million})
	store := world.Add(func(sim.NodeID) sim.Node { return server })
	world.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			put := &objectstore.Request{Op: objectstore.PutObject, Bucket: "logs", Key: "1", Body: "record"}
			put.IfNoneMatch = "*"
			for range 2 {
				response, _ := p.Call(store, put, time.Second, nil)
				fmt.Println(response)
			}
		})
	})
	world.RunUntil(clock.Time(time.Minute))
	// Output:
	// ConnectionReset
	// 412 PreconditionFailed
}
