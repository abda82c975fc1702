package campaign

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/scenarios"
)

// onServer is a queue on a server of the test's own.
func onServer(t testing.TB) *queue {
	o := options{name: "test", dir: t.TempDir()}
	q, leave, err := o.joinQueue(t.Context(), io.Discard)
	require.NoError(t, err)
	t.Cleanup(leave)
	return q
}

// Of seeds that end whoever runs them, the one that is to blame is found, and the others count.
func TestSeedsThatNobodyLivesThrough(t *testing.T) {
	s, err := scenarios.Catalogue().Find("raft/deposed")
	require.NoError(t, err)
	g := newGoal(s, seeds.Ranges{{First: 1, Last: 40}})
	for tries := 0; len(g.missingSeeds()) > 0; tries++ {
		require.Less(t, tries, 40)
		j := g.nextJob("test", 1)
		ran := seeds.Ranges{{First: j.First, Last: j.Last}}
		if j.First <= 13 && 13 <= j.Last {
			g.bisectCrashedJob(ran)
		} else {
			g.done.Seeds = g.done.Seeds.With(ran)
		}
	}
	require.Equal(t, "13", g.lost.String())
	require.Equal(t, "1-12,14-40", g.done.Seeds.String())
}

func TestClocksThatAreWrong(t *testing.T) {
	q, now := onServer(t), time.Now()
	require.Empty(t, q.clockSkewWarning(now))
	require.Equal(t, "this machine's clock is 3h0m0s ahead of the server's; results are not affected\n", q.clockSkewWarning(q.jobs.CachedInfo().TimeStamp.Add(3*time.Hour)))
	require.Equal(t, "this machine's clock is 1m30s behind the server's; results are not affected\n", q.clockSkewWarning(q.jobs.CachedInfo().TimeStamp.Add(-90*time.Second)))
}

func TestNotices(t *testing.T) {
	q := onServer(t)
	l, err := openLedger(t.Context(), "", q.js)
	require.NoError(t, err)
	e := &Entry{ID: "a", Scenario: "raft/kv", Signature: `always "right"`, About: "n1 is wrong", Last: 7, Runs: 2}
	require.NoError(t, l.putFile(t.Context(), "a", storyFile, []byte("n1 <crashes>")))

	var got []byte
	answer := http.StatusOK
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got, _ = io.ReadAll(r.Body)
		w.WriteHeader(answer)
	}))
	defer hook.Close()
	n, err := newNotifier(l, hook.URL+"/secret", "")
	require.NoError(t, err)
	require.NoError(t, n.sendNotice(t.Context(), e))
	require.Contains(t, string(got), `{"title":"raft/kv: always \"right\"","text":"Seed 7 of `)
	require.Contains(t, string(got), `n1 \u003ccrashes\u003e`)
	answer = http.StatusTeapot
	err = n.sendNotice(t.Context(), e)
	require.ErrorContains(t, err, "responded with 418")
	require.NotContains(t, err.Error(), "secret")

	file := filepath.Join(t.TempDir(), "told")
	template := filepath.Join(t.TempDir(), "template")
	require.NoError(t, os.WriteFile(template, []byte("{{.Runs}} runs\n{{.Story}}"), 0o666))
	n, err = newNotifier(l, "cat > '"+file+"'", template)
	require.NoError(t, err)
	require.NoError(t, n.sendNotice(t.Context(), e))
	told, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Contains(t, string(told), `{"title":"2 runs","text":"n1 \u003ccrashes\u003e\n"`)
	n.to = "echo no >&2; exit 3"
	require.EqualError(t, n.sendNotice(t.Context(), e), "--notify: exit status 3: no")

	require.NoError(t, os.WriteFile(template, []byte("{{.Nothing}}"), 0o666))
	_, err = newNotifier(l, "true", template)
	require.ErrorContains(t, err, "--template: ")
}

