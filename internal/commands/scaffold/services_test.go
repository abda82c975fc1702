package scaffold

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world"
)

func TestAClientOfS3GetsAStoreWithTLS(t *testing.T) {
	for body, buckets := range map[string]string{
		`put(Input{Bucket: aws.String("logs")}); bucket := flag.String("b", "index", "")`: `["index", "logs"]`,
		`bucket := os.Getenv("BUCKET")`: "[]",
	} {
		require.Contains(t, writeSpecOfClient(t, body, "github.com/aws/aws-sdk-go-v2/service/s3"), "\n    tls: true\n    buckets: "+buckets)
	}
}

func TestAClientOfKafkaGetsKafkasDefaults(t *testing.T) {
	require.Contains(t, writeSpecOfClient(t, "", "github.com/IBM/sarama"),
		"\n    auto_create_topics: true\n    min_insync_replicas: 1\n    min_session_timeout: 6s\n")
}

// writeSpecOfClient returns the spec for a program that imports a library. It must be valid.
func writeSpecOfClient(t *testing.T, body, library string) string {
	dir := writeModule(t, map[string]string{".": body})
	main := goPackage{Dir: dir, GoFiles: []string{"main.go"}, Deps: []string{library}}
	p, err := (&module{packages: []goPackage{main}}).analyzeProgram(main)
	require.NoError(t, err)
	p.Path = "."
	_, err = writeSpec(dir, p, io.Discard)
	require.NoError(t, err)
	file := filepath.Join(dir, "seedbed.yaml")
	_, err = world.Read(file)
	require.NoError(t, err)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}
