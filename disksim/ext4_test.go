package disksim

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// ext4Rig is a mounted disk and its port. It starts with the durable files f, which holds "old", and g, which is empty.
type ext4Rig struct {
	sim.DiskPort
	t       *testing.T
	disk    *Disk
	volume  mount
	now     clock.Time
	syncErr error
}

type mountOptions struct{ posix, lying, earlierRules bool }

func newExt4Rig(t *testing.T, seed uint64, o mountOptions) *ext4Rig {
	r := &ext4Rig{t: t, disk: New(seed, 1, Config{Ext4Defaults: !o.earlierRules})}
	r.volume = r.disk.Boot(r).(*view).Mount(!o.posix).(mount)
	r.volume.UseDefaults(o.lying)
	r.volume.Install("f", "old")
	r.volume.Install("g", "")
	return r
}

func (r *ext4Rig) Progress() (clock.Time, uint64) { return r.now, r.disk.issued }
func (*ext4Rig) Write([]byte) bool                { return true }

func (r *ext4Rig) StartSync(_ time.Duration, _ uint64, err error, _ sim.Timer) bool {
	r.syncErr = err
	return true
}

func (r *ext4Rig) sync(f volume.File) error {
	f.StartSync(volume.UpToInode, sim.Timer{})
	r.disk.Synced(r.disk.token, r.syncErr)
	return r.syncErr
}

func (r *ext4Rig) run(script string) *ext4Rig {
	v := r.volume
	for command := range strings.SplitSeq(script, ";") {
		words := strings.Fields(command)
		var err error
		switch f := v.Lookup(words[1]); words[0] {
		case "create":
			err = v.Bind([]volume.Binding{{Name: words[1], File: v.NewFile(), Directory: v.Root()}})
		case "append":
			_, err = f.Write([]byte(words[2]), f.Size(), volume.WritePart)
		case "overwrite":
			_, err = f.Write([]byte(words[2]), 0, volume.WritePart)
		case "truncate":
			size, _ := strconv.ParseInt(words[2], 10, 64)
			err = f.Resize(size)
		case "preallocate":
			err = f.Allocate(volume.Extent{End: 1})
		case "replace":
			err = v.Bind([]volume.Binding{{Name: words[1], Directory: v.Root()}, {Name: words[2], File: f, Directory: v.Root()}})
			v.NoteReplacement(f)
		case "close":
			v.AllocateDelayed(f)
		case "fsync":
			err = r.sync(f)
		case "fail-data":
			r.disk.FailSyncs(sim.Million)
			require.Error(r.t, r.sync(f))
			r.disk.FailSyncs(0)
		case "fail-journal":
			r.disk.FailJournal(sim.Million)
			require.Error(r.t, r.sync(f))
		case "sleep":
			span, _ := time.ParseDuration(words[1])
			r.now = r.now.Add(span)
		default:
			panic(command)
		}
		require.NoError(r.t, err, command)
	}
	return r
}

// read joins the contents of files with commas. A zero byte is "0", and a missing file "-".
func (r *ext4Rig) read(names string) string {
	var contents []string
	for name := range strings.FieldsSeq(names) {
		text := "-"
		if ino := r.disk.entry(name).live; ino != nil {
			text = strings.ReplaceAll(string(ino.appendTo(nil, 0, ino.size)), "\x00", "0")
		}
		contents = append(contents, text)
	}
	return strings.Join(contents, ",")
}

func joinStates(states map[string]bool) string {
	return strings.Join(slices.Sorted(maps.Keys(states)), "|")
}

// drawCrashStates tries more seeds while a wanted state is missing.
func drawCrashStates(t *testing.T, o mountOptions, script, names, want string) string {
	const minSeeds, maxSeeds = 150, 5000
	states := map[string]bool{}
	for seed := uint64(0); seed < minSeeds || seed < maxSeeds && joinStates(states) != want; seed++ {
		r := newExt4Rig(t, seed, o).run(script)
		r.disk.Crash(r.disk.issued)
		states[r.read(names)] = true
	}
	return joinStates(states)
}

// searchCrashStates tries every loss, and checks that a snapshot predicts its result.
func searchCrashStates(t *testing.T, script, names string) string {
	d := newExt4Rig(t, 1, mountOptions{}).run(script).disk
	before := controller{d}.Snapshot(d.issued)
	changes, sizeRules := before.Parts()
	states := map[string]bool{}
	for set := range 1 << (changes + sizeRules) {
		var loss searchhook.Loss
		for i := range changes + sizeRules {
			if set>>i&1 == 1 {
				loss = append(loss, searchhook.Span{First: i + 1, Last: i + 1})
			}
		}
		r := newExt4Rig(t, 1, mountOptions{}).run(script)
		control := controller{r.disk}
		control.SetLoss(loss)
		r.disk.Crash(r.disk.issued)
		require.Equal(t, before.Digest(loss), control.Snapshot(r.disk.issued).Digest(nil))
		states[r.read(names)] = true
	}
	return joinStates(states)
}

