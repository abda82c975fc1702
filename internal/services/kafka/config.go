// Package kafka is the service that serves the model of Kafka to real programs: its wire protocol, its faults, and the checks of
// pipelines. Replication, groups and transactions are not here but in the model, internal/kafka.
//
// A request passes from connection.go through one of the api files, which translate it for the model. The checks in pipeline.go
// watch the model's ledger of committed batches, not the wire.
package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/contract/authority"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

func init() {
	service.Register(service.Kind{
		Name: "kafka", Doc: "A Kafka cluster. Programs find its brokers in KAFKA_BROKERS.", Faults: ownFaults,
		NewConfig: func() service.Config { return defaultConfig() },
	})
}

func defaultConfig() *config { return &config{Brokers: 3, Fsync: true, TransactionVersion: 2} }

type config struct {
	Brokers            int                    `yaml:"brokers" range:"1..9" example:"3" doc:"The number of brokers. Default: 3."`
	Topics             map[string]topicConfig `yaml:"topics" example:"{orders: 3}" doc:"The topics that exist from the start."`
	AutoCreateTopics   bool                   `yaml:"auto_create_topics" doc:"A client may create a topic by asking for its metadata."`
	Fsync              bool                   `yaml:"fsync" doc:"Brokers sync each append. Default: true."`
	TransactionVersion int                    `yaml:"transaction_version" range:"1..2" doc:"1 is the protocol before KIP-890. Default: 2."`
	MaxTotalMB         int                    `yaml:"max_total_mb" range:"1..1048576" example:"256" doc:"The MiB that programs may produce. Default: 64."`
	Pipelines          []pipelineConfig       `yaml:"pipelines" example:"[{from: orders, to: invoices}]" doc:"Guarantees to check."`

	MinISR            int           `yaml:"min_insync_replicas" range:"1..9" example:"1" doc:"For topics that do not set it. Default: a majority."`
	MinSessionTimeout time.Duration `yaml:"min_session_timeout" example:"6s" doc:"The shortest session of a group member. Default: any."`
	SASL              *saslConfig   `yaml:"sasl" example:"{users: {alice: secret}}" doc:"Clients must authenticate."`
	TLS               bool          `yaml:"tls" doc:"Clients must use TLS. All nodes trust the brokers' certificates."`
}

// maxSessionTimeout is Kafka's default for group.max.session.timeout.ms.
const maxSessionTimeout = 30 * time.Minute

type topicConfig struct {
	Partitions      int           `yaml:"partitions" spec:"short" range:"1..1024" example:"3" doc:"Default: 1."`
	Replicas        int           `yaml:"replicas" range:"1..9" example:"3" doc:"Default: 3, or all brokers if there are fewer."`
	MinISR          int           `yaml:"min_insync_replicas" range:"1..9" example:"2" doc:"Default: that of the service."`
	UncleanElection bool          `yaml:"unclean_leader_election" doc:"A replica that is not in sync may become the leader."`
	Retention       time.Duration `yaml:"retention" doc:"How long records are kept. Default: forever."`
	Compact         bool          `yaml:"compact" doc:"Only the latest record of each key is kept."`
	Feed            *feedConfig   `yaml:"feed" example:"5" doc:"A built-in producer, or its records per second."`
}

type feedConfig struct {
	Rate  int    `yaml:"rate" spec:"short" range:"1..1000" example:"5" doc:"Records per second. Default: 5."`
	Keys  int    `yaml:"keys" range:"1..1000000" example:"8" doc:"The number of keys, k1, k2 and so on. Default: 8."`
	Value string `yaml:"value" example:"'order-{n}'" doc:"A template with {n}, {key}, {other} and {amount}. Default: r{n}."`
}

const exactlyOnce = "exactly-once"

type pipelineConfig struct {
	From      endpoint  `yaml:"from" spec:"required" example:"orders" doc:"The records."`
	To        *endpoint `yaml:"to" example:"invoices" doc:"Their effects."`
	Group     string    `yaml:"group" example:"billing" doc:"The consumer group whose commits and lag are checked."`
	Guarantee string    `yaml:"guarantee" choices:"at-least-once exactly-once" doc:"Default: at-least-once."`
	Ordered   bool      `yaml:"ordered" doc:"Records of one key take effect in their order."`
	Monotonic bool      `yaml:"monotonic_commits" doc:"No member of the group commits a lower offset after a higher one."`
}

type endpoint struct {
	Topic     string         `yaml:"topic" spec:"short" example:"orders" doc:"The committed records of this topic."`
	Match     *regexp.Regexp `yaml:"match" doc:"Selects records by their value, and captures their ID. Default: the whole value."`
	Log       *regexp.Regexp `yaml:"log" doc:"In place of a topic: selects lines that programs print, and captures their ID."`
	Recovered *regexp.Regexp `yaml:"recovered" example:"store recovered" doc:"The line after a starting program has listed its store."`
}

// deployment is what all runs of a service share.
type deployment struct {
	*config
	name      string
	addresses []kmsg.MetadataResponseBroker // by broker ID, from 1
	apis      []api
	scram     map[string]*scramServer // by mechanism
}

func (d *deployment) nameSetting(field string) string { return "services." + d.name + "." + field }

// destructiveFaults damage synced data, which takes an operator to repair.
var destructiveFaults = []string{"wipe", "replace_disk", "bit_rot", "misdirected_write", "read_error"}

