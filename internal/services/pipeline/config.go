package pipeline

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

const (
	exactlyOnce = "exactly-once"
	mirror      = "mirror"
)

// Config is a pipeline in a spec.
type Config struct {
	From      Endpoint  `yaml:"from" spec:"required" example:"orders" doc:"The records."`
	To        *Endpoint `yaml:"to" example:"invoices" doc:"Their effects."`
	Group     string    `yaml:"group" example:"billing" doc:"The consumer group whose commits and lag are checked."`
	Guarantee string    `yaml:"guarantee" choices:"at-least-once exactly-once mirror" doc:"Default: at-least-once."`
	Ordered   bool      `yaml:"ordered" doc:"Records of one key take effect in their order."`
	Monotonic bool      `yaml:"monotonic_commits" doc:"No member of the group commits a lower offset after a higher one."`
}

// Endpoint selects records or effects, and gives each an ID.
type Endpoint struct {
	Topic     string         `yaml:"topic" spec:"short" example:"orders" doc:"The committed records of this topic."`
	Match     *regexp.Regexp `yaml:"match" doc:"Selects records by their value, and captures their ID. Default: the whole value."`
	Log       *regexp.Regexp `yaml:"log" doc:"In place of a topic: selects lines that programs print, and captures their ID."`
	Recovered *regexp.Regexp `yaml:"recovered" example:"store recovered" doc:"The line after a starting program has listed its store."`

	SQL      string `yaml:"sql" example:"select id from orders" doc:"In place of a topic: the rows of a query, whose first column is the ID."`
	Database string `yaml:"database" example:"billing" doc:"The database of sql or key. Default: the one that programs are given."`
	Key      string `yaml:"key" example:"'order:*'" doc:"In place of a topic: the elements of a Redis key, or the keys that match a pattern."`
	Field    string `yaml:"field" example:"id" doc:"The field that has the ID, in a stream's entries or in hashes."`
	Service  string `yaml:"service" example:"cache" doc:"The service that has the topic, table or key, if there are several."`
}

// Medium is where an endpoint's records are. But for Lines, its value is the kind of service that has them.
type Medium string

// The media.
const (
	Lines  Medium = "log"
	Topics Medium = "kafka"
	Tables Medium = "postgres"
	Keys   Medium = "redis"
)

func (e *Endpoint) medium() Medium {
	switch {
	case e.Topic != "":
		return Topics
	case e.SQL != "":
		return Tables
	case e.Key != "":
		return Keys
	}
	return Lines
}

func (e *Endpoint) isPolled() bool { return e != nil && (e.SQL != "" || e.Key != "") }

// isIn relies on CheckReferences: an endpoint that names no service has only one to choose from.
func (e *Endpoint) isIn(medium Medium, name string) bool {
	return e != nil && e.medium() == medium && (e.Service == "" || e.Service == name)
}

// expand returns a copy in which the short form of a query is resolved. No topic has white space in its name.
func (e Endpoint) expand() Endpoint {
	if e.SQL == "" && strings.ContainsFunc(e.Topic, unicode.IsSpace) {
		e.SQL = e.Topic
		e.Topic = ""
	}
	return e
}

// expand returns a copy that shares no endpoint with the spec.
func (p Config) expand() Config {
	p.From = p.From.expand()
	if p.To != nil {
		p.To = new(p.To.expand())
	}
	return p
}

// bind is expand, and makes the declaring service the default for endpoints of its medium.
func (p Config) bind(owner Declaration) Config {
	p = p.expand()
	for _, e := range []*Endpoint{&p.From, p.To} {
		if e.isIn(owner.Medium, owner.Service) {
			e.Service = owner.Service
		}
	}
	return p
}

// Declaration is a service's part in the pipelines of a spec.
type Declaration struct {
	Service   string
	Medium    Medium
	Pipelines []Config // that the spec lists under this service
	Compacted []string // topics
}

// Declarer is the configuration of a service that pipelines can read.
type Declarer interface {
	DeclarePipelines(name string) Declaration
}

func formatField(index int) string { return fmt.Sprintf("pipelines[%d]", index) }

// CheckReferences returns a *service.FieldError unless each endpoint is in exactly one of all the services.
func (d Declaration) CheckReferences(all []Declaration) error {
	for i, p := range d.Pipelines {
		p = p.bind(d)
		at := formatField(i)
		if err := cmp.Or(p.From.checkReference(at+".from", all), p.To.checkReference(at+".to", all)); err != nil {
			return err
		}
		for _, other := range all {
			if p.To != nil && p.From.isIn(Topics, other.Service) && slices.Contains(other.Compacted, p.From.Topic) {
				return service.Errorf(at+".from", "%s is compacted, so a consumer need not see each record; check only the lag of a group", p.From.Topic)
			}
		}
	}
	return nil
}

func (e *Endpoint) checkReference(at string, all []Declaration) error {
	if e == nil || e.medium() == Lines {
		return nil
	}
	var names []string
	for _, d := range all {
		if d.Medium == e.medium() {
			names = append(names, d.Service)
		}
	}
	switch {
	case len(names) == 0 && e.medium() == Topics:
		return service.Errorf(at, "%s would be a topic, but there is no kafka service; write a query (select id from %[1]s) or {key: %[1]s}", e.Topic)
	case len(names) == 0:
		return service.Errorf(at, "%v needs a service of the kind %s; add %[2]s: {} to services", e, e.medium())
	case e.Service == "" && len(names) > 1, e.Service != "" && !slices.Contains(names, e.Service):
		return service.Errorf(at+".service", "must name a %s service: %s", e.medium(), strings.Join(names, " or "))
	}
	return nil
}

