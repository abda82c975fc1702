package disksim_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
)

func TestOrderedAppendsAreTornWithoutHoles(t *testing.T) {
	const synced, second = 700, 5000
	data := slices.Concat(fill('x', 2000), fill(0, 2000), fill('y', 6000))
	for _, ordered := range []bool{false, true} {
		holed, torn := false, false
		for seed := range uint64(200) {
			disk := disksim.New(seed, 1, disksim.Config{})
			if ordered {
				disk.Control().OrderAppends()
			}
			m := disktest.NewMachine(disk)
			d := m.Boot()
			f := d.Open("log")
			must(f.Append(data[:synced]), d.Sync(), f.Append(data[synced:second]), f.Append(data[second:]))
			m.Crash()
			left := content(m.Boot(), "log")
			assert.GreaterOrEqual(t, len(left), synced)
			holed = holed || !bytes.HasPrefix(data, left)
			torn = torn || !slices.Contains([]int{synced, second, len(data)}, len(left))
		}
		assert.Equal(t, !ordered, holed)
		assert.True(t, torn)
	}
}
