package main

import (
	"os"
	"testing"
)

func TestPasses(*testing.T) {}

func TestFailsIfBroken(t *testing.T) {
	if os.Getenv("STORE") == "broken" {
		t.Error("the store is broken")
	}
}
