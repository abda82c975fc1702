package disksim

import (
	"encoding/binary"
	"io"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/sim"
)

// Disk is one node's disk over all its incarnations. It implements sim.Storage.
type Disk struct {
	config  Config
	seed    uint64
	id      sim.NodeID
	view    *view    // of the last incarnation that booted
	entries []*entry // sorted by name
	journal []change // of the directory, unsynced, oldest first
	dirty   []*inode // those with unsynced mutations, and some without
	syncing []syncing
	issued  uint64 // mutations since the world began
	token   uint64 // of the last sync
	inodes  uint64
	tidied  int   // how many files and names tidy left
	used    int64 // bytes in all files of the view

	boots, crashes uint64
	latency        sim.Stream // of this incarnation: two draws per sync
	drawn          uint64     // syncs that drew from it

	syncError    sim.PPM
	journalError sim.PPM
	aborted      bool // the journal cannot be written: no sync succeeds
	readOnly     bool // and the node has been told: nothing changes any more
	slow         int64
	nextCrash    Mode     // 0: drawn from config
	removed      []*inode // whose blocks new files get, oldest first; only if config.Stale
	stats        Stats

	nextLoss *searchhook.Loss  // replaces the draws of the next crash; usually nil
	spared   searchhook.Spared // what no crash loses; usually nothing

	ordersAppends bool // no crash leaves a hole in appended data

	unix *unixDisk    // nil until it is mounted
	ext4 *ext4Journal // nil unless this boot has mounted it with Config.Ext4Defaults, and syncs work

	watcher *watcher // nil unless the run is observed
}

// New returns an empty disk. All its draws are named by seed and id.
func New(seed uint64, id sim.NodeID, c Config) *Disk {
	c.SyncMax = max(c.SyncMin, c.SyncMax)
	if len(c.Crash) == 0 {
		c.Crash = allModes
	}
	return &Disk{config: c, seed: seed, id: id, slow: 1}
}

// entry is a name of the directory. One that a handle stands for stays until a boot finds it unused.
type entry struct {
	name    string
	live    *inode // in the node's view; nil: no such file
	durable *inode // on the medium
	lost    uint64 // the last crash that lost a change of this name
	changed uint64 // the last change of this name
	opened  bool   // there may be a handle that stands for it
}

// change is one operation of the directory, or a part of one that has several names: those have one seq.
type change struct {
	seq      uint64
	from, to *entry // a create has no from, a remove no to
	ino      *inode
	ordered  bool // no crash keeps it without the ordered ones before it

	// Of a volume's Bind, whose parts have either from or to.
	directory *inode // whose entry changes
	carried   bool   // only the path changes, with that of a directory above
}

// apply carries out c on the medium.
func (d *Disk) apply(c *change) {
	removed := c.ino
	if c.from != nil {
		c.from.durable = nil
	}
	if c.to != nil {
		removed = c.to.durable
		c.to.durable = c.ino
	}
	if d.config.Stale && removed != nil && removed.links == 0 {
		d.recycleBlocks(removed)
	}
}

// syncing is a sync on its way.
type syncing struct {
	token   uint64
	upto    uint64    // covers the mutations up to this one
	ino     *inode    // the content of this file
	by      *openFile // who learns the outcome; nil: nobody, or it knows already
	all     bool      // the content of all files
	names   bool      // the directory
	waited  bool      // the node does nothing before it is over
	failure failure   // which it ends with; a sync that is waited for and fails is none that is on its way

	namesUpto uint64 // the changes of names up to this one
	entries   bool   // the entries of the directory ino
}

// Boot implements sim.Storage. A boot that no crash came before is the restart of a process: the page cache is still there.
func (d *Disk) Boot(port sim.DiskPort) sim.Disk {
	d.void()
	d.entries = slices.DeleteFunc(d.entries, func(e *entry) bool {
		return e.live == nil && e.durable == nil && len(d.journal) == 0
	})
	d.boots++
	d.latency, d.drawn = sim.NewStream(d.seed, "disk.sync", uint64(d.id), d.boots), 0
	d.view = &view{disk: d, port: port}
	return d.view
}

