package replay

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Store is an object store, with the requests that it has served.
type Store struct {
	Node     string
	Objects  []Object
	Requests []Request
}

// Object is a stored object.
type Object struct {
	Path string `json:"path"` // bucket/key
	Size int    `json:"size"`
	ETag string `json:"etag"`
	body string
}

// Request is a served request, with its true result.
type Request struct {
	Step   uint64         `json:"step"`
	At     clock.Time     `json:"at_ns"`
	Client string         `json:"client"`
	Op     objectstore.Op `json:"operation"`
	Status int            `json:"status"`
	Code   string         `json:"code,omitempty"`
	ETag   string         `json:"etag,omitempty"`
	Text   string         `json:"text"`
	paths  []string
}

// Stores returns the object stores at a limit.
func (r *Run) Stores(limit Limit) (stores []Store, last Moment, err error) {
	if err := r.Resolve(); err != nil {
		return nil, last, err
	}
	header := trace.Header{Names: r.Scenario.NodeNames(r.Plan)}
	requests := map[sim.NodeID][]Request{}
	recordRequest := func(step *sim.Step) {
		if served, ok := sim.Unscoped(step.Payload).(objectstore.Served); ok {
			requests[step.Node] = append(requests[step.Node], newRequest(step, header.Name(served.Client), served))
		}
	}
	readStores := func(run *harness.Run) {
		for id := sim.NodeID(1); int(id) <= run.World.Nodes(); id++ {
			if node, ok := run.World.Node(id).(interface{ Store() *objectstore.Store }); ok {
				stores = append(stores, Store{run.Name(id), readObjects(node.Store()), requests[id]})
			}
		}
	}
	last, err = r.replayTo(limit, harness.Options{Started: func(w *sim.World) { w.Watch(recordRequest) }, Finished: readStores})
	return stores, last, err
}

func newRequest(step *sim.Step, client string, f objectstore.Served) Request {
	q := f.Request
	r := Request{
		Step: step.N, At: step.At, Client: client, Op: q.Op, Status: f.Response.Status, Code: f.Response.Code,
		ETag: strings.Trim(f.Response.ETag, `"`), Text: f.Describe(client),
		paths: []string{q.Bucket + "/" + q.Key},
	}
	for _, o := range q.Objects {
		r.paths = append(r.paths, q.Bucket+"/"+o.Key)
	}
	if q.Source != nil {
		r.paths = append(r.paths, q.Source.Bucket+"/"+q.Source.Key)
	}
	return r
}

func readObjects(store *objectstore.Store) []Object {
	objects := []Object{}
	for _, bucket := range store.Do(0, &objectstore.Request{Op: objectstore.ListBuckets}).Objects {
		for after, more := "", true; more; more = after != "" {
			page := store.Do(0, &objectstore.Request{Op: objectstore.ListObjects, Bucket: bucket.Key, After: after})
			for _, o := range page.Objects {
				read := store.Do(0, &objectstore.Request{Op: objectstore.GetObject, Bucket: bucket.Key, Key: o.Key})
				objects = append(objects, Object{bucket.Key + "/" + o.Key, o.Size, strings.Trim(o.ETag, `"`), read.Body})
			}
			after = page.Next
		}
	}
	return objects
}

// History returns the requests for bucket/key, or for all keys below a name that ends in a slash.
func (s *Store) History(name string) []Request {
	matches := func(p string) bool { return p == name || strings.HasSuffix(name, "/") && strings.HasPrefix(p, name) }
	return slices.DeleteFunc(slices.Clone(s.Requests), func(r Request) bool { return !slices.ContainsFunc(r.paths, matches) })
}

// Extract copies the objects into dir. It skips, with a warning, each key that cannot be a file there: "../a", or "a/b" beside "a".
func (s *Store) Extract(dir string) (warnings []string, err error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	for _, o := range s.Objects {
		if err := o.writeFile(root); err != nil {
			warnings = append(warnings, fmt.Sprintf("%q: skipped: %v", o.Path, withoutPath(err)))
		}
	}
	return warnings, nil
}

func (o Object) writeFile(root *os.Root) error {
	name, isDirectory := strings.CutSuffix(o.Path, "/")
	if !filepath.IsLocal(name) || path.Clean(name) != name || isDirectory && o.Size > 0 {
		return errors.New("the key is not a plain relative path")
	}
	if err := root.MkdirAll(path.Dir(o.Path), 0o777); err != nil || isDirectory {
		return err
	}
	return root.WriteFile(name, []byte(o.body), 0o666)
}
