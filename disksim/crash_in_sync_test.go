package disksim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	"github.com/seedbed-sim/seedbed/sim"
)

// crashesInSync is a machine that loses power when it is asked to sync.
type crashesInSync struct{ *disktest.Machine }

func (m crashesInSync) Sync(time.Duration, uint64, error) bool {
	m.Crash()
	return false
}

func TestCrashDuringTheFirstSyncOfAFile(t *testing.T) {
	d := disksim.New(1, 1, only(disksim.LoseAll))
	m := disktest.NewMachine(d)
	m.Boot()
	f := d.Boot(crashesInSync{m}).Open("a")
	must(f.Append(fill('x', 1)))
	assert.ErrorIs(t, f.Sync(), sim.ErrVoid)
}
