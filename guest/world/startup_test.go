package world

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

var killFirstNode = Kill{Target: nemesis.Target{Node: 1}}

func TestAJobRunsOnceBeforeItsDependentsAndTheFaults(t *testing.T) {
	d := newChoresDirectory(t)
	const app = "groups:\n  app: {command: ./chores cat=/etc/hostname idle, after: job}\n"
	r := d.mustPass(app+"  job: {command: ./chores sleep=4s cat=/etc/hostname, ready: {exit: true}}", killFirstNode, nemesis.Crash{Target: nemesis.Target{Node: 2}})
	assert.Equal(t, []string{"/etc/hostname: job1", "", "/etc/hostname: app1", "", "/etc/hostname: app1", ""}, r.lines)

	r = runWithFaults(d.mustOpen(app + "  job: {command: ./chores sleep=50s rest, ready: {exit: true}}"))
	assert.Regexp(t, "job1's program exited .* unknown chore rest", r.Detail)
}

func TestFaultsWaitForAnImage(t *testing.T) {
	d := newChoresDirectory(t)
	d.saveChoresImage("app.tar", choresConfig)
	const spec = "image: ./app.tar\nworkdir: /data\ncommand: chores cat=/srv/own sleep=2s cat=/etc/hostname copy=/srv/own idle\n"
	for _, ready := range []string{"", "ready: {log: hostname}"} {
		r := d.mustPass(spec+ready, killFirstNode)
		assert.Equal(t, []string{"/srv/own: of app.tar", "/etc/hostname: n1", "", "/srv/own: of app.tar"}, r.lines[:4], ready)
	}

	r := d.mustPass(spec+"ready: {command: chores cat=copy}", killFirstNode)
	const success = "[ready.command] *** the sidecar exits with code 0"
	assertInOrder(t, r.lines, "[ready.command] *** the sidecar exits with code 1", success, "/srv/own: of app.tar")
	assert.Equal(t, 1, collect.Count(r.lines, func(line string) bool { return line == success }))

	r = runWithFaults(d.mustOpen(spec + "ready: {command: chores sleep=25s rest}"))
	assert.Regexp(t, "n1 has not passed chores .* unknown chore rest", r.Detail)
	r = runWithFaults(d.mustOpen(spec + "ready: {command: chores idle}"))
	assert.Contains(t, r.Detail, "it last timed out after 30s")
	assertInOrder(t, r.lines, "[ready.command] *** the sidecar times out after 30s", "[ready.command] *** the sidecar starts")
	_, err := d.open(spec + "ready: {command: curl}")
	assert.ErrorContains(t, err, "ready.command: ")
}

func TestAliasesAreHostNames(t *testing.T) {
	d := newChoresDirectory(t)
	r := d.mustPass("groups: {a: {command: ./chores cat=/etc/hosts idle, aliases: web.local}}\nservices: {s3: {aliases: [minio]}}")
	assert.Regexp(t, `10\.0\.0\.1\sweb\.local`, r.lines)
	assert.Regexp(t, `10\.0\.0\.2\sminio`, r.lines)
	for alias, want := range map[string]string{"b1": "b1 is already a name of groups.b", "a/b": "is not a host name"} {
		_, err := d.open("command: ./chores\ngroups: {a: {aliases: " + alias + "}, b: {}}")
		assert.ErrorContains(t, err, want)
	}
}
