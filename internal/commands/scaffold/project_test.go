package scaffold

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestProgramsBesideBackingServices(t *testing.T) {
	testtier.Long(t)
	const server = `net.Listen("tcp", ":7000")`
	dir := writeModule(t, map[string]string{"cmd/api": server, "examples/demo": server})
	composeFile, file := filepath.Join(dir, "docker-compose.yaml"), filepath.Join(dir, specFile)
	require.NoError(t, os.WriteFile(composeFile, []byte("services: {log: {image: apache/kafka, ports: ['9094:9092']}}"), 0o666))
	_, err := Init(Options{Dir: dir}, io.Discard)
	require.NoError(t, err)
	w, err := world.Read(file)
	require.NoError(t, err)
	require.Len(t, w.Groups, 1)
	assert.Equal(t, "./cmd/api", w.Groups[0].Program)
	assert.Equal(t, map[string]string{"9094": "log:9092"}, w.Forward)

	require.NoError(t, os.Remove(file))
	require.NoError(t, os.WriteFile(composeFile, []byte("services: ["), 0o666))
	_, err = Init(Options{Dir: dir}, io.Discard)
	require.ErrorContains(t, err, "docker-compose.yaml:1: ")
	_, err = Init(Options{Dir: dir, Program: "./cmd/api"}, io.Discard)
	require.NoError(t, err, "--program needs no compose file")
}

func TestALibraryWithAComposeFileStillGetsTheModel(t *testing.T) {
	testtier.Long(t)
	dir := writeModule(t, nil)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "lib.go"), []byte("package lib"), 0o666))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte("services: {cache: {image: redis}}"), 0o666))
	_, err := Init(Options{Dir: dir}, io.Discard)
	require.NoError(t, err)
	assert.FileExists(t, filepath.Join(dir, specFile))
	assert.FileExists(t, filepath.Join(dir, DefaultModel, DefaultModel+"_test.go"))
}

func TestAnUnknownProtocolGetsAClientThatCompiles(t *testing.T) {
	testtier.Long(t)
	dir := writeModule(t, map[string]string{".": `net.Listen("tcp", ":7000")`})
	_, err := Init(Options{Dir: dir}, io.Discard)
	require.NoError(t, err)
	packages, err := runGo(dir, "list", "./...")
	require.NoError(t, err)
	assert.Equal(t, "example.com/app", strings.TrimSpace(packages), "the client is hidden until it is filled in")

	sdk, err := filepath.Abs("../../../sdk")
	require.NoError(t, err)
	_, err = runGo(sdk, "build", "-o", os.DevNull, filepath.Join(dir, clientFile))
	require.NoError(t, err)
}

func TestImportsRevealDatabases(t *testing.T) {
	dir := writeModule(t, map[string]string{".": `connect("postgres://app:pw@localhost:5432/shop")`})
	require.NoError(t, os.WriteFile(filepath.Join(dir, "schema.sql"), nil, 0o666))
	main := goPackage{Dir: dir, GoFiles: []string{"main.go"}, Deps: []string{"github.com/jackc/pgx/v5/pgxpool", "github.com/redis/go-redis/v9"}}
	p, err := (&module{dir: dir, packages: []goPackage{main}}).analyzeProgram(main)
	require.NoError(t, err)
	_, err = writeSpec(dir, p, io.Discard)
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(dir, specFile))
	require.NoError(t, err)
	assert.Regexp(t, "\n  redis: {}.*\n  postgres:.*\n    user: app\n    database: shop\n    init: schema.sql\nforward: {5432: postgres}", string(text))
}