// Validate returns a *service.FieldError for the first error that does not depend on other services.
func Validate(pipelines []Config) error {
	for i, p := range pipelines {
		p = p.expand()
		at := formatField(i)
		if err := cmp.Or(p.From.validate(at+".from"), p.To.validate(at+".to"), p.validate(at)); err != nil {
			return err
		}
	}
	return nil
}

func (p Config) validate(at string) error {
	switch {
	case p.To == nil && (p.Group == "" || p.Guarantee != "" || p.Ordered):
		return service.Errorf(at+".to", `missing; for example: to: invoices, or to: {log: 'stored (\S+)'}`)
	case p.Monotonic && p.Group == "":
		return service.Errorf(at+".group", "monotonic_commits needs a group; for example: group: billing")
	case p.From.Recovered != nil:
		return service.Errorf(at+".from.recovered", "only a store of effects is listed; move it to the field to")
	case p.From.Log != nil && p.Group != "":
		return service.Errorf(at+".group", "a group consumes a topic, but from is a log; remove the group")
	case p.From.Log != nil && p.Ordered && p.From.Log.SubexpIndex(keyGroup) < 0:
		return service.Errorf(at+".from.log", `ordered needs the key of each line; for example: log: 'sent (\S+) for (?P<key>\S+)'`)
	case p.From.isPolled() && p.Group != "":
		return service.Errorf(at+".group", "a group consumes a Kafka topic, but from is %v; remove the group", &p.From)
	case p.Guarantee == mirror && !(p.From.isPolled() && p.To.isPolled()):
		return service.Errorf(at+".guarantee", "mirror compares two stores, so from and to must be queries or keys; use at-least-once")
	case p.To == nil:
	case p.From.String() == p.To.String() && p.From.Service == p.To.Service && p.From.Database == p.To.Database:
		return service.Errorf(at+".to", "each record would be its own effect; name another topic, or tell them apart with match")
	case p.Guarantee == exactlyOnce && p.To.Log != nil && p.To.Recovered == nil:
		return service.Errorf(at+".to", "a crash can fall between an effect and its line, so exactly-once needs the program to list "+
			"its store when it starts; for example: recovered: store recovered")
	}
	return nil
}

func (e *Endpoint) validate(at string) error {
	switch {
	case e == nil:
	case e.countMedia() != 1:
		return service.Errorf(at, `needs exactly one of topic, log, sql and key; for example: {log: 'stored (\S+)'}`)
	case e.Field != "" && e.Key == "":
		return service.Errorf(at+".field", "is a field of a Redis stream or hash; without key, remove it")
	case e.Database != "" && !e.isPolled():
		return service.Errorf(at+".database", "applies to sql and key only; remove it")
	case e.Key != "" && strings.Trim(e.Database, "0123456789") != "":
		return service.Errorf(at+".database", "Redis numbers its databases; for example: database: 1")
	case e.Service != "" && e.Log != nil:
		return service.Errorf(at+".service", "a log has the lines of all programs; remove it")
	case e.Log != nil && e.Match != nil:
		return service.Errorf(at+".match", "selects records of a topic; with log, remove it")
	case e.Log == nil && e.Recovered != nil:
		return service.Errorf(at+".recovered", "ends a listing in a log; without log, remove it")
	case e.pattern() != nil && e.idGroup() > e.pattern().NumSubexp():
		return service.Errorf(at, `%s needs a group around the record's ID; for example: 'stored (\S+)'`, e.pattern())
	}
	return nil
}

func (e *Endpoint) countMedia() int {
	return collect.Count([]bool{e.Topic != "", e.Log != nil, e.SQL != "", e.Key != ""}, func(isSet bool) bool { return isSet })
}

// keyGroup names the capture group or the column that has a record's key.
const keyGroup = "key"

func (e *Endpoint) pattern() *regexp.Regexp { return cmp.Or(e.Log, e.Match) }

// idGroup is the first group that does not capture the key.
func (e *Endpoint) idGroup() int {
	if e.pattern().SubexpIndex(keyGroup) == 1 {
		return 2
	}
	return 1
}

// identify returns the ID in a value or a line, and its key if the pattern captures one.
func (e *Endpoint) identify(text string) (id, key string, ok bool) {
	if e.pattern() == nil {
		return text, "", true
	}
	groups := e.pattern().FindStringSubmatch(text)
	if groups == nil {
		return "", "", false
	}
	if i := e.pattern().SubexpIndex(keyGroup); i > 0 {
		key = groups[i]
	}
	return groups[e.idGroup()], key, true
}

func (e *Endpoint) String() string {
	text := e.Topic
	switch {
	case e.Log != nil:
		return fmt.Sprintf("the lines '%s'", e.Log)
	case e.SQL != "":
		text = "'" + strings.Join(strings.Fields(e.SQL), " ") + "'"
	case e.Field != "":
		text = "the field " + e.Field + " of the key " + e.Key
	case e.Key != "":
		text = "the key " + e.Key
	}
	if e.Match != nil {
		return fmt.Sprintf("%s ('%s')", text, e.Match)
	}
	return text
}
