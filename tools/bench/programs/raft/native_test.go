package main

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seedbed-sim/seedbed/tools/bench/programs/memnet"
)

func TestNative(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New(addresses)
		var servers sync.WaitGroup
		for _, address := range addresses {
			servers.Go(func() {
				if err := replicate(streamLayer{network.Listener(address), network.Dial}); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(ticks*tickLength + time.Second)
		network.Close()
		servers.Wait()
		time.Sleep(time.Minute) // goroutines that are backing off must end within the bubble
	})
}
