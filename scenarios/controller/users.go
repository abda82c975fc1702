package controller

import (
	"errors"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/sim"
)

// users compares the services in the store with the changes that users have requested, and with the answers that they got. All
// other checks take the desired state from the store, so they rest on this one.
type users struct {
	run      *harness.Run
	requests []*request
	exists   map[string]bool // by service: it is in the store, and is not being deleted

	told *checkers.Property
}

// request is one change of one user.
type request struct {
	change
	user         sim.NodeID
	applied      bool // the store has had its effect since it began
	written      bool // by a write of this user
	acknowledged bool
}

// newUsers registers its property in demonstrations too: it holds there, and decides the runs in which no volume is deleted.
func newUsers(r *harness.Run) *users {
	told := r.Checks.Always("the store has the changes that users were told of, and no others")
	return &users{run: r, exists: make(map[string]bool), told: told}
}

func (u *users) beginRequest(user sim.NodeID, c change) *request {
	r := &request{change: c, user: user, applied: c.Kind == "destroy" && !u.exists[c.Key]}
	u.requests = append(u.requests, r)
	return r
}

// checkResponse checks the answer to a request. Plans have only valid changes, so the only legitimate error is a timeout.
func (u *users) checkResponse(r *request, err error) {
	switch {
	case err == nil:
		r.acknowledged = true
		if r.applied && !r.written {
			return // it has destroyed a service that did not exist
		}
		u.told.Check(r.applied, func() string {
			return fmt.Sprintf("%s is told that %q succeeded, but the store never applied that change", u.run.Name(r.user), r.change)
		})
	case !errors.Is(err, controller.ErrUnsure):
		u.told.Violatef("%s has its valid request %q rejected: %v", u.run.Name(r.user), r.change, err)
	}
}

// checkWrite finds the request that explains a user's write. A request that has timed out may take effect at any later time.
func (u *users) checkWrite(c controller.Change, before *controller.Object) {
	name, was, now := c.Object.Name, desiredBy(before), desiredBy(c.Object)
	u.exists[name] = now != nil
	explained := false
	for _, r := range u.requests {
		// A creation names no version, so a copy that arrives after the store has forgotten its answer takes effect again.
		if r.Key != name || r.acknowledged && before != nil {
			continue
		}
		if want := r.apply(was); want == now || want != nil && now != nil && *want == *now {
			if r.user == c.By {
				explained, r.written = true, true
			}
			r.applied = r.applied || r.written || now == nil
		}
	}
	if !explained || before != nil && !slices.Equal(before.Holds, c.Object.Holds) {
		u.told.Violatef("%s changes %v to %v without having requested it", u.run.Name(c.By), before, c.Object)
	}
}

// desiredBy returns the service of an object; nil if there is none, or it is being deleted.
func desiredBy(o *controller.Object) *controller.Service {
	if o == nil || o.Deleting {
		return nil
	}
	service := o.Body.(controller.Service)
	return &service
}
