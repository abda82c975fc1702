package kafka

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

var (
	topicToTopic = pipeline.Config{From: pipeline.Endpoint{Topic: "a"}, To: &pipeline.Endpoint{Topic: "b"}, Group: "g", Guarantee: "exactly-once", Ordered: true}
	atLeastOnce  = pipeline.Config{From: pipeline.Endpoint{Topic: "a"}, To: &pipeline.Endpoint{Topic: "b"}, Ordered: true}
	monotonic    = pipeline.Config{From: pipeline.Endpoint{Topic: "a"}, Group: "g", Monotonic: true}
	topicToStore = pipeline.Config{
		From: pipeline.Endpoint{Topic: "a"}, Group: "g", Guarantee: "exactly-once", Ordered: true,
		To: &pipeline.Endpoint{Log: regexp.MustCompile(`stored (\w+)`), Recovered: regexp.MustCompile("recovered")},
	}
	logToTopic = pipeline.Config{
		From: pipeline.Endpoint{Log: regexp.MustCompile(`sent (?P<key>\w) (\w+)`)}, To: &pipeline.Endpoint{Topic: "b", Match: regexp.MustCompile(`id=(\w+)`)},
		Guarantee: "exactly-once", Ordered: true,
	}
)

// runPipeline acts as a program would. An action that is none of the verbs is a line to print.
func runPipeline(t *testing.T, settings pipeline.Config, actions string) harness.Result {
	return runCluster(t, smallConfig(settings), func(c *testCluster) {
		p := c.connect(1)
		for action := range strings.SplitSeq(actions, "; ") {
			switch words := strings.Fields(action); words[0] {
			case "a", "b":
				p.call(produce(words[0], words[1:]...))
			case "abort", "transact":
				producer := producerOf(p.call(initProducer("t")))
				p.call(addPartition(producer, words[1]))
				p.call(produceAs("t", producer, 0, words[1], words[2:]...))
				p.callAndSettle(endTxn(producer, words[0] == "transact"))
			case "fetch":
				p.call(fetch("a", 0, 0))
			case "commit":
				offset, _ := strconv.ParseInt(words[1], 10, 64)
				p.call(commit("", -1, offset))
			case "describe":
				p.call(&kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: &words[1]}}})
			case "reconnect":
				p = c.connect(1)
			case "expire":
				c.injectFault(ExpireRecords{}, 1)
				c.advance(time.Second)
			case "restart":
				c.runOn(1, func(env sim.Env) { env.Emit(guest.Started{}) })
			default:
				c.runOn(1, func(env sim.Env) { c.instance().Output(env, action) })
			}
			c.advance(time.Millisecond)
		}
	})
}

