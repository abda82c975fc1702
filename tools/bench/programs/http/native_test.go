package main

import (
	"testing"
	"testing/synctest"

	"github.com/seedbed-sim/seedbed/tools/bench/programs/memnet"
)

func TestNative(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New(addresses)
		defer network.Close()
		for _, address := range addresses {
			go func() { _ = newServer(address, network.Dial).Serve(network.Listener(address)) }()
		}
		if err := runClient(network.Dial); err != nil {
			t.Fatal(err)
		}
	})
}
