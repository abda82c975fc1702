package redis

import (
	_ "embed" // for the script
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

//go:embed scripts/read.lua
var readScript string

// DeclarePipelines implements pipeline.Declarer.
func (c *Config) DeclarePipelines(name string) pipeline.Declaration {
	return pipeline.Declaration{Service: name, Medium: pipeline.Keys, Pipelines: c.Pipelines}
}

// isDurable reports whether a restart keeps all acknowledged writes.
func (c *Config) isDurable() bool {
	durable := map[string]string{"appendonly": "yes", "appendfsync": "always", "no-appendfsync-on-rewrite": "no"}
	return !slices.ContainsFunc(slices.Sorted(maps.Keys(c.Settings)), func(name string) bool {
		want, matters := durable[strings.ToLower(name)]
		return matters && !strings.EqualFold(c.Settings[name], want)
	})
}

// checkedDatabase implements pipeline.Database on the primary.
type checkedDatabase struct {
	*cluster
	store        *pipeline.Store
	knownPrimary sim.NodeID
	// doubtedUntil is set when a program writes to another server: it may have learned of a failover before the proxy, whose
	// reads would then miss acknowledged writes. The proxy catches up soon after the faults, at the latest.
	doubtedUntil clock.Time
}

func (c *cluster) startChecks(instance *service.Instance) {
	checks := pipeline.Start[pipeline.Line](c.run.Run, c.config.DeclarePipelines(c.name))
	checks.Attach(instance)
	d := &checkedDatabase{cluster: c, knownPrimary: c.primary}
	d.store = checks.AddStore(d)
	c.onReady = append(c.onReady, d.store.StartPolling)
	c.onCommand = append(c.onCommand, d.noteCommand)
	sim.On(c.run.World, func(s *sim.Step, _ guest.Started) {
		if s.Node == c.primary && !c.config.isDurable() {
			d.store.NoteRollback()
		}
	})
}

func (d *checkedDatabase) noteFailover() {
	if d.primary != d.knownPrimary {
		d.knownPrimary = d.primary
		d.doubtedUntil = 0
		d.store.NoteRollback()
	}
}

func (d *checkedDatabase) noteCommand(c Command) {
	if !c.Wrote {
		return
	}
	d.noteFailover()
	if c.Server != d.primary && c.Reply != "" {
		d.doubtedUntil = max(d.run.World.Now(), d.run.QuietFrom()).Add(2 * queryTimeout)
		d.store.NoteRollback()
	}
	d.store.NoteWrite()
}

// Read implements pipeline.Database.
func (d *checkedDatabase) Read(q pipeline.Query, done func(sim.Env, pipeline.Result)) {
	database, _ := strconv.Atoi(q.Database) // validated, and 0 by default
	asked := d.primary
	d.queryPrimary(database, []string{"EVAL", readScript, "0", q.Key, q.Field}, func(reply value, err error) {
		d.noteFailover()
		if asked != d.primary || d.run.World.Now() < d.doubtedUntil {
			err = errUnavailable
		}
		done(d.proxy.Env, decodeResult(reply, err))
	})
}

func decodeResult(reply value, err error) pipeline.Result {
	if refusal, ok := errors.AsType[serverError](err); ok && slices.Contains([]string{"ERR", "WRONGTYPE"}, errorCode(string(refusal))) {
		return pipeline.Result{Failure: pipeline.Invalid, Message: err.Error()}
	}
	if err != nil {
		return pipeline.Result{Failure: pipeline.Unavailable, Message: err.Error()}
	}
	r := pipeline.Result{Ordered: reply.elements[0].text == "ordered"}
	for _, element := range reply.elements[1:] {
		var row pipeline.Row
		for pair := range slices.Chunk(element.listTexts(), 2) {
			row.Columns = append(row.Columns, pair[0])
			row.Values = append(row.Values, pair[1])
		}
		r.Rows = append(r.Rows, row)
	}
	return r
}
