package campaign

import (
	"bytes"
	"database/sql"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
)

// withEachLedger runs a test once for each backend. Each call of open is another client of the same empty ledger.
func withEachLedger(t *testing.T, test func(t *testing.T, open func() (ledger, error))) {
	t.Run("JetStream", func(t *testing.T) {
		q := onServer(t)
		test(t, func() (ledger, error) { return openLedger(t.Context(), "", q.js) })
	})
	t.Run("SQLite", func(t *testing.T) {
		url := "sqlite:" + filepath.Join(t.TempDir(), "ledger.db")
		test(t, func() (ledger, error) { return openLedger(t.Context(), url, nil) })
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		url := startPostgres(t)
		test(t, func() (ledger, error) { return openLedger(t.Context(), url, nil) })
	})
}

func put(t *testing.T, l ledger, e *Entry) {
	t.Helper()
	_, err := updateEntry(t.Context(), l, e.ID, func(*Entry) *Entry { return e })
	require.NoError(t, err)
}

// Every ledger does the same.
func TestLedgers(t *testing.T) {
	testtier.Long(t)
	withEachLedger(t, func(t *testing.T, again func() (ledger, error)) {
		l, err := again()
		require.NoError(t, err)
		list, err := l.entries(t.Context())
		require.NoError(t, err)
		require.Empty(t, list)

		day := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
		e := &Entry{ID: "b", Scenario: "raft/kv", Signature: `always "it's right"`, State: New, Runs: 3, First: 7, Last: 1<<64 - 1, Found: day, Seen: day, Sightings: map[string]Sighting{"x": {3}}}
		put(t, l, e)
		e.State, e.Runs = Known, 4
		put(t, l, e)
		first := &Entry{ID: "c", Scenario: "disk/wal", Signature: "unknown", Found: day, Seen: day}
		put(t, l, first)
		require.NoError(t, l.putFile(t.Context(), "b", planFile, []byte("{}")))
		require.NoError(t, l.putFile(t.Context(), "b", planFile, []byte{0, 255, '\n'}))
		require.NoError(t, l.close())

		l, err = again()
		require.NoError(t, err)
		defer l.close()
		list, err = l.entries(t.Context())
		require.NoError(t, err)
		require.Equal(t, []*Entry{first, e}, list)
		data, err := l.file(t.Context(), "b", planFile)
		require.NoError(t, err)
		require.Equal(t, []byte{0, 255, '\n'}, data)
		data, err = l.file(t.Context(), "b", storyFile)
		require.NoError(t, err)
		require.Nil(t, data)

		_, stale, err := l.load(t.Context(), "b")
		require.NoError(t, err)
		e.Runs++
		put(t, l, e)
		require.ErrorIs(t, l.swap(t.Context(), "b", stale, e), errConflict)
		require.ErrorIs(t, l.swap(t.Context(), "b", stale, nil), errConflict)
		require.ErrorIs(t, l.swap(t.Context(), "b", revision{}, e), errConflict)
		_, err = updateEntry(t.Context(), l, "b", func(*Entry) *Entry { return nil })
		require.NoError(t, err)
		list, err = l.entries(t.Context())
		require.NoError(t, err)
		require.Equal(t, []*Entry{first}, list)
		put(t, l, e) // a deleted entry can come back
	})
}

// The campaigns also create the ledger at the same time.
func TestCampaignsOnOneLedgerAddUp(t *testing.T) {
	testtier.Long(t)
	withEachLedger(t, func(t *testing.T, open func() (ledger, error)) {
		const campaigns, rounds = 4, 20
		var running sync.WaitGroup
		for n := range campaigns {
			running.Go(func() {
				l, err := open()
				if !assert.NoError(t, err) {
					return
				}
				defer l.close()
				b, err := openCasebook(t.Context(), l, fmt.Sprint("campaign ", n), io.Discard)
				for runs := int64(1); runs <= rounds && err == nil; runs++ {
					b.recordFindings(failures(program("v1"), wrong, runs*int64(n+1), uint64(10+n)), nil)
					err = b.saveChanges(t.Context())
				}
				assert.NoError(t, err)
			})
		}
		running.Wait()
		l, err := open()
		require.NoError(t, err)
		defer l.close()
		e := onlyEntry(t, l)
		assert.Equal(t, int64(rounds*(1+2+3+4)), e.Runs)
		assert.Len(t, e.Sightings, campaigns)
		assert.Equal(t, uint64(10), e.First)
		if l, ok := l.(*sqlLedger); ok {
			var column int64
			require.NoError(t, l.db.QueryRow(`SELECT runs FROM seedbed_findings`).Scan(&column))
			assert.Equal(t, e.Runs, column)
		}
	})
}

