package durable

import (
	"fmt"
	"reflect"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// snapshotEvery is the time between two checks of a snapshot. One costs as much as several hundred steps.
const snapshotEvery = 3 * time.Second

// watchSnapshots checks that loading a snapshot restores all that was saved. A field that a snapshot omits does harm only if a
// node reboots from it while the field matters, so this check saves and loads the live state instead of waiting for that.
func (y *system) watchSnapshots() {
	r := y.run
	complete := r.Checks.Always("a snapshot restores the whole state of a partition")
	for at := snapshotEvery; at < r.Plan.Duration; at += snapshotEvery {
		r.World.At(clock.Time(at), func() {
			number := int(at/snapshotEvery) % len(y.cluster.Hosts)
			live := y.furthestReplica(r, number)
			if live.Size() == 0 {
				return
			}
			loaded := durable.NewPartition(number, y.journals.handlers, durable.Limits{})
			loaded.Load(nil, string(live.Save(nil)))
			path, differs := findDifference(reflect.ValueOf(live), reflect.ValueOf(loaded))
			complete.Check(!differs, func() string {
				return fmt.Sprintf("partition %d differs in %s after being saved and loaded", number, path)
			})
		})
	}

	// A snapshot also has the last reply to each session, for requests that are retried.
	codec := durable.NewPartition(0, nil, durable.Limits{})
	monitor.Sends(r, func(p *sim.Packet) {
		m, ok := p.Msg.(*replicated.Response)
		if !ok || m.Status != replicated.Done {
			return
		}
		reply := m.Result.(*durable.Reply)
		if reply.Epoch == 0 && reply.No == durable.Accepted && reply.Outcome == (durable.Outcome{}) {
			return
		}
		loaded := codec.LoadResult(string(codec.SaveResult(nil, reply)))
		path, differs := findDifference(reflect.ValueOf(reply), reflect.ValueOf(loaded))
		complete.Check(!differs, func() string {
			return fmt.Sprintf("the reply %v differs in %s after being saved and loaded", reply, path)
		})
	})
}

// findDifference returns the path of a field in which two values differ. Unlike reflect.DeepEqual, it takes nil and empty for
// equal, and skips the fields of a partition that are not state: its handlers, and the news that its node has yet to send.
func findDifference(a, b reflect.Value) (path string, differs bool) {
	if !a.IsValid() || !b.IsValid() {
		return "", a.IsValid() != b.IsValid()
	}
	switch a.Kind() {
	case reflect.Pointer:
		return findDifference(a.Elem(), b.Elem())
	case reflect.Struct:
		for i := range a.NumField() {
			if path, differs := findDifference(a.Field(i), b.Field(i)); differs {
				if name := a.Type().Field(i).Name; name != "news" {
					return "." + name + path, true
				}
			}
		}
		return "", false
	case reflect.Slice:
		for i := range min(a.Len(), b.Len()) {
			if path, differs := findDifference(a.Index(i), b.Index(i)); differs {
				return fmt.Sprintf("[%d]%s", i, path), true
			}
		}
		return "", a.Len() != b.Len()
	case reflect.Map:
		for entry := a.MapRange(); entry.Next(); {
			// The least path, so that the message does not depend on the order of the map.
			if inner, found := findDifference(entry.Value(), b.MapIndex(entry.Key())); found {
				if inner = fmt.Sprintf("[%s]%s", entry.Key().String(), inner); !differs || inner < path {
					path, differs = inner, true
				}
			}
		}
		return path, differs || a.Len() != b.Len()
	case reflect.Func:
		return "", false
	default:
		return "", !a.Equal(b)
	}
}
