package main

import "testing"

func TestNative(t *testing.T) {
	if err := computeRounds(); err != nil {
		t.Fatal(err)
	}
}