// void ends the view of the incarnation.
func (d *Disk) void() {
	if d.view != nil {
		d.view.port = nil
	}
	d.syncing = d.syncing[:0]
}

// Synced implements sim.Storage.
func (d *Disk) Synced(token uint64, err error) {
	if d.watcher != nil {
		d.watcher.reportSync(token, err)
	}
	i := 0
	for i < len(d.syncing) && d.syncing[i].token != token {
		i++
	}
	if i == len(d.syncing) {
		return
	}
	s := d.syncing[i]
	d.syncing = append(d.syncing[:i], d.syncing[i+1:]...)
	if s.failure != none {
		d.applySyncFailure(&s)
		return
	}
	d.stats.Syncs++
	if s.ino != nil {
		s.ino.synced(s.upto, d.seen(&s))
	}
	if s.all {
		d.syncedAll(&s)
	}
	if s.names {
		d.syncedNames(s.upto)
	} else if d.unix != nil {
		d.syncedVolume(&s)
	}
	if !s.all && !s.waited {
		d.forgetCleanFiles()
	}
}

// seen is the last mutation that the node issued before it saw the end of s; 0 if it is still to see it.
func (d *Disk) seen(s *syncing) uint64 {
	switch {
	case s.waited:
		return s.upto
	case s.by != nil: // a program that syncs one file does not go on before
		return d.issued
	}
	return 0
}

func (d *Disk) syncedAll(s *syncing) {
	// A file leaves the list at the first sync that finds it clean, so one that is always written to stays.
	clean := 0
	for i, ino := range d.dirty {
		if len(ino.log) == 0 {
			ino.dirty = false
			clean++
			continue
		}
		ino.synced(s.upto, d.seen(s))
		if clean > 0 {
			d.dirty[i-clean] = ino
		}
	}
	if clean > 0 {
		clear(d.dirty[len(d.dirty)-clean:])
		d.dirty = d.dirty[:len(d.dirty)-clean]
	}
}

func (d *Disk) syncedNames(upto uint64) {
	d.ext4.commit(upto)
	n := 0
	for ; n < len(d.journal) && d.journal[n].seq <= upto; n++ {
		d.apply(&d.journal[n])
	}
	if n > 0 {
		d.journal = slices.Delete(d.journal, 0, n)
	}
}

// begin draws the latency and the outcome of a sync that is issued now. A fault changes neither draw, nor any other.
func (d *Disk) begin(s *syncing) (latency time.Duration) {
	if d.config.Aftermath == EvictPages {
		d.evictPages()
	}
	k := d.drawn
	d.drawn++
	latency = d.config.SyncMin
	if spread := d.config.SyncMax - latency; spread > 0 {
		latency += time.Duration(sim.Scale(d.latency.At(2*k), uint64(spread)+1))
	}
	if d.slow > 1 {
		latency *= time.Duration(d.slow)
		d.stats.SlowSyncs++
	}
	d.token++
	s.token, s.upto, s.failure = d.token, d.issued, d.drawSyncOutcome(k)
	if s.failure != none {
		d.stats.SyncErrors++
		d.persistAged() // before the failure can stop the journal, or give up old data
	}
	if s.failure == none || !s.waited {
		d.syncing = append(d.syncing, *s)
	}
	return latency
}

// find returns where name is, or would be, in entries.
func (d *Disk) find(name string) (int, bool) {
	return slices.BinarySearchFunc(d.entries, name, func(e *entry, name string) int { return strings.Compare(e.name, name) })
}

// entry returns the entry of name, made if need be.
func (d *Disk) entry(name string) *entry {
	i, ok := d.find(name)
	if !ok {
		d.entries = slices.Insert(d.entries, i, &entry{name: name})
	}
	return d.entries[i]
}

// change applies one operation of the directory to the view.
func (d *Disk) change(from, to *entry, ino *inode) {
	d.issued++
	d.move(change{seq: d.issued, from: from, to: to, ino: ino})
}

func (d *Disk) move(c change) {
	from, to, ino := c.from, c.to, c.ino
	d.journal = append(d.journal, c)
	if from != nil {
		from.live, from.changed = nil, c.seq
	}
	if to != nil {
		to.changed = c.seq
		if from == nil {
			d.link(ino)
		}
		ino, to.live = to.live, ino
	}
	d.unlink(ino, c.seq)
}

