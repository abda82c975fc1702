package scaffold

import (
	"go/ast"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// knownServices has the client libraries of each service, and its lines under services in a spec.
var knownServices = []struct {
	clients  *regexp.Regexp // matches import paths
	describe func(*source) []string
}{
	{regexp.MustCompile(`^github\.com/(aws/aws-sdk-go(-v2)?/service/s3|minio/minio-go(/v\d+)?)$`), (*source).describeS3},
	{kafkaClients, (*source).describeKafka},
}

// describeServices returns the lines for the services whose clients are among a program's dependencies.
func (s *source) describeServices(dependencies []string) (lines []string) {
	for _, service := range knownServices {
		if slices.ContainsFunc(dependencies, service.clients.MatchString) {
			lines = append(lines, service.describe(s)...)
		}
	}
	return lines
}

func (s *source) describeS3() []string {
	return []string{
		"s3: # at https://s3:9000, which the AWS SDK finds in its environment",
		"  tls: true",
		"  buckets: [" + strings.Join(collect.Map(s.findBuckets(), strconv.Quote), ", ") + "] # list those that must exist at the start",
	}
}

var kafkaClients = regexp.MustCompile(
	`^github\.com/((IBM|Shopify)/sarama|twmb/franz-go/pkg/kgo|segmentio/kafka-go|confluentinc/confluent-kafka-go(/v\d+)?/kafka)$`)

func (*source) describeKafka() []string {
	return []string{
		"kafka: # at kafka:9092, and in KAFKA_BROKERS. These are Kafka's defaults; use those of your cluster",
		"  auto_create_topics: true",
		"  min_insync_replicas: 1",
		"  min_session_timeout: 6s",
		"  # topics: {orders: {partitions: 3, feed: 5}} # a feed gives consumers records",
		"  # sasl: {users: {alice: secret}}",
		"  # tls: true",
	}
}

var bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$`)

// findBuckets returns the known values of the variables and fields that usually name a bucket.
func (s *source) findBuckets() (buckets []string) {
	for _, e := range slices.Concat(s.bindings["Bucket"], s.bindings["bucket"], s.bindings["bucketName"]) {
		call, isCall := e.(*ast.CallExpr)
		if isCall && len(call.Args) == 1 && slices.Contains([]string{"new", "String"}, nameOf(call.Fun)) { // as in aws.String
			e = call.Args[0]
		}
		if name := s.evaluate(e).text; bucketName.MatchString(name) {
			buckets = append(buckets, name)
		}
	}
	slices.Sort(buckets)
	return slices.Compact(buckets)
}