// People may look, and nothing else.
func TestTheWindowIsForLooking(t *testing.T) {
	q := onServer(t)
	l, err := openLedger(t.Context(), "", q.js)
	require.NoError(t, err)
	require.NoError(t, l.putFile(t.Context(), "a", storyFile, []byte("once")))
	w := window{ledger: l}
	w.latest.Store(&Status{Scenarios: []ScenarioStatus{{Scenario: "raft/kv", Seeds: 12}}, Findings: []*Entry{{State: New}}})
	for _, c := range []struct {
		method, path string
		code         int
		has          string
	}{
		{"GET", "/", 200, "<title>campaign</title>"},
		{"GET", "/status.json", 200, `"scenario":"raft/kv"`},
		{"GET", "/metrics", 200, "seedbed_seeds_total{scenario=\"raft/kv\"} 12\n"},
		{"GET", "/metrics", 200, "seedbed_findings{state=\"new\"} 1\n"},
		{"GET", "/finding/a/story.txt", 200, "once"},
		{"GET", "/finding/a/run.html", 404, ""},
		{"GET", "/finding/a/passwd", 404, ""},
		{"POST", "/", 405, ""},
		{"DELETE", "/finding/a/story.txt", 405, ""},
	} {
		out := httptest.NewRecorder()
		w.routes().ServeHTTP(out, httptest.NewRequest(c.method, c.path, nil))
		require.Equal(t, c.code, out.Code, c.path)
		require.Contains(t, out.Body.String(), c.has)
	}
}

func TestBadCampaigns(t *testing.T) {
	t.Setenv(tokenVariable, "")
	t.Chdir(t.TempDir())
	for _, c := range []struct{ line, want string }{
		{"--seeds 3-1", `--seeds: "3-1" runs backwards; write 1-3`},
		{"--seeds 1-3 --for 1h", "--seeds and --for are mutually exclusive: limit either the seeds or the time"},
		{"--for 1d", `invalid argument "1d" for "--for" flag: time: unknown unit "d" in duration "1d"`},
		{"--workers -1", "--workers: must be at least 0, not -1"},
		{"--name a.b", `--name: "a.b" is not a valid campaign name; use letters, digits, - and _`},
		{"raft/nix", `unknown scenario "raft/nix"`},
		{"raft/kv --listen 0.0.0.0:0", "--listen 0.0.0.0:0: other machines can reach this address, so set a token in SEEDBED_TOKEN, here and on every worker"},
		{"raft/kv --listen here", `--listen: "here" is not an address; for example: 127.0.0.1:4222`},
		{"raft/kv --workers 0 --http here", `--http: "here" is not an address; for example: 127.0.0.1:4222`},
		{"raft/kv --http 0.0.0.0:0", "--http 0.0.0.0:0: other machines can reach this address, so it needs TLS: give --tls-cert FILE"},
		{"raft/kv --http :0", "or --http-insecure if"},
		{"raft/kv --http-host http://a/", `--http-host: "http://a/" is not a host name`},
		{"raft/kv --tls-cert cert.pem", "--tls-cert and --tls-key go together"},
		{"raft/kv --tls-cert cert.pem --tls-key key.pem", "--tls-cert cert.pem, --tls-key key.pem: open cert.pem: no such file"},
		{"raft/kv --workers 0 --ledger mysql://x", `--ledger: "mysql" is not a database URL; use postgres://HOST/NAME or sqlite:FILE`},
		{"raft/kv --nats nats://user:secret@127.0.0.1:1", "nats://127.0.0.1:1 cannot be reached: nats: no servers available for connection"},
		{"status --out none", "no campaign has run in none; name its directory with --dir, or its server with --nats"},
		{"status --dir none", "no campaign has run in none; name its directory with --dir, or its server with --nats"},
		{"issue", "issue takes the ID of one finding; campaign findings lists them"},
		{"issue x", `there is no finding "x"; campaign findings lists them`},
	} {
		var out bytes.Buffer
		code, err := Run(scenarios.Catalogue(), strings.Fields(c.line), &out, &out)
		require.ErrorContains(t, err, c.want, c.line)
		require.Equal(t, 2, code)
		require.NotContains(t, err.Error()+out.String(), "secret")
	}
	for _, c := range []struct{ line, want string }{
		{"", "--nats is missing: give the URL of the campaign's server"},
		{"raft/kv --nats x", `unexpected argument "raft/kv": the campaign chooses a worker's scenarios`},
		{"--nats nats://127.0.0.1:1 --workers 0", "--workers: must be at least 1, not 0"},
	} {
		_, err := Work(scenarios.Catalogue(), strings.Fields(c.line), io.Discard, io.Discard)
		require.EqualError(t, err, c.want)
	}
}
