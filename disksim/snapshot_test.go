package disksim_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// dirtyDisk applies a few random changes to two synced files. The changes depend on workload alone.
func dirtyDisk(t *testing.T, workload, seed uint64, modes []disksim.Mode) (*disksim.Disk, *disktest.Machine) {
	disk := disksim.New(seed, 1, disksim.Config{Crash: modes})
	m := disktest.NewMachine(disk)
	d, draws := m.Boot(), sim.NewStream(workload, "workload")
	for _, name := range []string{"a", "b"} {
		require.NoError(t, d.Open(name).Append(bytes.Repeat([]byte{1}, 700)))
	}
	require.NoError(t, d.Sync())
	for range 3 {
		names := d.List("")
		name := names[draws.Below(uint64(len(names)))]
		switch data := bytes.Repeat([]byte{byte(draws.Below(3))}, 1+int(draws.Below(600))); draws.Below(7) {
		case 0:
			require.NoError(t, d.Rename(name, "c"))
		case 1:
			require.NoError(t, d.(sim.FileSystem).Change(sim.Move{To: name + "2"}))
		case 2:
			require.NoError(t, d.Open(name).Truncate(int64(draws.Below(1200))))
		default:
			require.NoError(t, d.Open(name).WriteAt(data, int64(draws.Below(900))))
		}
	}
	return disk, m
}

func crashAndDump(t *testing.T, m *disktest.Machine) (dump string) {
	m.Crash()
	d := m.Boot()
	for _, name := range d.List("") {
		data := make([]byte, d.Open(name).Size())
		_, err := d.Open(name).ReadAt(data, 0)
		require.NoError(t, err)
		dump += fmt.Sprintf("%s %d %s", name, len(data), data)
	}
	return dump
}

// The subsets of a snapshot's parts must include whatever a random crash leaves, and digests must tell states apart.
func TestLossesCoverRandomCrashes(t *testing.T) {
	testtier.Long(t)
	for workload := range uint64(240) {
		var modes []disksim.Mode
		if workload%2 == 0 {
			modes = []disksim.Mode{disksim.Mode(1 + workload/2%6)}
		}
		disk, m := dirtyDisk(t, workload, 0, modes)
		snapshot := disk.Control().Snapshot(m.Departed)
		changes, sizeRules := snapshot.Parts()
		states, digests := map[string]bool{}, map[uint64]string{}
		for subset := range 1 << (changes + sizeRules) {
			var loss searchhook.Loss
			for part := range changes + sizeRules {
				if subset>>part&1 == 1 {
					loss = loss.With(part+1, part+1)
				}
			}
			disk, m := dirtyDisk(t, workload, 0, modes)
			disk.Control().SetLoss(loss)
			state, digest := crashAndDump(t, m), snapshot.Digest(loss)
			if known, ok := digests[digest]; ok {
				require.Equal(t, known, state, "workload %d", workload)
			}
			states[state], digests[digest] = true, state
		}
		require.Len(t, digests, len(states), "workload %d", workload)
		for seed := range uint64(100) {
			_, m := dirtyDisk(t, workload, seed, modes)
			require.True(t, states[crashAndDump(t, m)], "workload %d, seed %d", workload, seed)
		}
	}
}
