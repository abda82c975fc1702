package compose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// findKafkaSetting knows the variables of Apache's, Confluent's and Bitnami's images.
func (c *container) findKafkaSetting(name string) string {
	return c.findVariable("KAFKA_CFG_"+name, "KAFKA_"+name)
}

// findCluster returns the service of another broker with the same controllers, or nil.
func (t *translator) findCluster(c *container) *Service {
	identify := func(c *container) string {
		return c.findKafkaSetting("ZOOKEEPER_CONNECT") + c.findKafkaSetting("CONTROLLER_QUORUM_VOTERS")
	}
	for _, other := range t.containers {
		isSeed := strings.Contains(slices.Concat(c.commands...).String(), "--seeds") && t.mentions(c, other) // Redpanda
		if other.service != nil && other.service.Kind == kafkaKind && (isSeed || identify(c) != "" && identify(c) == identify(other)) {
			return other.service
		}
	}
	return nil
}

var (
	listenerAddress = regexp.MustCompile(`(?:(\w+)://)?([\w.-]*):(\d+)`)
	jaasUser        = regexp.MustCompile(`\buser_(\w+)="([^"]*)"`)
)

// configureKafka adds a broker. The service has one port: that of the first listener which is advertised to other containers.
func (t *translator) configureKafka(c *container, s *Service) {
	if s.Name != c.Name && t.findContainer(kafkaKind) == nil && !t.hasName(kafkaKind) {
		s.Name = kafkaKind // its brokers are then kafka1, kafka2 and so on
	}
	if c.findKafkaSetting("PROCESS_ROLES") == "controller" {
		return
	}
	s.Brokers += c.GetScale()
	s.AutoCreateTopics = !strings.EqualFold(c.findKafkaSetting("AUTO_CREATE_TOPICS_ENABLE"), "false")
	s.MinInSyncReplicas = max(1, parseNumber(c.findKafkaSetting("MIN_INSYNC_REPLICAS")))
	s.MinSessionTimeout = "6s"
	if timeout := c.findKafkaSetting("GROUP_MIN_SESSION_TIMEOUT_MS"); timeout != "" {
		s.MinSessionTimeout = timeout + "ms"
	}
	s.partitions = max(1, parseNumber(c.findKafkaSetting("NUM_PARTITIONS")))
	if s.partitions > 1 {
		t.notef("num.partitions", "does not apply to topics that clients create; list them under topics")
	}
	for _, entry := range splitList(c.env["KAFKA_CREATE_TOPICS"]) {
		fields := strings.Split(entry+":::", ":") // NAME:PARTITIONS:REPLICAS:POLICY
		s.Topics[fields[0]] = topic{Partitions: max(1, parseNumber(fields[1])), Replicas: parseNumber(fields[2]), Compact: fields[3] == "compact"}
	}
	t.translateListeners(c, s)
}

func (t *translator) translateListeners(c *container, s *Service) {
	flags := command(strings.Fields(slices.Concat(c.commands...).String())) // Redpanda accepts a flag and its value as one word
	list := command{
		c.findKafkaSetting("ADVERTISED_LISTENERS"), flags.findValue("advertise-kafka-addr"),
		c.findKafkaSetting("LISTENERS"), flags.findValue("kafka-addr"), ":" + cmp.Or(c.findKafkaSetting("PORT"), "9092"),
	}
	const name, host, port = 1, 2, 3 // the groups of listenerAddress
	listeners := collect.Filter(listenerAddress.FindAllStringSubmatch(list.String(), -1), func(l []string) bool { return l[name] != "CONTROLLER" })
	if len(listeners) == 0 {
		return
	}
	hosts := t.listHostNames(c)
	chosen := listeners[max(0, slices.IndexFunc(listeners, func(l []string) bool { return slices.Contains(hosts, l[host]) }))]
	s.port = cmp.Or(s.port, parseNumber(chosen[port]))
	for _, l := range listeners {
		for _, h := range hosts {
			t.moved[h+":"+l[port]] = fmt.Sprintf("%s:%d", h, s.port)
		}
	}
	protocol := chosen[name]
	for _, entry := range splitList(c.findKafkaSetting("LISTENER_SECURITY_PROTOCOL_MAP")) {
		if mapped, found := strings.CutPrefix(entry, chosen[name]+":"); found {
			protocol = mapped
		}
	}
	s.TLS = strings.HasSuffix(protocol, "SSL")
	if strings.HasPrefix(protocol, "SASL") {
		s.SASL.Users = c.findKafkaUsers()
		if len(s.SASL.Users) == 0 {
			t.notef(s.Name, "its SASL users are unknown; add sasl: {users: {NAME: PASSWORD}}")
		}
	}
}

func (c *container) findKafkaUsers() map[string]string {
	users := map[string]string{}
	names := splitList(c.env["KAFKA_CLIENT_USERS"])
	passwords := splitList(c.env["KAFKA_CLIENT_PASSWORDS"])
	for i := range min(len(names), len(passwords)) {
		users[names[i]] = passwords[i]
	}
	for _, name := range sortedKeys(c.env) {
		for _, match := range jaasUser.FindAllStringSubmatch(c.env[name], -1) {
			users[match[1]] = match[2]
		}
	}
	return users
}

// addTopics translates kafka-topics --create and rpk topic create, and reports whether the command was one of them.
func (s *Service) addTopics(line command) bool {
	var names []string
	if args, found := line.cutAfter("topic", "create"); found {
		names = args.listOperands("p", "partitions", "r", "replicas", "c", "topic-config", "X", "brokers")
	} else if slices.Contains(line, "--create") {
		names = line.listValues("topic")
	}
	if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return name == "" || name[0] == '-' }) {
		return false
	}
	for _, name := range names {
		s.Topics[name] = topic{
			Partitions: cmp.Or(parseNumber(line.findValue("partitions", "p")), s.partitions),
			Replicas:   min(parseNumber(line.findValue("replication-factor", "replicas", "r")), s.Brokers),
			Compact:    strings.Contains(line.String(), "cleanup.policy=compact"),
		}
	}
	return true
}
