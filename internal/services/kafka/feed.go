package kafka

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/service"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

// feedTail is how long a feed goes on after the fault phase, so that even a run in which Kafka was never available has records.
const feedTail = pipeline.SettleTime - time.Second

var (
	feedPlaceholders = []string{"{n}", "{key}", "{other}", "{amount}"}
	anyPlaceholder   = regexp.MustCompile(`\{\w+\}`)
)

func (f *feedConfig) validate(at string) error {
	if f == nil || f.Value == "" {
		return nil
	}
	for _, name := range anyPlaceholder.FindAllString(f.Value, -1) {
		if !slices.Contains(feedPlaceholders, name) {
			return service.Errorf(at+".value", "%s is not a placeholder here; use %s", name, strings.Join(feedPlaceholders, ", "))
		}
	}
	if !strings.Contains(f.Value, "{n}") {
		return service.Errorf(at+".value", "needs {n}, which makes each record unique; for example: 'order-{n}'")
	}
	return nil
}

// feed is a producer inside the brokers. It never retries a record that was appended, so no record is in its topic twice.
type feed struct {
	feedConfig
	cluster  *cluster
	topic    model.Topic
	random   *rand.Rand
	appended int
}

func (c *cluster) startFeed(settings feedConfig, topic model.Topic, stream uint64) {
	settings = feedConfig{Rate: cmp.Or(settings.Rate, 5), Keys: cmp.Or(settings.Keys, 8), Value: cmp.Or(settings.Value, "r{n}")}
	f := &feed{feedConfig: settings, cluster: c, topic: topic, random: rand.New(rand.NewPCG(c.run.Plan.Seed, stream))}
	f.scheduleRecord()
}

func (f *feed) scheduleRecord() {
	run, interval := f.cluster.run, time.Second/time.Duration(f.Rate)
	if at := run.World.Now().Add(time.Duration(f.random.Int64N(int64(2 * interval)))); at < run.QuietFrom().Add(feedTail) {
		run.World.At(at, func() {
			f.produceRecord()
			f.scheduleRecord()
		})
	}
}

// produceRecord offers a record to each broker until one leads its partition. If none does, the record is dropped.
func (f *feed) produceRecord() {
	world := f.cluster.run.World
	drawKey := func() string { return fmt.Sprint("k", 1+f.random.IntN(f.Keys)) }
	key := drawKey()
	value := strings.NewReplacer(
		"{n}", fmt.Sprint(f.appended+1), "{key}", key, "{other}", drawKey(), "{amount}", fmt.Sprint(1+f.random.IntN(100))).Replace(f.Value)
	q := &model.ProduceRequest{Acks: model.AcksAll, Timeout: time.Second, Partitions: []model.ProducePartition{{
		Partition: partitionOf(f.topic.Name, choosePartition([]byte(key), f.topic.Partitions)),
		Batch:     model.Batch{Records: []model.Record{{Timestamp: f.cluster.unixMillis(world.Now()), Key: []byte(key), Value: []byte(value)}}},
	}}}
	for _, id := range f.cluster.run.Nodes {
		refused := false // at once, and so before an append
		noteRefusal := func(r model.Response) { refused = r.(*model.ProduceResponse).Partitions[0].Err != model.None }
		if world.Do(id, func(env sim.Env) { f.cluster.brokers[id].Handle(env, q, noteRefusal) }) && !refused {
			f.appended++
			return
		}
	}
}

// choosePartition hashes a key with MurmurHash2, as Java's client and franz-go do.
func choosePartition(key []byte, partitions int) int32 {
	const seed, multiplier = 0x9747b28c, 0x5bd1e995
	hash := seed ^ uint32(len(key))
	for chunk := range slices.Chunk(key, 4) {
		var padded [4]byte
		copy(padded[:], chunk)
		if word := binary.LittleEndian.Uint32(padded[:]); len(chunk) < 4 {
			hash = (hash ^ word) * multiplier
		} else {
			word *= multiplier
			hash = hash*multiplier ^ (word^word>>24)*multiplier
		}
	}
	hash = (hash ^ hash>>13) * multiplier
	return int32((hash^hash>>15)&math.MaxInt32) % int32(partitions)
}
