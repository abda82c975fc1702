package files_test

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/sim"
)

// TestATreeIsAsAPlainOneAndCrashesLeaveWhatTheyMay walks a tree beside a plain one that remembers all that it was since the
// last sync.
func TestATreeIsAsAPlainOneAndCrashesLeaveWhatTheyMay(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &walk{T: t, strict: rapid.Bool().Draw(t, "strict")}
		w.m = disktest.NewMachine(disksim.New(rapid.Uint64().Draw(t, "seed"), 1, disksim.Config{}))
		w.m.Lazy = true
		w.m.Completed = func(n int) { w.synced(w.syncs[n-1]) }
		w.boot()
		t.Repeat(map[string]func(*rapid.T){
			"open":     func(*rapid.T) { w.open() },
			"write":    func(*rapid.T) { w.write() },
			"truncate": func(*rapid.T) { w.truncate() },
			"close":    func(*rapid.T) { w.close() },
			"mkdir":    func(*rapid.T) { w.mkdir() },
			"remove":   func(*rapid.T) { w.remove() },
			"rename":   func(*rapid.T) { w.rename() },
			"sync":     func(*rapid.T) { w.sync() },
			"complete": func(*rapid.T) { w.complete() },
			"depart":   func(*rapid.T) { w.m.Depart(rapid.IntRange(0, w.m.Pending()).Draw(w.T, "effects")) },
			"crash":    func(*rapid.T) { w.crash() },
			"restart":  func(*rapid.T) { w.restart() },
			"":         func(*rapid.T) { w.check() },
		})
	})
}

type walk struct {
	*rapid.T
	strict bool
	m      *disktest.Machine
	tree   *files.Tree
	trees  []moment[plain] // since the last sync of names; the last is what the program sees
	opened []opened
	syncs  []covered // in the order of issue
	steps  int
}

// plain is a tree by paths.
type plain map[string]*content

type content struct {
	folder bool
	was    []moment[string] // since its last sync
}

type moment[T any] struct {
	seq   uint64 // of the mutation that made it so
	state T
}

type opened struct {
	*files.File
	*content
}

type covered struct {
	upto  uint64
	file  *content
	names bool
}

func (w *walk) now() plain { return w.trees[len(w.trees)-1].state }

func (c *content) now() string { return c.was[len(c.was)-1].state }

// names takes down a change of names.
func (w *walk) names(change func(p plain)) {
	next := maps.Clone(w.now())
	change(next)
	w.trees = append(w.trees, moment[plain]{w.m.Issued, next})
}

func (w *walk) path(label string) string {
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c."}), 1, 3).Draw(w.T, label), "/")
}

// above is why nothing can be at a path.
func (p plain) above(name string) error {
	for i, r := range name {
		if r != '/' {
			continue
		}
		switch c := p[name[:i]]; {
		case c == nil:
			return wasi.ENOENT
		case !c.folder:
			return wasi.ENOTDIR
		}
	}
	return nil
}

// below is what lies in a folder, however deep.
func (p plain) below(name string) (paths []string) {
	for at := range p {
		if strings.HasPrefix(at, name+"/") {
			paths = append(paths, at)
		}
	}
	slices.Sort(paths)
	return paths
}

// first is the first error of a list of rules.
func first(rules ...error) error {
	for _, err := range rules {
		if err != nil {
			return err
		}
	}
	return nil
}

func when(condition bool, err wasi.Errno) error {
	if condition {
		return err
	}
	return nil
}

func (w *walk) open() {
	name, flags := w.path("path"), files.Write
	for _, flag := range []files.Flags{files.Create, files.Exclusive, files.Truncate, files.Append} {
		if rapid.Bool().Draw(w.T, "flag") {
			flags |= flag
		}
	}
	c := w.now()[name]
	want := first(w.now().above(name),
		when(c == nil && flags&files.Create == 0, wasi.ENOENT),
		when(c != nil && flags&files.Create != 0 && flags&files.Exclusive != 0, wasi.EEXIST),
		when(c != nil && c.folder, wasi.EISDIR))
	f, err := w.tree.Open(name, flags)
	require.Equal(w, want, err)
	if err != nil {
		return
	}
	if c == nil {
		c = &content{was: []moment[string]{{}}}
		w.names(func(p plain) { p[name] = c })
	} else if flags&files.Truncate != 0 {
		c.set(w.m.Issued, "")
	}
	w.opened = append(w.opened, opened{f, c})
}

