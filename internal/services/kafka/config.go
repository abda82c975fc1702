// Package kafka is the service that serves the model of Kafka to real programs: its wire protocol and its faults.
// Replication, groups and transactions are not here but in the model, internal/kafka.
//
// A request passes from connection.go through one of the api files, which translate it for the model. Pipelines
// watch the model's ledger of committed batches, not the wire.
package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/contract/authority"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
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
	Pipelines          []pipeline.Config      `yaml:"pipelines" example:"[{from: orders, to: invoices}]" doc:"Guarantees to check."`

	MinISR            int           `yaml:"min_insync_replicas" range:"1..9" example:"1" doc:"For topics that do not set it. Default: a majority."`
	MinSessionTimeout time.Duration `yaml:"min_session_timeout" example:"6s" doc:"The shortest session of a group member. Default: any."`
	SASL              *saslConfig   `yaml:"sasl" example:"{users: {alice: secret}}" doc:"Clients must authenticate."`
	Port              uint16        `yaml:"port" range:"1..65535" example:"29092" doc:"The TCP port of each broker. Default: 9092."`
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
		Words:   model.Words, Evidence: d.stateEvidence(), Review: pipeline.ReviewSweep(name, c.Pipelines),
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
		d.addresses = append(d.addresses, kmsg.MetadataResponseBroker{NodeID: id, Host: fmt.Sprint(name, id), Port: int32(c.listenPort())})
	}
	return d
}

func (c *config) listenPort() uint16 { return cmp.Or(c.Port, brokerPort) }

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
	errs = append(errs, pipeline.Validate(c.Pipelines))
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
