package kafka

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Setting is a topic config as clients write it.
type Setting struct{ Name, Value string }

// TopicConfig is the configuration in force for a topic. It is replaced, never modified.
type TopicConfig struct {
	Topic
	Overrides []Setting // verbatim, including those without an effect

	MaxBatchBytes int
	LogAppendTime bool // the transport stamps the batches, since it has their encoding

	deletes          bool          // cleanup.policy includes delete
	segmentAge       time.Duration // 0 if the log has no segments, and is compacted as it grows
	segmentBytes     int
	minCompactionLag time.Duration
	maxCompactionLag time.Duration
}

// DefaultMaxBatchBytes is Kafka's default for message.max.bytes.
const DefaultMaxBatchBytes = 1<<20 + 12

// Names of topic configs.
const (
	cleanupPolicy   = "cleanup.policy"
	minISR          = "min.insync.replicas"
	retention       = "retention.ms"
	segmentAge      = "segment.ms"
	uncleanElection = "unclean.leader.election.enable"
)

const maxLong = "9223372036854775807"

// settingRule is a topic config with Kafka's default. apply reports whether a value is valid; it is nil if the model ignores the config.
type settingRule struct {
	name, preset string
	apply        func(c *TopicConfig, value string) bool
}

var settingRules = []settingRule{
	{cleanupPolicy, "delete", (*TopicConfig).parseCleanupPolicy},
	{"compression.type", "producer", nil},
	{"delete.retention.ms", "86400000", func(c *TopicConfig, v string) bool { return parseRetention(&c.DeleteRetention, v) }},
	{"file.delete.delay.ms", "60000", nil},
	{"flush.messages", maxLong, nil},
	{"flush.ms", maxLong, nil},
	{"index.interval.bytes", "4096", nil},
	{"max.compaction.lag.ms", maxLong, func(c *TopicConfig, v string) bool { return parseMillis(&c.maxCompactionLag, v, 1) }},
	{"max.message.bytes", strconv.Itoa(DefaultMaxBatchBytes), func(c *TopicConfig, v string) bool { return parseCount(&c.MaxBatchBytes, v) }},
	{"message.timestamp.type", "CreateTime", func(c *TopicConfig, v string) bool {
		c.LogAppendTime = v == "LogAppendTime"
		return c.LogAppendTime || v == "CreateTime"
	}},
	{"min.cleanable.dirty.ratio", "0.5", nil},
	{"min.compaction.lag.ms", "0", func(c *TopicConfig, v string) bool { return parseMillis(&c.minCompactionLag, v, 0) }},
	{minISR, "0", func(c *TopicConfig, v string) bool { return parseCount(&c.MinISR, v) }}, // 0 leaves it to the broker
	{"preallocate", "false", nil},
	{"retention.bytes", "-1", nil},
	{retention, "604800000", func(c *TopicConfig, v string) bool { return parseRetention(&c.Retention, v) }},
	{"segment.bytes", "1073741824", func(c *TopicConfig, v string) bool { return parseCount(&c.segmentBytes, v) }},
	{"segment.index.bytes", "10485760", nil},
	{"segment.jitter.ms", "0", nil},
	{segmentAge, "604800000", func(c *TopicConfig, v string) bool { return parseMillis(&c.segmentAge, v, 1) }},
	{uncleanElection, "false", func(c *TopicConfig, v string) bool {
		enabled, err := strconv.ParseBool(v)
		c.UncleanElection = enabled
		return err == nil
	}},
}

func findSettingRule(name string) settingRule {
	if i := slices.IndexFunc(settingRules, func(r settingRule) bool { return r.name == name }); i >= 0 {
		return settingRules[i]
	}
	return settingRule{}
}

// IsIgnored reports whether the setting asks for behavior that the model lacks.
func (s Setting) IsIgnored() bool {
	rule := findSettingRule(s.Name)
	return rule.apply == nil && s.Value != rule.preset
}

func lookUpSetting(list []Setting, name string) (value string, found bool) {
	if i := slices.IndexFunc(list, func(s Setting) bool { return s.Name == name }); i >= 0 {
		return list[i].Value, true
	}
	return findSettingRule(name).preset, false
}

// ListDefaults returns the configs that the topic does not override.
func (c *TopicConfig) ListDefaults() (list []Setting) {
	for _, rule := range settingRules {
		value, overridden := lookUpSetting(c.Overrides, rule.name)
		if rule.name == minISR {
			value = strconv.Itoa(c.MinISR)
		}
		if !overridden {
			list = append(list, Setting{rule.name, value})
		}
	}
	return list
}