// Open implements service.Config. No broker stays broken, since programs may create topics with a single replica.
func (c *config) Open(name string) (*service.Service, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	d := c.deploy(name)
	s := &service.Service{
		Suffers: func(kind string) bool { return !slices.Contains(destructiveFaults, kind) },
		Words:   model.Words, Evidence: d.stateEvidence(), Review: d.reviewSweep,
		// By default, clients wait 45 s for a lost member, and up to a minute for a rebalance.
		FaultTime: time.Minute, Recovery: 3 * time.Minute,
		Start: func(r *service.Run) *service.Instance { return d.startCluster(r).instance() },
	}
	var brokers []string
	for _, at := range d.addresses {
		s.Nodes, brokers = append(s.Nodes, at.Host), append(brokers, fmt.Sprintf("%s:%d", at.Host, at.Port))
	}
	list := strings.Join(brokers, ",")
	s.Env = map[string]string{"KAFKA_BROKERS": list, "KAFKA_BOOTSTRAP_SERVERS": list}
	if c.TLS {
		maps.Copy(s.Env, authority.Env())
	}
	return s, nil
}

func (c *config) deploy(name string) *deployment {
	d := &deployment{config: c, name: name, apis: listAPIs(c.TransactionVersion), scram: newSCRAMServers(c.SASL)}
	for id := int32(1); int(id) <= c.Brokers; id++ {
		d.addresses = append(d.addresses, kmsg.MetadataResponseBroker{NodeID: id, Host: fmt.Sprint(name, id), Port: brokerPort})
	}
	return d
}

func (c *config) defaultReplicas() int { return min(3, c.Brokers) }

func (c *config) topicNames() []string { return slices.Sorted(maps.Keys(c.Topics)) }

func (c *config) buildTopic(name string) model.Topic {
	t := c.Topics[name]
	return model.Topic{
		Name: name, Partitions: max(t.Partitions, 1), Replicas: cmp.Or(t.Replicas, c.defaultReplicas()), MinISR: t.MinISR,
		UncleanElection: t.UncleanElection, Retention: t.Retention, Compact: t.Compact,
	}
}

func (c *config) validate() error {
	if c.MinISR > c.Brokers {
		return service.Errorf("min_insync_replicas", "must be at most the number of brokers, %d", c.Brokers)
	}
	if c.MinSessionTimeout > maxSessionTimeout {
		return service.Errorf("min_session_timeout", "must be at most the longest session, %v; Kafka's default is 6s", maxSessionTimeout)
	}
	errs := []error{c.SASL.validate()}
	for _, name := range c.topicNames() {
		errs = append(errs, c.validateTopic("topics."+name, c.buildTopic(name)), c.Topics[name].Feed.validate("topics."+name+".feed"))
	}
	for i, p := range c.Pipelines {
		at := fmt.Sprintf("pipelines[%d]", i)
		errs = append(errs, p.From.validate(at+".from"), p.To.validate(at+".to"), c.validatePipeline(at, p))
	}
	return cmp.Or(errs...)
}

func (c *config) validateTopic(at string, t model.Topic) error {
	switch {
	case t.Replicas > c.Brokers:
		return service.Errorf(at+".replicas", "%d replicas need as many brokers, and there are %d", t.Replicas, c.Brokers)
	case t.MinISR > t.Replicas:
		return service.Errorf(at+".min_insync_replicas", "must be at most the number of replicas, %d", t.Replicas)
	case t.Validate(c.Brokers) != model.None:
		return service.Errorf(at, "a topic's name has letters, digits, dots, hyphens and underscores, and is not that of an internal topic")
	}
	return nil
}

func (c *config) validatePipeline(at string, p pipelineConfig) error {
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
	case p.To == nil:
	case c.Topics[p.From.Topic].Compact:
		return service.Errorf(at+".from", "%s is compacted, so a consumer need not see each record; check only the lag of a group", p.From.Topic)
	case p.From.String() == p.To.String():
		return service.Errorf(at+".to", "each record would be its own effect; name another topic, or tell them apart with match")
	case p.Guarantee == exactlyOnce && p.To.Log != nil && p.To.Recovered == nil:
		return service.Errorf(at+".to", "a crash can fall between an effect and its line, so exactly-once needs the program to list "+
			"its store when it starts; for example: recovered: store recovered")
	}
	return nil
}

func (e *endpoint) validate(at string) error {
	switch {
	case e == nil:
	case (e.Topic == "") == (e.Log == nil):
		return service.Errorf(at, `needs exactly one of topic and log; for example: {log: 'stored (\S+)'}`)
	case e.Log != nil && e.Match != nil:
		return service.Errorf(at+".match", "selects records of a topic; with log, remove it")
	case e.Log == nil && e.Recovered != nil:
		return service.Errorf(at+".recovered", "ends a listing in a log; with topic, remove it")
	case e.pattern() != nil && e.idGroup() > e.pattern().NumSubexp():
		return service.Errorf(at, `%s needs a group around the record's ID; for example: 'stored (\S+)'`, e.pattern())
	}
	return nil
}

const keyGroup = "key"

func (e *endpoint) pattern() *regexp.Regexp { return cmp.Or(e.Log, e.Match) }

// idGroup is the first group that does not capture the key.
func (e *endpoint) idGroup() int {
	if e.pattern().SubexpIndex(keyGroup) == 1 {
		return 2
	}
	return 1
}

// identify returns the ID in a value or a line, and its key if the pattern captures one.
func (e *endpoint) identify(text string) (id, key string, ok bool) {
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

func (e *endpoint) String() string {
	switch {
	case e.Log != nil:
		return fmt.Sprintf("the lines '%s'", e.Log)
	case e.Match != nil:
		return fmt.Sprintf("%s ('%s')", e.Topic, e.Match)
	}
	return e.Topic
}