// link counts a new name of ino in the view.
func (d *Disk) link(ino *inode) {
	if ino.links++; ino.links == 1 {
		d.used += ino.usage()
		ino.gone, ino.wasNamed = 0, true
	}
}

// unlink counts that ino, which may be nil, has lost a name by the change seq.
func (d *Disk) unlink(ino *inode, seq uint64) {
	if ino == nil {
		return
	}
	if ino.links--; ino.links == 0 {
		d.used -= ino.usage()
		ino.gone = seq
	}
}

// mutate returns the number of a new mutation of ino that grows it by n bytes.
func (d *Disk) mutate(ino *inode, n int64) uint64 {
	if !ino.dirty {
		ino.dirty = true
		d.dirty = append(d.dirty, ino)
	}
	if ino.gone == 0 && ino.unix == nil {
		d.used += n
	}
	d.issued++
	d.noteIssueTime()
	return d.issued
}

// full reports whether a write is refused, because the files cannot grow by n bytes.
func (d *Disk) full(n int64) bool {
	full := n > 0 && d.config.Capacity > 0 && n > d.capacity()-d.used
	if full {
		d.stats.Refused++
	}
	return full
}

// view is an incarnation's disk. A void one has no port.
type view struct {
	disk    *Disk
	port    sim.DiskPort
	scratch []byte // what a mutation without bytes of its own announces
}

func (v *view) Open(name string) sim.File {
	if v.port == nil {
		return &file{view: v, entry: &entry{name: name}}
	}
	f := &file{view: v, entry: v.disk.entry(name)}
	f.opened = true
	f.bindInode()
	return f
}

func (v *view) List(prefix string) []string {
	if v.port == nil {
		return nil
	}
	var names []string
	first, _ := v.disk.find(prefix)
	entries := v.disk.entries[first:]
	entries = entries[:sort.Search(len(entries), func(i int) bool { return !strings.HasPrefix(entries[i].name, prefix) })]
	for i, e := range entries {
		if e.live != nil {
			names = append(slices.Grow(names, len(entries)-i), e.name)
		}
	}
	return names
}

func (v *view) Rename(from, to string) error {
	i, ok := v.disk.find(from)
	switch {
	case v.port == nil:
		return sim.ErrVoid
	case v.disk.readOnly:
		return sim.ErrReadOnly
	case !ok || v.disk.entries[i].live == nil:
		return sim.ErrNotExist
	case from == to:
		return nil
	}
	source := v.disk.entries[i]
	v.scratch = append(append(append(v.scratch[:0], from...), 0), to...)
	if !v.port.Write(v.scratch) {
		return sim.ErrVoid
	}
	v.disk.change(source, v.disk.entry(to), source.live)
	return nil
}

func (v *view) Remove(name string) error {
	i, ok := v.disk.find(name)
	switch {
	case v.port == nil:
		return sim.ErrVoid
	case v.disk.readOnly:
		return sim.ErrReadOnly
	case !ok || v.disk.entries[i].live == nil:
		return sim.ErrNotExist
	}
	if !v.announce(name) {
		return sim.ErrVoid
	}
	e := v.disk.entries[i]
	v.disk.change(e, nil, e.live)
	return nil
}

func (v *view) announce(text string) bool {
	v.scratch = append(v.scratch[:0], text...)
	return v.port.Write(v.scratch)
}

func (v *view) Sync() error { return v.sync(syncing{all: true, names: true, waited: true}) }

func (v *view) sync(s syncing) error {
	if v.port == nil {
		return sim.ErrVoid
	}
	d := v.disk
	latency := d.begin(&s)
	err := d.errorOf(s.failure)
	if !v.port.Sync(latency, s.token, err) {
		d.cancel(s.token)
		return sim.ErrVoid
	}
	if err != nil {
		d.applySyncFailure(&s)
	}
	return err
}

func (v *view) StartSync(done sim.Timer) { v.startSync(syncing{all: true, names: true}, done) }

