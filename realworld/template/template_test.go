package main

import (
	"testing"

	"github.com/seedbed-sim/seedbed/simtest"
)

// These tests link the library into the simulator, so this module shares seedbed's dependencies. To test a whole server with its
// own versions, write a seedbed.yaml and use github.com/seedbed-sim/seedbed/sdk/clustertest.

func TestStore(t *testing.T)    { simtest.Run(t, store) }
func TestMessages(t *testing.T) { simtest.Messages(t, store) }
func TestLint(t *testing.T)     { simtest.Lint(t, ".") }
