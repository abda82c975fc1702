package kafka_test

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// A transaction survives the crash of its partition's leader, and a read_committed consumer skips an aborted one.
func Example() {
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	defer w.Close()
	config := kafka.Config{Brokers: []sim.NodeID{1, 2, 3}, Topics: []kafka.Topic{{Name: "orders"}}}
	for range config.Brokers {
		w.Add(func(sim.NodeID) sim.Node { return kafka.NewBroker(config) })
	}
	w.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			orders, client := kafka.Partition{Topic: "orders"}, kafka.NewClient(p, config.Brokers)
			client.ReadCommitted, client.RetryFor = true, time.Minute
			producer := client.NewProducer(kafka.ProducerConfig{TransactionalID: "shop"})

			fmt.Println(producer.Send(orders, kafka.Record{Key: "ann", Value: "coffee"}))
			fmt.Println("abort:", producer.Abort())
			fmt.Println(producer.Send(orders, kafka.Record{Key: "ann", Value: "tea"}))
			p.Sleep(2 * time.Second)
			fmt.Println("commit:", producer.Commit())

			consumer := client.NewConsumer("kitchen", 10*time.Second, orders)
			for range 20 {
				records, _ := consumer.Poll(time.Second)
				for _, r := range records {
					fmt.Println(r.Offset, r.Key, r.Value)
				}
			}
		})
	})
	w.At(clock.Time(time.Second), func() { w.Crash(1) })
	w.RunUntil(clock.Time(time.Minute))
	// Output:
	// 0 <nil>
	// abort: <nil>
	// 2 <nil>
	// commit: <nil>
	// 2 ann tea
}
