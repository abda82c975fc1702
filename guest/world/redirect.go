package world

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/sim"
)

// mostRedirects is the limit of Go's HTTP client.
const mostRedirects = 10

// deadEnd is the error of a request whose redirect led to no server. The request has had no effect.
type deadEnd struct {
	location string
	target   sim.NodeID // Nobody if the location names no node
	cause    error
}

func (d *deadEnd) Error() string { return fmt.Sprintf("a redirect to %s: %v", d.location, d.cause) }
func (d *deadEnd) Unwrap() error { return tcp.ErrNotSent }

// followRedirects sends a request to a node, and to the servers that it is redirected to.
func (c *httpTransport) followRedirects(node sim.NodeID, r *http.Request, reads bool) (*tcp.Response, error) {
	at := tcp.Addr{Node: node, Port: c.world.Clients.Port}
	response, err := c.Do(at.Node, at.Port, r, c.world.Clients.timeout())
	for hops := 0; err == nil && isRedirect(response, r.Method, reads); hops++ {
		location, from := response.Header.Get("Location"), at.Node
		if hops == mostRedirects {
			return nil, &deadEnd{location, from, fmt.Errorf("still redirected after %d redirects", hops)}
		}
		if r, at, err = c.world.followRedirect(r, at, location, response.Status); err != nil {
			return nil, &deadEnd{location, sim.Nobody, err}
		}
		if response, err = c.Do(at.Node, at.Port, r, c.world.Clients.timeout()); errors.Is(err, tcp.ErrNotSent) {
			return nil, &deadEnd{location, at.Node, err}
		}
		c.run.Contents.Add("redirects followed", 1)
		c.contact(from, at.Node)
	}
	return response, err
}

// isRedirect reports whether a response tells the client to repeat its request elsewhere. A 303 to a write, or a 302 to a POST,
// may also mean that the write was applied, and repeating it would apply it twice: those leave the outcome unknown.
func isRedirect(response *tcp.Response, method string, reads bool) bool {
	if response.Header.Get("Location") == "" {
		return false
	}
	switch response.Status {
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return true
	case http.StatusFound:
		return reads || method != http.MethodPost
	}
	return response.Status == http.StatusSeeOther && reads
}

// followRedirect returns the request to send next, and its destination.
func (w *World) followRedirect(r *http.Request, at tcp.Addr, location string, status int) (*http.Request, tcp.Addr, error) {
	target, err := r.URL.Parse(location)
	if err != nil || target.Scheme != "http" {
		return nil, at, errors.New("not an http URL")
	}
	if target.Host != r.URL.Host { // the first request names no port, so its own host stands for the same address
		if at, err = w.resolveNode(target); err != nil {
			return nil, at, err
		}
	}
	next := r.Clone(r.Context())
	next.URL, next.Host = target, target.Host
	if status == http.StatusSeeOther {
		next.Method, next.Body, next.ContentLength = http.MethodGet, http.NoBody, 0
	} else if next.Body, err = r.GetBody(); err != nil {
		return nil, at, err
	}
	return next, at, nil
}

// resolveNode finds the node that a URL names, by name or by address.
func (w *World) resolveNode(target *url.URL) (tcp.Addr, error) {
	port := uint64(80)
	if target.Port() != "" {
		var err error
		if port, err = strconv.ParseUint(target.Port(), 10, 16); err != nil {
			return tcp.Addr{}, errors.New("invalid port")
		}
	}
	hosts := w.hosts()
	i := slices.IndexFunc(w.Nodes, func(n Node) bool {
		return strings.EqualFold(n.Name, target.Hostname()) || guest.Address(hosts[n.Name]) == target.Hostname()
	})
	if i < 0 {
		return tcp.Addr{}, fmt.Errorf("%q is not the name or address of a node", target.Hostname())
	}
	return tcp.Addr{Node: sim.NodeID(i + 1), Port: uint16(port)}, nil
}
