package tcp

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A timeout that is not positive would have Tick retransmit for ever at one instant.
func TestANegativeRoundTripIsNoSample(t *testing.T) {
	c := &Conn{stack: &Stack{timing: Linux}, state: open}
	c.sampleRTT(-time.Second)
	assert.Equal(t, minRTO, c.retransmitTimeout())
}
