package scaffold

import (
	"fmt"
	"go/ast"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// knownServices has the client libraries of each service, and its lines under services in a spec.
var knownServices = []struct {
	name     string
	port     int
	clients  *regexp.Regexp // matches import paths
	describe func(*source) []string
}{
	{"s3", 9000, regexp.MustCompile(`^github\.com/(aws/aws-sdk-go(-v2)?/service/s3|minio/minio-go(/v\d+)?)$`), (*source).describeS3},
	{"kafka", 9092, kafkaClients, (*source).describeKafka},
	{"redis", 6379, redisClients, (*source).describeRedis},
	{"postgres", 5432, postgresClients, (*source).describePostgres},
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

// describeForwards returns the entries of forward for the services whose address on localhost is in the source.
func (s *source) describeForwards(dependencies []string) (entries []string) {
	for _, service := range knownServices {
		address := regexp.MustCompile(fmt.Sprintf(`(localhost|127\.0\.0\.1|")(:| port=)%d\b|%s(ql)?://(\S*@)?localhost[/"]`, service.port, service.name))
		if slices.ContainsFunc(dependencies, service.clients.MatchString) && s.findLiteral(address) != "" {
			entries = append(entries, fmt.Sprintf("%d: %s", service.port, service.name))
		}
	}
	return entries
}

// findLiteral returns the first string literal that matches with its quotes, or "".
func (s *source) findLiteral(pattern *regexp.Regexp) string {
	return strings.Trim(collect.Find(slices.Sorted(maps.Keys(s.words)), pattern.MatchString), `"`)
}

var (
	redisClients = regexp.MustCompile(
		`^github\.com/((redis/go-redis|go-redis/redis)(/v\d+)?|(gomodule|garyburd)/redigo/redis|redis/rueidis|valkey-io/valkey-go|hibiken/asynq)$`)
	postgresClients = regexp.MustCompile(`^github\.com/(jackc/(pgx|pgconn)|lib/pq|go-pg/pg|uptrace/bun/driver/pgdriver)(/|$)`)
	postgresURL     = regexp.MustCompile(`^"postgres(ql)?://\w+(:[^%@]*)?@[\w.:-]+/\w+[?"]`)
)

func (*source) describeRedis() []string {
	return []string{"redis: {} # at redis:6379, and in REDIS_URL"}
}

// describePostgres takes the names from a default URL in the source, and the schema from its usual places.
func (s *source) describePostgres() []string {
	lines := []string{"postgres: # at postgres:5432, and in DATABASE_URL and the PG variables"}
	if u, err := url.Parse(s.findLiteral(postgresURL)); err == nil && u.User != nil {
		lines = append(lines, "  user: "+u.User.Username(), "  database: "+strings.TrimPrefix(u.Path, "/"))
	} else {
		lines = append(lines, "  user: postgres")
	}
	migratesItself := hasAny(s.words, `"embed"`, "migrate", "Migrate", "goose", "AutoMigrate")
	for _, name := range []string{"migrations", "db/migrations", "sql/migrations", "schema.sql", "db/schema.sql", "sql/schema.sql", "init.sql"} {
		if _, err := os.Stat(filepath.Join(s.dir, name)); err == nil && !migratesItself {
			return append(lines, "  init: "+name)
		}
	}
	return append(lines, "  # init: schema.sql # or a directory of migrations, unless the program applies them")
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