// set takes down new content; seq may be that of an older mutation if nothing changes.
func (c *content) set(seq uint64, text string) {
	if text != c.now() {
		c.was = append(c.was, moment[string]{seq, text})
	}
}

func (w *walk) file() opened {
	if len(w.opened) == 0 {
		w.Skip()
	}
	return rapid.SampledFrom(w.opened).Draw(w.T, "file")
}

func (w *walk) write() {
	f := w.file()
	w.steps++
	text := strings.Repeat(fmt.Sprintf("%03d,", w.steps%1000), rapid.IntRange(1, 300).Draw(w.T, "length"))
	old := f.now()
	off := rapid.IntRange(0, len(old)+10).Draw(w.T, "offset")
	n, err := f.WriteAt([]byte(text), int64(off))
	require.NoError(w, err)
	require.Len(w, text, n)
	if at := int(f.Size()) - len(text); at == len(old) {
		off = at // it may have been opened to append
	}
	old += strings.Repeat("\x00", max(off-len(old), 0))
	f.set(w.m.Issued, old[:off]+text+old[min(off+len(text), len(old)):])
}

func (w *walk) truncate() {
	f := w.file()
	size := rapid.IntRange(0, len(f.now())+10).Draw(w.T, "size")
	require.NoError(w, f.Truncate(int64(size)))
	f.set(w.m.Issued, (f.now() + strings.Repeat("\x00", max(size-len(f.now()), 0)))[:size])
}

func (w *walk) close() {
	f := w.file()
	f.Close()
	w.opened = slices.DeleteFunc(w.opened, func(o opened) bool { return o == f })
}

func (w *walk) mkdir() {
	name := w.path("path")
	want := first(w.now().above(name), when(w.now()[name] != nil, wasi.EEXIST))
	require.Equal(w, want, w.tree.Mkdir(name))
	if want == nil {
		w.names(func(p plain) { p[name] = &content{folder: true} })
	}
}

func (w *walk) remove() {
	name := w.path("path")
	c := w.now()[name]
	want := first(w.now().above(name), when(c == nil, wasi.ENOENT))
	remove := w.tree.Unlink
	if rapid.Bool().Draw(w.T, "folder") {
		remove = w.tree.Rmdir
		want = first(want, when(c != nil && !c.folder, wasi.ENOTDIR), when(len(w.now().below(name)) > 0, wasi.ENOTEMPTY))
	} else {
		want = first(want, when(c != nil && c.folder, wasi.EISDIR))
	}
	require.Equal(w, want, remove(name))
	if want == nil {
		w.names(func(p plain) { delete(p, name) })
	}
}

func (w *walk) rename() {
	from, to := w.path("from"), w.path("to")
	p := w.now()
	c, old := p[from], p[to]
	// What is wrong with both paths may be told of either.
	want := first(p.above(from), p.above(to), when(c == nil, wasi.ENOENT))
	if want == nil && c != old {
		want = first(when(strings.HasPrefix(to, from+"/"), wasi.EINVAL),
			when(old != nil && c.folder && !old.folder, wasi.ENOTDIR), when(old != nil && !c.folder && old.folder, wasi.EISDIR),
			when(len(p.below(to)) > 0, wasi.ENOTEMPTY))
	}
	require.Equal(w, want, w.tree.Rename(from, to))
	if want != nil || c == old {
		return
	}
	w.names(func(p plain) {
		for _, at := range append(p.below(from), from) {
			p[to+at[len(from):]] = p[at]
			delete(p, at)
		}
	})
}

// sync begins to sync an open file, or a folder.
func (w *walk) sync() {
	s := covered{upto: w.m.Issued, names: true}
	var f *files.File
	if len(w.opened) > 0 && rapid.Bool().Draw(w.T, "a file") {
		o := w.file()
		f, s.file, s.names = o.File, o.content, !w.strict
	} else {
		var err error
		f, err = w.tree.Open("", files.Directory)
		require.NoError(w, err)
	}
	w.syncs = append(w.syncs, s)
	f.StartSync(sim.Timer{Key: uint64(len(w.syncs))})
}

