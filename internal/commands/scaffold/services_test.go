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
		dir := writeModule(t, map[string]string{".": body})
		main := goPackage{Dir: dir, GoFiles: []string{"main.go"}, Deps: []string{"github.com/aws/aws-sdk-go-v2/service/s3"}}
		p, err := (&module{packages: []goPackage{main}}).analyzeProgram(main)
		require.NoError(t, err)
		p.Path = "."
		_, err = writeSpec(dir, p, io.Discard)
		require.NoError(t, err)
		file := filepath.Join(dir, "seedbed.yaml")
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Contains(t, string(text), "\n    tls: true\n    buckets: "+buckets)
		_, err = world.Read(file)
		require.NoError(t, err)
	}
}
