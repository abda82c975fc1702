package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/models/replicated"
)

// TestMain becomes a member where a trial asks for one.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		main()
		return
	}
	os.Exit(m.Run())
}

func do(t *testing.T, line string) (string, error) {
	var out bytes.Buffer
	err := run(t.Context(), strings.Fields(line), &out)
	return out.String(), err
}

func TestAClusterWhoseMembersAreKilledIsLinearizable(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	out, err := do(t, "try -clients 50 -operations 5000 -folder "+filepath.Join(t.TempDir(), "new"))
	t.Log(out)
	require.NoError(t, err)
	for _, line := range []string{"n1 killed after 1250 operations", "n2 restarted", "n3 killed", "100 keys read", "history of 5100 operations: valid"} {
		assert.Contains(t, out, line)
	}
}

// The judge would notice if members forgot what they have acknowledged.
func TestALostDiskIsNoticed(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	c, err := newTrial(1, t.TempDir(), io.Discard)
	require.NoError(t, err)
	defer c.stopMembers()
	c.clients = 1
	put := replicated.Call{Op: replicated.KVOp{Kind: replicated.KVPut, Key: "colour", Value: "green"}}
	require.NoError(t, c.runLoad(t.Context(), [][]replicated.Call{{put}}))
	c.killAll()
	require.NoError(t, os.RemoveAll(filepath.Join(c.folder, "n1")))
	require.NoError(t, c.startMembers())
	require.NoError(t, c.readAllKeys(t.Context(), []string{"colour"}))
	assert.ErrorContains(t, c.checkHistory(), "n2's get colour returned absent, which no linearization allows")
}

// A process ends when it is to send what it does not know.
func TestAllMessagesAreKnown(t *testing.T) {
	code, err := os.ReadFile("../../models/raft/raft.go")
	require.NoError(t, err)
	cases := regexp.MustCompile(`(?m)^\tcase (\*\w+):$`).FindAllStringSubmatch(string(code), -1)
	require.Greater(t, len(cases), 4)
	var known []string
	for _, m := range messages {
		known = append(known, strings.ReplaceAll(fmt.Sprintf("%T", m), "raft.", ""))
	}
	for _, c := range cases {
		assert.Contains(t, known, c[1])
	}
}

func TestPutAndGet(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	c, err := newTrial(3, t.TempDir(), io.Discard)
	require.NoError(t, err)
	defer c.stopMembers()
	_, err = do(t, "put -members "+c.list+" colour green")
	require.NoError(t, err)
	c.killAll()
	require.NoError(t, c.startMembers())
	out, err := do(t, "get -members "+c.list+" colour")
	require.NoError(t, err)
	assert.Equal(t, "green\n", out)
	_, err = do(t, "get -members "+c.list+" taste")
	assert.EqualError(t, err, "there is no taste")
}

func TestWrongCommandLines(t *testing.T) {
	for line, says := range map[string]string{
		"":                       "name a command: try, serve, put or get",
		"start":                  `unknown command "start"`,
		"serve":                  "-id is 0; it should be from 1 to 3",
		"serve -id 4":            "-id is 4; it should be from 1 to 3",
		"serve -id 1 -members x": "missing port in address",
		"get":                    "kv get takes 1 arguments after its flags, not []",
		"put a b c":              `kv put takes 2 arguments after its flags, not ["a" "b" "c"]`,
		"try -clients 0":         "need at least one member",
	} {
		_, err := do(t, strings.ReplaceAll(line, "-id 1", "-folder "+t.TempDir()+" -id 1"))
		assert.ErrorContains(t, err, says, line)
	}
}
