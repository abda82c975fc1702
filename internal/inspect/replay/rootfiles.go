package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/nativehook"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// RootFile is a file of the host that a run has read, such as an executable or a library.
type RootFile struct {
	Path   string     `json:"path"` // on the node
	Node   sim.NodeID `json:"node"` // the lowest that has read this version; nodes may have different roots
	SHA256 string     `json:"sha256"`
}

// rootWatcher is an observer that collects the roots of a run, and the files that are read from them.
type rootWatcher struct {
	world *sim.World
	roots map[sim.NodeID][]nativehook.Root // an upgrade may bring another
	files map[RootFile]bool
	// isDone, unless nil, may end the replay once all nodes have booted.
	isDone func() bool
}

func (w *rootWatcher) watch(s *harness.Scenario, plan nemesis.Plan) {
	w.roots = map[sim.NodeID][]nativehook.Root{}
	w.files = map[RootFile]bool{}
	s.Run(plan, harness.Options{Observer: w, Started: func(world *sim.World) { w.world = world }})
}

// ObserveRoot implements nativehook.RootObserver.
func (w *rootWatcher) ObserveRoot(node sim.NodeID, root nativehook.Root) func(path string) {
	if !slices.Contains(w.roots[node], root) {
		w.roots[node] = append(w.roots[node], root)
	}
	return func(path string) {
		if digest, err := root.Digest(path); err == nil { // a file that the host cannot read ends seedbed anyway
			w.files[RootFile{Path: path, Node: node, SHA256: digest}] = true
		}
	}
}

func (w *rootWatcher) Step(s *sim.Step) {
	if s.At > 0 && w.isDone != nil && w.isDone() {
		w.world.Fail("the replay has reached its limit", "")
	}
}

func (*rootWatcher) Log(sim.NodeID, string)          {}
func (*rootWatcher) Settled(uint64, sim.NodeID, any) {}

// ListRootFiles runs a plan, and returns the files that it reads, by path.
func ListRootFiles(s *harness.Scenario, plan nemesis.Plan) []RootFile {
	if s.Digest == "" { // a model
		return nil
	}
	var w rootWatcher
	w.watch(s, plan)
	files := slices.SortedFunc(maps.Keys(w.files), func(a, b RootFile) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.SHA256, b.SHA256), cmp.Compare(a.Node, b.Node))
	})
	return slices.CompactFunc(files, func(a, b RootFile) bool { return a.Path == b.Path && a.SHA256 == b.SHA256 })
}

// DescribeChangedFiles names the files of the host that are not as the run's finding recorded them. It is empty if there are none.
// The run must be resolved.
func (r *Run) DescribeChangedFiles() string {
	const maxNamed = 20
	if r.Finding == nil || len(r.Finding.RootFiles) == 0 {
		return ""
	}
	var w rootWatcher
	// Mostly the first instant settles it. Otherwise the replay continues, since a file may belong to a later version's root.
	w.isDone = sync.OnceValue(func() bool { return len(w.listChanges(r.Finding.RootFiles)) == 0 })
	w.watch(r.Scenario, r.Plan)
	changes := w.listChanges(r.Finding.RootFiles)
	if len(changes) == 0 {
		return ""
	}
	if more := len(changes) - maxNamed; more > 0 {
		changes = append(changes[:maxNamed], fmt.Sprintf("and %d more", more))
	}
	return "files that its run read have changed on this host, so a replay may differ: " + logline.Clean(strings.Join(changes, ", "))
}

func (w *rootWatcher) listChanges(recorded []RootFile) (changes []string) {
	for _, file := range recorded {
		exists, same := false, false
		for _, root := range w.roots[file.Node] {
			digest, err := root.Digest(file.Path)
			exists = exists || !errors.Is(err, fs.ErrNotExist)
			same = same || err == nil && digest == file.SHA256
		}
		switch {
		case !exists:
			changes = append(changes, file.Path+" (missing)")
		case !same:
			changes = append(changes, file.Path)
		}
	}
	return slices.Compact(changes)
}
