package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
)

func TestTraceListsMessages(t *testing.T) {
	file := filepath.Join(t.TempDir(), "1.trace")
	c := wiretest.Script(80, "GET /\x1b[2J HTTP/1.1\r\n\r\n", "HTTP/1.1 204 No Content\r\n\r\n")
	require.NoError(t, os.WriteFile(file, wiretest.Run{Conversations: []wiretest.Conversation{c}}.Record(t), 0o600))

	code, stdout, stderr := run("trace", file, "--messages")
	require.Zero(t, code, stderr)
	require.Regexp(t, `^step +sent +took +from +to +conn +message\n3 +0.000s +10ms +c1 +n1 +1 +connect :80\n\d+ +0.020s +10ms +c1 +n1 +1 +GET /\\x1b\[2J\n`, stdout)

	code, stdout, stderr = run("trace", file, "--messages", "--json", "--node", "n1")
	require.Zero(t, code, stderr)
	require.Regexp(t, `"id":3,"kind":"response","protocol":"http","text":"204 No Content","from":"n1","to":"c1","port":80,"bytes":27,"request":2,`+
		`"sent_ns":30000000,.*"arrived":true,"at_ns":40000000,.*"server":"10.0.0.1:80","state":"closed"`, strings.Split(stdout, "\n")[2])

	_, stdout, _ = run("trace", file, "--messages", "--to-step", "3")
	require.Equal(t, 2, strings.Count(stdout, "\n"), stdout)

	require.NoError(t, os.WriteFile(file, wiretest.Run{}.Record(t), 0o600))
	code, stdout, stderr = run("trace", file, "--messages")
	require.Equal(t, 2, code)
	require.Empty(t, stdout)
	require.Contains(t, stderr, file+": the trace has no TCP or UDP packets")
}
