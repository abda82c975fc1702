package main

import (
	"testing"

	"github.com/seedbed-sim/seedbed/sdk/clustertest"
)

func TestCluster(t *testing.T) { clustertest.Run(t, "seedbed.yaml") }
