package compat

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

var source = flag.String("source", "../..", "the `directory` of the version that is checked")

// releases are the released commits. Each has a directory in testdata.
var releases = []string{"6bf9dcc", "9fc9850", "23264b7"}

// TestAPI compiles, for each module of each release, a file that uses every exported name with its types. The files are kept
// as text, byte for byte, since gofmt would change them.
func TestAPI(t *testing.T) {
	user := newUser(t)
	for _, release := range releases {
		files, err := filepath.Glob(filepath.Join("testdata", release, "*.txt"))
		require.NoError(t, err)
		require.NotEmpty(t, files, release)
		for _, file := range files {
			api, err := os.ReadFile(file)
			require.NoError(t, err)
			module := strings.TrimSuffix(filepath.Base(file), ".txt")
			user.write(filepath.Join("api", release, module, "api.go"), api)
		}
	}
	user.command("go", "list", "-export", "./api/...") // compiles without linking
}

// TestPromises runs the command lines in testdata/RELEASE/promised, in a directory with the files that the release wrote, and
// compares the result with what the release itself gave. Only the script record may use the flag -rewrite.
//
//	exits       each command ends with the same exit code
//	attributes  so does each test binary, and its tests report the same attributes
//	prints      the output is the same to the letter: for formats that other tools read, never for text for people
//	flags       the flags in the help are still there
//	fields      the fields of the JSON are still there, with the same types
//	values      the fields of the JSON still have the same values, and the exit codes are the same
//
// For fields and values, only=(PATH, …) selects parts of the JSON and except=(PATH, …) leaves parts out. New flags and fields
// are always allowed.
func TestPromises(t *testing.T) {
	user := newUser(t)
	user.buildCommands()
	for _, release := range releases {
		t.Run(release, func(t *testing.T) {
			user.unpack(filepath.Join("testdata", release, "written"))
			datadriven.Walk(t, filepath.Join("testdata", release, "promised"), func(t *testing.T, path string) {
				datadriven.RunTest(t, path, user.checkPromise)
			})
		})
	}
	t.Run("SEEDBED_TOKEN", user.checkToken)
}

func (u *user) checkPromise(t *testing.T, d *datadriven.TestData) string {
	var results []result
	for line := range strings.Lines(d.Input) {
		results = append(results, u.run(t, strings.Fields(line)))
	}
	var paths selection
	d.MaybeScanArgs(t, "only", &paths.only)
	d.MaybeScanArgs(t, "except", &paths.except)
	each := func(describe func(result) string) (text string) {
		for _, r := range results {
			text += describe(r)
		}
		return text
	}
	switch d.Cmd {
	case "exits":
		return each(result.exit)
	case "attributes":
		return each(result.attributes)
	case "prints":
		return each(func(r result) string { return r.stdout + r.exit() })
	case "flags":
		return allowAdditions(t, d, each(result.flags))
	case "fields":
		return allowAdditions(t, d, each(func(r result) string { return r.fields(t, paths) }))
	case "values":
		return allowAdditions(t, d, values(t, results, paths))
	}
	d.Fatalf(t, "unknown directive %s", d.Cmd)
	return ""
}

// allowAdditions returns the promised lines that are still among the current ones, so that the test shows the others as missing.
func allowAdditions(t *testing.T, d *datadriven.TestData, current string) string {
	if flag.Lookup("rewrite").Value.String() == "true" {
		return current
	}
	lines := slices.Collect(strings.Lines(current))
	kept := strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(d.Expected)), func(promised string) bool {
		return !slices.Contains(lines, promised)
	}), "")
	if kept != d.Expected {
		t.Logf("this version gives:\n%s", current)
	}
	return kept
}

// checkToken has a worker log in to a mock of a NATS server, which must get the token from the worker's environment.
func (u *user) checkToken(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer server.Close()
	logins := make(chan string, 1)
	go func() {
		defer close(logins)
		conn, err := server.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		fmt.Fprint(conn, `INFO {"auth_required":true,"max_payload":1048576}`+"\r\n")
		login, _ := bufio.NewReader(conn).ReadString('\n')
		logins <- strings.TrimPrefix(login, "CONNECT ")
		fmt.Fprint(conn, "-ERR 'Authorization Violation'\r\n")
	}()
	r := u.run(t, []string{"SEEDBED_TOKEN=sesame", "seedbed", "worker", "--workers", "1", "--nats", "nats://" + server.Addr().String()})
	require.Equal(t, 2, r.code, r.stderr)
	server.Close()
	var login struct {
		Token string `json:"auth_token"`
	}
	require.NoError(t, json.Unmarshal([]byte(<-logins), &login), r.stderr)
	require.Equal(t, "sesame", login.Token)
}
