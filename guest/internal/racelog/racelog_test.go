package racelog

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func scanReport(accesses string) (summaries []string) {
	var s Scanner
	for line := range strings.SplitSeq(Separator+"\n"+Headline+"\n"+accesses+Separator, "\n") {
		if race, found := s.Scan(line); found {
			summaries = append(summaries, race.String())
		}
	}
	return summaries
}

func TestARaceIsNamedByItsPlaces(t *testing.T) {
	const (
		header = " at 0x00c000012345 by goroutine 7:\n"
		put    = header + "  runtime.mapassign()\n      runtime/map.go:1 +0x0\n  kv.put()\n      kv/put.go:12 +0x44\n\n"
		get    = header + "  kv.get()\n      kv/get.go:30 +0x1a\n\n"
		lost   = header + "  [failed to restore the stack]\n\n"
	)
	want := []string{"data race between get.go:30 in kv.get and put.go:12 in kv.put"}
	assert.Equal(t, want, scanReport("Write"+put+"Previous read"+get))
	assert.Equal(t, want, scanReport("Read"+get+"a line of another thread\nPrevious write"+put))
	assert.Equal(t, []string{"data race between an unknown place and get.go:30 in kv.get"}, scanReport("Read"+get+"Previous write"+lost))
	assert.Empty(t, scanReport("only the headline\n"))
}
