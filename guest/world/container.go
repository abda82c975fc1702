package world

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
)

const (
	forwardExample = "{5432: db, 8081: 'api:8080'}"
	maxGracePeriod = time.Hour
)

func startTimeForm() form {
	return form{Example: "2027-06-01", Scalar: &yamlform.Scalar{Schema: yamlform.Schema{Type: []string{"string"}}, Check: func(n *yaml.Node) error {
		start, err := calendar.Parse(n.Value)
		if err == nil {
			n.Value = start.Format(time.RFC3339Nano) // the only layout that the decoder accepts in quotes
		}
		return err
	}}}
}

// resolveContainerFields checks start_time, grace_period and forward, and resolves the last. Groups and services must be valid.
func (r *resolver) resolveContainerFields() (err error) {
	if err := calendar.Check(calendar.OrDefault(r.StartTime)); err != nil {
		return r.ErrorAt("start_time", "%v", err)
	}
	r.cluster.Forwards, err = r.resolveForwards("", r.Forward, nil)
	if err != nil {
		return err
	}
	for _, g := range r.groups {
		grace := cmp.Or(g.GracePeriod, r.GracePeriod)
		if grace != nil && (*grace < 0 || *grace > maxGracePeriod) {
			return r.ErrorAt(r.fieldOf(g, "grace_period"), "%v is not from 0s to %v; for example: grace_period: 30s", *grace, maxGracePeriod)
		}
		g.resolved.GracePeriod = grace
		g.resolved.Forwards, err = r.resolveForwards(g.path, g.Forward, r.cluster.Forwards)
		if err != nil {
			return err
		}
	}
	return nil
}

// resolveForwards adds the field forward below a prefix to a copy of the inherited ports.
func (r *resolver) resolveForwards(prefix string, targets map[string]string, inherited cluster.Forwards) (cluster.Forwards, error) {
	forwards := cluster.Forwards{}
	maps.Copy(forwards, inherited)
	for _, key := range slices.Sorted(maps.Keys(targets)) {
		host, targetPort, hasPort := strings.Cut(targets[key], ":")
		if !hasPort {
			targetPort = key
		}
		local, localErr := parsePort(key)
		remote, remoteErr := parsePort(targetPort)
		nodes, hostErr := r.cluster.ResolveHost(host)
		if err := cmp.Or(localErr, remoteErr, hostErr); err != nil {
			return nil, r.ErrorAt(prefix+"forward."+key, "%v; for example: forward: %s", err, forwardExample)
		}
		forwards[local] = cluster.Backends{Nodes: nodes, Port: remote}
	}
	return forwards, nil
}

func parsePort(text string) (uint16, error) {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || port == 0 {
		return 0, fmt.Errorf("%q is not a port from 1 to 65535", text)
	}
	return uint16(port), nil
}