func (v *view) startSync(s syncing, done sim.Timer) {
	if v.port == nil {
		return
	}
	d := v.disk
	latency := d.begin(&s)
	if !v.port.StartSync(latency, s.token, d.errorOf(s.failure), done) {
		d.cancel(s.token)
		return
	}
	d.aborted = d.aborted || s.failure == ofJournal
}

// cancel forgets a sync that was not issued after all.
func (d *Disk) cancel(token uint64) {
	d.syncing = slices.DeleteFunc(d.syncing, func(s syncing) bool { return s.token == token })
}

func (v *view) SyncResult(done sim.Timer) error {
	if v.port == nil {
		return sim.ErrVoid
	}
	return v.port.SyncResult(done)
}

// file is a handle.
type file struct {
	*view
	*entry
	met  *inode // the file whose failures it knows
	told uint64 // how many of them it has told, or need not tell
}

func (f *file) Name() string { return f.name }

func (f *file) Size() int64 {
	if f.port == nil || f.live == nil {
		return 0
	}
	return f.live.size
}

func (f *file) Append(p []byte) error {
	var end int64
	if f.live != nil {
		end = f.live.size
	}
	return f.write(p, end)
}

func (f *file) WriteAt(p []byte, off int64) error {
	if off < 0 {
		panic("disksim: WriteAt at a negative offset of " + f.name)
	}
	return f.write(p, off)
}

func (f *file) write(p []byte, off int64) error {
	switch {
	case f.port == nil:
		return sim.ErrVoid
	case f.disk.readOnly:
		return sim.ErrReadOnly
	}
	growth := off + int64(len(p))
	if f.live != nil {
		growth = max(growth-f.live.size, 0)
	}
	if len(p) == 0 {
		growth = 0
	}
	if f.disk.full(growth) {
		return sim.ErrDiskFull
	}
	if f.live == nil {
		if err := f.create(); err != nil {
			return err
		}
	}
	if len(p) == 0 {
		return nil
	}
	if !f.port.Write(p) {
		return sim.ErrVoid
	}
	f.live.put(f.disk.mutate(f.live, growth), p, off)
	f.disk.makeDense(f.live)
	return nil
}

func (f *file) create() error {
	if !f.announce(f.name) {
		return sim.ErrVoid
	}
	d := f.disk
	d.inodes++
	d.change(nil, f.entry, &inode{id: d.inodes})
	f.met, f.told = f.live, 0
	return nil
}

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	switch {
	case f.port == nil:
		return 0, sim.ErrVoid
	case f.live == nil:
		return 0, sim.ErrNotExist
	case off < 0:
		panic("disksim: ReadAt at a negative offset of " + f.name)
	case off >= f.live.size:
		if len(p) == 0 {
			return 0, nil
		}
		return 0, io.EOF
	}
	whole := min(int64(len(p)), f.live.size-off)
	n := int(f.live.readable(off, whole))
	f.live.read(p[:n], off)
	if n < int(whole) {
		f.disk.stats.ReadErrors++
		return n, sim.ErrIO
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *file) Truncate(size int64) error {
	switch {
	case f.port == nil:
		return sim.ErrVoid
	case size < 0:
		panic("disksim: Truncate of " + f.name + " to a negative size")
	case f.disk.readOnly:
		return sim.ErrReadOnly
	case f.live == nil:
		return sim.ErrNotExist
	}
	growth := size - f.live.size
	switch {
	case growth == 0:
		return nil
	case f.disk.full(growth):
		return sim.ErrDiskFull
	}
	f.scratch = binary.LittleEndian.AppendUint64(f.scratch[:0], uint64(size))
	if !f.port.Write(f.scratch) {
		return sim.ErrVoid
	}
	f.live.truncate(f.disk.mutate(f.live, growth), size)
	f.disk.makeDense(f.live)
	return nil
}

func (f *file) Sync() error {
	switch {
	case f.port == nil:
		return sim.ErrVoid
	case f.live == nil:
		return sim.ErrNotExist
	}
	f.bindInode()
	if f.hasUnreportedFailure() {
		return f.reportFailure()
	}
	err := f.view.sync(syncing{ino: f.live, waited: true})
	if err != nil && f.live != nil { // a crash during the sync may have taken a new file
		f.markFailuresReported()
	}
	return err
}
