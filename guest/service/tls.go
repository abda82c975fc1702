package service

import (
	"errors"
	"io"
	"net/netip"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/simtls"
)

// StartTLS makes the rest of the connection, from the first byte that is not consumed, the server side of TLS. Input and Send then
// carry plaintext. It may be called once, on accepting the connection or after a greeting.
//
// The certificate comes from the authority that all nodes trust. It is valid for names, which may have wildcards like
// Service.Aliases, for the node's address and for localhost.
//
// If the client does not speak TLS, shares no algorithm with the server or rejects the certificate, the input ends, and failed gets
// the reason in a form that suits Run.Unsupported. It may be nil.
func (c *Conn) StartTLS(names []string, failed func(reason string)) {
	address := netip.AddrFrom16([16]byte(c.inner.Local().IP.Append16(nil))).Unmap()
	c.tls = simtls.NewServer(slices.Concat(names, []string{address.String()})...)
	c.tlsFailed = failed
	arrived := c.input
	c.input = nil
	c.appendInput(arrived)
	c.server.armTimer()
}

// appendInput takes bytes from the network.
func (c *Conn) appendInput(arrived []byte) {
	if c.tls == nil {
		c.input = append(c.input, arrived...)
		return
	}
	var err error
	c.input, err = c.tls.Receive(c.input, arrived)
	c.output = append(c.output, c.tls.TakeOutput()...)
	c.flushOutput()
	if err == nil {
		return
	}
	c.ended = true
	if c.tlsFailed != nil && !errors.Is(err, io.EOF) {
		c.tlsFailed(err.Error())
	}
}

// appendOutput takes bytes from the service.
func (c *Conn) appendOutput(b []byte) {
	if c.tls != nil {
		c.tls.Send(b)
		b = c.tls.TakeOutput()
	}
	c.output = append(c.output, b...)
}

func (c *Conn) closeTLS() {
	if c.tls != nil {
		c.tls.Close()
		c.output = append(c.output, c.tls.TakeOutput()...)
	}
}