func TestADatabaseIsReadWithoutACampaign(t *testing.T) {
	t.Chdir(t.TempDir())
	ask := func(args ...string) (string, error) {
		var out bytes.Buffer
		_, err := Run(scenarios.Catalogue(), args, &out, &out)
		return out.String(), err
	}
	_, err := ask("findings", "--ledger", "sqlite:typo.db")
	require.ErrorContains(t, err, "--ledger: stat typo.db: no such file")
	require.NoError(t, os.WriteFile("empty.db", nil, 0o644))
	_, err = ask("findings", "--ledger", "sqlite:empty.db")
	require.ErrorContains(t, err, "--ledger: this database has no readable ledger")

	l, err := openSQL(t.Context(), "sqlite:ledger.db")
	require.NoError(t, err)
	put(t, l, &Entry{ID: "current", Aliases: []string{"former"}, Scenario: "raft/kv", Signature: wrong, State: Known, Runs: 3})
	out, err := ask("findings", "--ledger", "sqlite:ledger.db")
	require.NoError(t, err)
	assert.Regexp(t, `(?m)^current +known +3 `, out)
	for _, id := range []string{"current", "former"} {
		out, err = ask("issue", id, "--ledger", "sqlite:ledger.db")
		require.NoError(t, err)
		assert.Contains(t, out, "raft/kv: "+wrong)
	}
	assert.NoDirExists(t, "campaign")
	assert.NoFileExists(t, "typo.db")

	_, err = l.db.Exec(`INSERT INTO seedbed_schema (version) VALUES (99)`)
	require.NoError(t, err)
	require.NoError(t, l.close())
	_, err = ask("findings", "--ledger", "sqlite:ledger.db")
	require.ErrorContains(t, err, "version 99, but this build supports only")
	_, err = openSQL(t.Context(), "sqlite:ledger.db")
	require.ErrorContains(t, err, "version 99, but this build supports only")
}

// startPostgres starts a server of the test's own. It does not run for root.
func startPostgres(t *testing.T) (url string) {
	bin := ""
	for _, pattern := range []string{"/usr/lib/postgresql/*/bin", "/usr/local/bin", "/opt/homebrew/bin"} {
		found, _ := filepath.Glob(filepath.Join(pattern, "initdb"))
		if len(found) > 0 {
			bin = filepath.Dir(found[len(found)-1])
		}
	}
	if bin == "" {
		if os.Getenv("CI") == "true" {
			t.Fatal("there is no PostgreSQL here")
		}
		t.Skip("there is no PostgreSQL here")
	}
	dir, err := os.MkdirTemp("", "postgres") // where another user gets
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	require.NoError(t, os.Chmod(dir, 0o777))
	as := func(args ...string) *exec.Cmd {
		if os.Getuid() == 0 {
			args = append([]string{"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"}, args...)
		}
		c := exec.Command(args[0], args[1:]...)
		c.Dir = dir
		return c
	}
	data := filepath.Join(dir, "data")
	out, err := as(filepath.Join(bin, "initdb"), "-D", data, "-U", "seedbed", "-A", "trust", "--no-sync").CombinedOutput()
	require.NoError(t, err, "%s", out)
	server := as(filepath.Join(bin, "postgres"), "-D", data, "-k", dir, "-c", "listen_addresses=", "-F")
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Signal(os.Interrupt)
		_ = server.Wait()
	})
	url = "postgres:///postgres?user=seedbed&host=" + dir
	db, err := sql.Open("pgx", url)
	require.NoError(t, err)
	defer db.Close()
	require.Eventually(t, func() bool { return db.PingContext(t.Context()) == nil }, time.Minute, 50*time.Millisecond)
	return url
}