func TestPipelineChecks(t *testing.T) {
	const (
		early   = `always "no offset is committed before its effect is durable"`
		twice   = `always "no record takes effect twice"`
		dirty   = `always "no aborted record takes effect"`
		swapped = `always "records of a key take effect in order"`
		lost    = `eventually "every record takes effect"`
		lagging = `eventually "the consumer lag ends"`
	)
	for _, c := range []struct {
		pipeline.Config
		actions, violated string
	}{
		{topicToTopic, "a x y; b x y; commit 2", ""},
		{topicToTopic, "a x x; b x x; commit 2", ""},
		{topicToTopic, "a x; abort b x; transact b x; commit 1", ""},
		{topicToTopic, "abort a x; a y; b y; commit 3", ""},
		{topicToTopic, "a x; expire; a y; b y; commit 2", ""},
		{topicToTopic, "a x; expire; a y; commit 2", early},
		{topicToTopic, "a x y; b x; commit 2; b y", early},
		{topicToTopic, "a x; abort b x; commit 1", early},
		{topicToTopic, "a x; b x; b x", twice},
		{topicToTopic, "abort a x; b x", dirty},
		{topicToTopic, "a x y; b y x; commit 2", swapped},
		{topicToTopic, "a x y; b x y; commit 1", lagging},
		{topicToTopic, "a x y; b x y; commit 2; commit 1", ""},
		{monotonic, "a x y; commit 1; commit 1; commit 2", ""},
		{monotonic, "a x y; commit 2; reconnect; commit 1", ""},
		{monotonic, "a x y; commit 2; commit 1", `always "a member's commits never go back"`},
		{atLeastOnce, "a x y; b x y x", ""},
		{atLeastOnce, "a x y; b y", lost},
		{topicToStore, "a x y; stored x; restart; stored x; stored y; recovered; commit 2", ""},
		{topicToStore, "a x; stored x; restart; recovered; stored x; commit 1", ""},
		{topicToStore, "a x; stored x; commit 1; restart; stored x; restart; stored x; recovered", ""},
		{topicToStore, "a x; stored x; commit 1; restart; recovered", early},
		{topicToStore, "a x; restart; stored x; recovered; stored x", twice},
		{topicToStore, "a x; stored x; restart; stored x; stored x; recovered", twice},
		{topicToStore, "a x y; stored y; stored x; commit 2", swapped},
		{logToTopic, "sent k x; sent l y; sent k x; b id=y other id=x id=z", ""},
		{logToTopic, "sent k x; sent k y; b id=y id=x", swapped},
		{logToTopic, "sent k x1; a via-x1; expire; sent k y; b id=y", ""},
		{topicToTopic, "a x y; b y x; commit 2; expire", swapped},
		{topicToTopic, "a x; expire; a y; b y x; commit 2", ""},
		{topicToStore, "a x; stored x; commit 1; expire; restart; recovered", early},
		{topicToStore, "a x; stored x; expire; a y; stored y; commit 2; restart; stored y; recovered", ""},
		{atLeastOnce, "a x-y; b x-y; expire; a y", lost},
		{logToTopic, "sent k x1; a via-x12; expire", lost},
		{logToTopic, "sent k x; b other", lost},
	} {
		r := runPipeline(t, c.Config, c.actions)
		assert.Equal(t, c.violated, r.Property, "%s: %s", c.actions, r.Detail)
	}
}

func TestAViolationTellsTheWayOfItsRecord(t *testing.T) {
	r := runPipeline(t, topicToTopic, "a x; fetch; abort b x; commit 1")
	assert.Equal(t, `the group g has committed offset 1, but "x" (a-0@0) has no effect in b
  n9 produces "x" to n1
  "x" is committed at a-0@0
  n1 sends "x" (a-0@0) to n9
  n9 produces "x" to n1
  n9 sends EndTxn (abort) to n1
  "x" is aborted at b-0@0
  the group g commits a-0@1`, regexp.MustCompile(`step \d+: `).ReplaceAllString(r.Detail, ""))
}

func TestExcusedRecordsAreNoEvidence(t *testing.T) {
	for _, settings := range []pipeline.Config{atLeastOnce, monotonic} {
		r := runPipeline(t, settings, "a x; expire")
		assert.NotEqual(t, checkers.Invalid, r.Verdict)
		assert.EqualValues(t, 1, r.Contents.Get("excused: every record expired, or came from a broken node"))
		for _, p := range r.Checks.Properties() {
			assert.Zero(t, p.Held, p.Name)
		}
	}
}

func TestAStuckConsumerCannotOutwaitRetention(t *testing.T) {
	settings := smallConfig(atLeastOnce)
	settings.Topics["a"] = topicConfig{Retention: time.Second}
	r := runCluster(t, settings, func(c *testCluster) {
		c.advance(time.Duration(c.run.QuietFrom()))
		p := c.connect(1)
		p.call(produce("a", "x", "y"))
		p.call(produce("b", "x"))
	})
	assert.Equal(t, checkers.Invalid, r.Verdict)
	assert.Contains(t, r.Detail, `"y" (a-0@1) has no effect`)
}
