package s3

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/sim"
)

func (c *config) scheme() string {
	if c.TLS {
		return "https"
	}
	return "http"
}

func (c *config) adviseTLS() string { return "set services." + c.name + ".tls: true" }

func (n *node) acceptConnection(c *service.Conn) (readable func()) {
	if n.config.TLS {
		c.StartTLS(append([]string{n.config.name}, n.aliases...), n.unsupported)
	}
	return (&session{node: n, conn: c}).readRequests
}

// unseekableErrors are those of the AWS SDK for Go, with and without checksums. Over plain HTTP, it must read a body twice to sign it.
var unseekableErrors = []string{
	"unseekable stream is not supported without TLS",
	"failed to compute payload hash: failed to seek body to start",
}

// watchUnseekableBodies returns an Instance.Output. The SDK fails before it connects, so only a program's output shows the cause.
func (c *config) watchUnseekableBodies(unsupported func(request string)) func(sim.Env, string) {
	if c.TLS {
		return nil
	}
	return func(_ sim.Env, line string) {
		if slices.ContainsFunc(unseekableErrors, func(text string) bool { return strings.Contains(line, text) }) {
			unsupported("an unseekable body, which the AWS SDK sends only over TLS; " + c.adviseTLS())
		}
	}
}
