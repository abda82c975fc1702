package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// Requiring the sdk must upgrade nothing in a user's build, and must work from a git URL, as go get does without a proxy.
func TestTheSDKInstallsAloneFromGit(t *testing.T) {
	testtier.Long(t)
	repository, user := t.TempDir(), t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(repository, "sdk"), os.DirFS(filepath.Join(root, "sdk"))))
	rootModule, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(repository, "go.mod"), rootModule, 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(user, "main.go"),
		[]byte("package main\n\nimport \""+module+"sdk\"\nimport _ \""+module+"sdk/clustertest\"\n\n"+
			"func main() { println(sdk.Simulated()) }\n"), 0o644))
	env := append(os.Environ(), "GOPROXY=direct", "GONOSUMDB=*", "GOFLAGS=-modcacherw", "GOWORK=off", "GOMODCACHE="+t.TempDir(),
		"GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://"+filepath.ToSlash(repository)+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+strings.TrimSuffix(module, "/"))
	run := func(dir, command string) string {
		words := strings.Fields(command)
		c := exec.Command(words[0], words[1:]...)
		c.Dir, c.Env = dir, env
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s: %s", command, out)
		return string(out)
	}
	for _, command := range []string{"init", "add .", "-c user.name=test -c user.email=test@example.com commit -m sdk", "tag sdk/v0.0.1"} {
		run(repository, "git "+command)
	}
	run(user, "go mod init user")
	run(user, "go get "+module+"sdk@v0.0.1")
	assert.Equal(t, "user\n"+module+"sdk v0.0.1\n", run(user, "go list -m all"))
	assert.Equal(t, "false\n", run(user, "go run ."))
}
