package scaffold

import (
	"io"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

const clientFile = "seedbedclient/main.go"

// client has the fields of a client program's template.
type client struct {
	Port    int
	Require string // the command that adds the sdk to go.mod
}

// writeClient writes a client program for a server that needs one, unless it exists. A build constraint hides the file until the user
// has filled it in, so the module builds as before and go.mod stays untouched.
func writeClient(dir string, p *program, out io.Writer) error {
	file := filepath.Join(dir, clientFile)
	if !p.NeedsClient || checkAbsent(filepath.Dir(file)) != nil {
		return nil
	}
	if err := os.Mkdir(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	const sdk = seedbedModule + "/sdk"
	c := client{Port: p.ExamplePort(), Require: "go get " + sdk}
	info, _ := debug.ReadBuildInfo()
	if _, checkout, _ := locateSeedbed(info, findCheckout()); checkout != "" {
		c.Require = "go mod edit -require " + sdk + "@v0.0.0 -replace " + cmdline.Quote(sdk+"="+filepath.Join(checkout, "sdk"))
	}
	return createFile(file, "client.go.tmpl", c, out)
}
