package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestOnlyIntactPaddingIsRemoved(t *testing.T) {
	longest := 0
	for i := range 100 {
		value := fmt.Sprint("v", i)
		stored := pad(value)
		longest = max(longest, len(stored))
		if got := unpad(&stored); got != value {
			t.Errorf("%s is read as %q", value, got)
		}
		last := len(stored) - 1
		for _, damaged := range []string{"", stored[:last], stored[:last] + "\x00", stored + stored} {
			if got := unpad(&damaged); !strings.HasPrefix(got, "damaged") {
				t.Errorf("%q is read as %q", damaged, got)
			}
		}
	}
	if longest < 2048 {
		t.Errorf("the longest value has only %d bytes", longest)
	}
}