func TestCrashStatesOfDefaultExt4(t *testing.T) {
	for _, c := range []struct{ name, script, files, want string }{
		{"a size precedes its data", "append f x", "f", "old|old0|oldx"},
		{"young data", "append f x; sleep 34s", "f", "old|old0|oldx"},
		{"old data", "append f x; sleep 35s", "f", "oldx"},
		{"young data behind old", "append f x; sleep 41s; append f y", "f", "oldx|oldx0|oldxy"},
		{"young name", "create n; sleep 4s", "n", "|-"},
		{"old name with young data", "create n; append n x; sleep 5s", "n", "|0|x"},
		{"replacement", "create t; append t new; replace t f", "f", "new|old"},
		{"old replacement", "create t; append t new; replace t f; sleep 5s", "f", "new"},
		{"write after a replacement", "create t; append t a; replace t f; append f b; sleep 5s", "f", "a|a0|ab"},
		{"replacement by a preallocated file", "create t; preallocate t; append t x; replace t f", "f", "|0|old|x"},
		{"rewrite", "truncate f 0; append f x; close f", "f", "|0|old|x"},
		{"old rewrite", "truncate f 0; append f x; close f; sleep 5s", "f", "x"},
		{"truncation", "truncate f 1", "f", "o|old"},
		{"truncation before a commit", "truncate f 1; append g x; fsync g", "f", "o"},
		{"write before a committed truncation", "overwrite f x; truncate f 2; sleep 5s", "f", "ol|xl"},
		{"overwrite after a truncation", "truncate f 2; overwrite f x", "f", "ol|old|xl|xld"},
		{"truncation before a name", "truncate f 1; create n", "f n", "o,|o,-|old,-"},
		{"truncation after a name", "create n; truncate f 1", "f n", "o,|old,|old,-"},
		{"append after a name", "create n; append g x", "g n", ",|,-|0,|x,"},
		{"no write-back after a failed sync", "overwrite f new; fail-data f; sleep 1m", "f", "new|old"},
		{"write-back before a failed sync", "overwrite f new; sleep 1m; fail-data f", "f", "new"},
		{"no commit of a failed journal", "create n; fail-journal f; sleep 1m", "n", "|-"},
	} {
		assert.Equal(t, c.want, drawCrashStates(t, mountOptions{}, c.script, c.files, c.want), "drawn: %s", c.name)
		assert.Equal(t, c.want, searchCrashStates(t, c.script, c.files), "searched: %s", c.name)
	}
}

func TestOtherRulesMakeNothingDurableWithoutASync(t *testing.T) {
	for _, o := range []mountOptions{{posix: true}, {lying: true}, {earlierRules: true}} {
		const want = "|0|old|x"
		assert.Equal(t, want, drawCrashStates(t, o, "create t; append t x; replace t f; sleep 1h", "f", want), "%+v", o)
	}
}

func TestAgingChangesTheVersionOfADirtyDisk(t *testing.T) {
	for script, changes := range map[string]bool{"append f x": true, "append f x; fsync f": false} {
		r := newExt4Rig(t, 1, mountOptions{}).run(script)
		before := controller{r.disk}.Version()
		assert.Equal(t, changes, before != controller{r.run("sleep 1m").disk}.Version(), script)
	}
}

func TestExt4IsFullAtABlockBoundary(t *testing.T) {
	for free, wantSize := range map[int64]int64{0: blockSize, blockSize - 1: blockSize, blockSize + 1: 2 * blockSize} {
		r := newExt4Rig(t, 1, mountOptions{}).run("truncate f 2")
		r.disk.Limit(r.disk.Used() + free)
		f := r.volume.Lookup("f")
		_, err := f.Write(make([]byte, 3*blockSize), f.Size(), volume.WritePart)
		require.NoError(t, err)
		assert.Equal(t, wantSize, f.Size())
		_, err = f.Write([]byte("x"), f.Size()+1, volume.WritePart)
		require.ErrorIs(t, err, sim.ErrDiskFull)
		r.run("truncate f 1; fsync f").disk.Crash(r.disk.issued)
		assert.EqualValues(t, blockSize, r.disk.Used())
	}
}

func TestEachHandleOfExt4ReportsAFailedSyncOnce(t *testing.T) {
	r := newExt4Rig(t, 1, mountOptions{})
	other := r.volume.Lookup("f")
	r.run("overwrite f new; fail-data f")
	assert.ErrorIs(t, r.sync(r.volume.Duplicate(other)), sim.ErrIO)
	assert.ErrorIs(t, r.sync(other), sim.ErrIO)
	assert.NoError(t, r.sync(other))
	assert.NoError(t, r.sync(r.volume.Lookup("f")), "opened after the error was reported")
}

func TestPagesAreEvictedAtOnceOrAtTheNextSync(t *testing.T) {
	states := map[string]bool{}
	for seed := range uint64(20) {
		r := newExt4Rig(t, seed, mountOptions{})
		r.disk.config.Aftermath = EvictPages
		states[r.run("overwrite f new; fail-data f").read("f")] = true
		assert.Equal(t, "old", r.run("fsync g").read("f"))
	}
	assert.Equal(t, "new|old", joinStates(states))
}