func (w *walk) complete() {
	if w.m.Background() == 0 {
		w.Skip()
	}
	w.m.Complete(rapid.IntRange(0, w.m.Background()-1).Draw(w.T, "sync"))
}

func (w *walk) synced(s covered) {
	if s.file != nil {
		s.file.was = since(s.file.was, s.upto)
	}
	if s.names {
		w.trees = since(w.trees, s.upto)
	}
}

// since drops what was before the state that held at seq.
func since[T any](was []moment[T], seq uint64) []moment[T] {
	for len(was) > 1 && was[1].seq <= seq {
		was = was[1:]
	}
	return was
}

// until drops what never happened.
func until[T any](was []moment[T], seq uint64) []moment[T] {
	for len(was) > 1 && was[len(was)-1].seq > seq {
		was = was[:len(was)-1]
	}
	return was
}

func (w *walk) crash() {
	w.m.Crash()
	w.trees = until(w.trees, w.m.Departed)
	for _, p := range w.trees {
		for _, c := range p.state {
			if !c.folder {
				c.was = until(c.was, w.m.Departed)
			}
		}
	}
	found := w.read(files.New(w.m.Boot(), nil))
	if !slices.ContainsFunc(w.trees, func(p moment[plain]) bool { return p.state.allows(found) }) {
		w.Fatalf("a crash left %q, and that never was", found)
	}
	w.boot()
}

// restart ends the program alone: it finds what it has written, durable or not.
func (w *walk) restart() {
	w.m.Depart(w.m.Pending())
	w.tree, w.opened = files.New(w.m.Boot(), nil), nil
	w.tree.Strict = w.strict
}

// boot takes what is there as durable.
func (w *walk) boot() {
	w.tree = files.New(w.m.Boot(), nil)
	w.tree.Strict = w.strict
	p := plain{}
	for at, text := range w.read(w.tree) {
		p[at] = &content{folder: strings.HasSuffix(text, "/"), was: []moment[string]{{state: text}}}
	}
	w.trees, w.opened = []moment[plain]{{state: p}}, nil
}

// read returns all files by path, and "/" for folders.
func (w *walk) read(tree *files.Tree) map[string]string {
	all := map[string]string{}
	var visit func(at string)
	visit = func(at string) {
		folder, err := tree.Open(at, files.Directory)
		require.NoError(w, err)
		for _, info := range tree.List(folder) {
			name := path.Join(at, info.Name)
			if info.Folder {
				all[name] = "/"
				visit(name)
				continue
			}
			f, err := tree.Open(name, 0)
			require.NoError(w, err)
			all[name] = w.text(f)
			require.Len(w, all[name], int(info.Size))
		}
	}
	visit("")
	delete(all, "tmp")
	return all
}

func (w *walk) text(f *files.File) string {
	b := make([]byte, f.Size()+1)
	n, err := f.ReadAt(b, 0)
	require.NoError(w, err)
	return string(b[:n])
}

func (w *walk) check() {
	require.Equal(w, w.now().texts(), w.read(w.tree))
	for _, f := range w.opened {
		require.Equal(w, f.now(), w.text(f.File), "an open file")
	}
}

func (p plain) texts() map[string]string {
	all := map[string]string{}
	for at, c := range p {
		if all[at] = "/"; !c.folder {
			all[at] = c.now()
		}
	}
	return all
}

// allows reports whether a crash may leave this of p, whose names are all durable.
func (p plain) allows(found map[string]string) bool {
	if len(found) != len(p) {
		return false
	}
	for at, c := range p {
		text, ok := found[at]
		if !ok || c.folder != (text == "/") || !c.folder && !c.allows(text) {
			return false
		}
	}
	return true
}

// allows reports whether each byte, and the size, is one that the file had since its last sync.
func (c *content) allows(text string) bool {
	smallest, largest := len(c.was[0].state), 0
	for _, m := range c.was {
		smallest, largest = min(smallest, len(m.state)), max(largest, len(m.state))
	}
	if len(text) < smallest || len(text) > largest {
		return false
	}
	for i := range len(text) {
		if !slices.ContainsFunc(c.was, func(m moment[string]) bool {
			return i < len(m.state) && m.state[i] == text[i] || i >= len(m.state) && text[i] == 0
		}) {
			return false
		}
	}
	return true
}