// declareTopic configures a topic by the fields of t, and describes them as overrides.
func (im *image) declareTopic(t Topic) *TopicConfig {
	c := &TopicConfig{Topic: im.fillDefaults(t), MaxBatchBytes: DefaultMaxBatchBytes, deletes: true}
	override := func(name, value string) { c.Overrides = append(c.Overrides, Setting{name, value}) }
	if t.Compact && t.Retention > 0 {
		override(cleanupPolicy, "compact,delete")
	} else if t.Compact {
		override(cleanupPolicy, "compact")
	}
	if t.Compact {
		override(segmentAge, "1")
	}
	if t.Retention > 0 {
		override(retention, strconv.FormatInt(t.Retention.Milliseconds(), 10))
	}
	if t.MinISR > 0 {
		override(minISR, strconv.Itoa(t.MinISR))
	}
	if t.UncleanElection {
		override(uncleanElection, "true")
	}
	return c
}

// configureTopic takes the name and size of a topic from t, and the rest from the overrides and Kafka's defaults.
func (im *image) configureTopic(t Topic, overrides []Setting) (*TopicConfig, Code) {
	c := &TopicConfig{Topic: t, Overrides: overrides}
	for _, rule := range settingRules {
		value, _ := lookUpSetting(overrides, rule.name)
		if rule.apply != nil && !rule.apply(c, strings.TrimSpace(value)) {
			return nil, InvalidConfig
		}
	}
	if c.minCompactionLag > c.maxCompactionLag {
		return nil, InvalidConfig
	}
	c.Topic = im.fillDefaults(c.Topic)
	return c, None
}

func (im *image) fillDefaults(t Topic) Topic {
	if !IsInternal(t.Name) {
		t.MinISR = cmp.Or(t.MinISR, im.rules.MinISR)
	}
	return t.withDefaults(len(im.brokers))
}

func splitList(value string) []string {
	return strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r == ' ' })
}

func (c *TopicConfig) parseCleanupPolicy(value string) bool {
	policies := splitList(value)
	c.Compact = slices.Contains(policies, "compact")
	c.deletes = slices.Contains(policies, "delete")
	return len(policies) > 0 && !slices.ContainsFunc(policies, func(p string) bool { return p != "compact" && p != "delete" })
}

func parseCount(count *int, value string) bool {
	n, err := strconv.ParseInt(value, 10, 32)
	*count = int(n)
	return err == nil && n >= 0
}

func parseMillis(d *time.Duration, value string, least int64) bool {
	const longerThanAnyRun = 1 << 40
	n, err := strconv.ParseInt(value, 10, 64)
	*d = time.Duration(min(max(n, -1), longerThanAnyRun)) * time.Millisecond
	return err == nil && n >= least
}

// parseRetention converts to the convention of Topic, where 0 means no limit.
func parseRetention(d *time.Duration, value string) bool {
	valid := parseMillis(d, value, math.MinInt64)
	*d = max(cmp.Or(*d, time.Millisecond), 0)
	return valid
}

// Edit changes one topic config.
type Edit struct {
	Setting
	Op EditOp
}

// EditOp has the values of Kafka's protocol.
type EditOp uint8

// The operations. Only a list can be appended to and subtracted from.
const (
	SetValue EditOp = iota
	DeleteValue
	AppendValue
	SubtractValue
)

func applyEdits(overrides []Setting, edits []Edit) ([]Setting, Code) {
	overrides = slices.Clone(overrides)
	for _, e := range edits {
		old, _ := lookUpSetting(overrides, e.Name)
		overrides = slices.DeleteFunc(overrides, func(s Setting) bool { return s.Name == e.Name })
		switch {
		case e.Op == DeleteValue:
			continue
		case e.Op == SetValue:
		case e.Op > SubtractValue:
			return nil, InvalidRequest
		case e.Name != cleanupPolicy:
			return nil, InvalidConfig
		case e.Op == AppendValue:
			e.Value = strings.Join(union(splitList(old), splitList(e.Value)...), ",")
		default:
			e.Value = strings.Join(without(splitList(old), splitList(e.Value)...), ",")
		}
		overrides = append(overrides, e.Setting)
	}
	return overrides, None
}
