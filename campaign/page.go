package campaign

import (
	"crypto/tls"
	_ "embed" // the page
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

//go:embed page.html
var page []byte

// window is where people and Prometheus look at a campaign. Nothing can be changed through it.
type window struct {
	latest atomic.Pointer[Status]
	ledger ledger
}

// pageOptions say where and to whom the page is served.
type pageOptions struct {
	listen      string
	hosts       []string
	insecure    bool
	certificate *tls.Certificate // nil for plain HTTP
}

// check refuses a page that would leave this machine unencrypted without the user's consent.
func (o *pageOptions) check() error {
	loopback, err := isLoopback(o.listen)
	if err != nil {
		return fmt.Errorf("--http: %w", err)
	}
	if !loopback && o.certificate == nil && !o.insecure {
		return fmt.Errorf("--http %s: other machines can reach this address, so it needs TLS: "+
			"give --tls-cert FILE and --tls-key FILE, or --http-insecure if a proxy or a private network protects it", o.listen)
	}
	for _, host := range o.hosts {
		if host == "" || strings.ContainsAny(host, "/* ") {
			return fmt.Errorf("--http-host: %q is not a host name; write one such as seedbed.example.com", host)
		}
	}
	return nil
}

// servePage serves the page, and returns where that is.
func (w *window) servePage(o pageOptions) (location string, shut func(), err error) {
	l, err := net.Listen("tcp", o.listen)
	if err != nil {
		return "", nil, fmt.Errorf("--http: %w", err)
	}
	location = "http://" + l.Addr().String()
	if o.certificate != nil {
		location = "https://" + l.Addr().String()
		l = tls.NewListener(l, &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*o.certificate}})
	}
	s := &http.Server{Handler: o.guardHosts(w.routes()), ReadHeaderTimeout: 10 * time.Second, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = s.Serve(l) }()
	return location, func() { _ = s.Close() }, nil
}

// guardHosts refuses requests for foreign hosts. Otherwise any web site could point its own name at this address (DNS
// rebinding), and read the findings through the browser of a visitor.
func (o *pageOptions) guardHosts(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		out.Header().Set("X-Content-Type-Options", "nosniff")
		out.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
		if !o.allowsHost(hostName(r.Host)) {
			http.Error(out, "this host name is not allowed; the campaign's --http-host adds one", http.StatusForbidden)
			return
		}
		next.ServeHTTP(out, r)
	})
}

// allowsHost reports whether the page is served under a name. Ports do not count, as tunnels and proxies change them.
func (o *pageOptions) allowsHost(host string) bool {
	names := append([]string{"localhost", o.listen}, o.hosts...)
	loopback, _ := isLoopback(o.listen)
	if own, err := os.Hostname(); err == nil && !loopback {
		names = append(names, own)
	}
	switch ip := net.ParseIP(host); {
	case host == "":
		return false
	case ip != nil && (ip.IsLoopback() || !loopback): // an address cannot be rebound, and NAT hides which ones lead here
		return true
	case o.certificate != nil && o.certificate.Leaf != nil && o.certificate.Leaf.VerifyHostname(host) == nil:
		return true
	}
	return slices.ContainsFunc(names, func(name string) bool { return hostName(name) == host })
}

// hostName is the canonical form of a host that may have a port.
func hostName(hostPort string) string {
	return strings.ToLower(strings.TrimSuffix((&url.URL{Host: hostPort}).Hostname(), "."))
}

func (w *window) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = out.Write(page)
	})
	mux.HandleFunc("GET /status.json", func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(out).Encode(w.latest.Load())
	})
	mux.HandleFunc("GET /metrics", func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Content-Type", "text/plain; version=0.0.4")
		writeMetrics(out, w.latest.Load())
	})
	mux.HandleFunc("GET /finding/{id}/{file}", func(out http.ResponseWriter, r *http.Request) {
		kind := map[string]string{pageFile: "text/html; charset=utf-8", planFile: "application/json", storyFile: "text/plain; charset=utf-8"}[r.PathValue("file")]
		data, err := w.ledger.file(r.Context(), r.PathValue("id"), r.PathValue("file"))
		if kind == "" || err != nil || data == nil {
			http.NotFound(out, r)
			return
		}
		out.Header().Set("Content-Type", kind)
		_, _ = out.Write(data)
	})
	return mux
}

// writeMetrics writes what Prometheus reads.
func writeMetrics(out io.Writer, s *Status) {
	set := metrics.NewSet()
	gauge := func(value float64, format string, args ...any) {
		set.GetOrCreateGauge(fmt.Sprintf(format, args...), nil).Set(value)
	}
	gauge(float64(len(s.Workers)), "seedbed_workers")
	gauge(s.SeedsPerSecond, "seedbed_seeds_per_second")
	for _, one := range s.Scenarios {
		set.GetOrCreateCounter(fmt.Sprintf("seedbed_seeds_total{scenario=%q}", one.Scenario)).Set(uint64(one.Seeds))
		set.GetOrCreateCounter(fmt.Sprintf("seedbed_failed_total{scenario=%q}", one.Scenario)).Set(uint64(one.Failed))
		gauge(float64(one.Held), "seedbed_sometimes_held{scenario=%q}", one.Scenario)
		gauge(float64(one.Sometimes), "seedbed_sometimes{scenario=%q}", one.Scenario)
		gauge(float64(one.Covered), "seedbed_covered{scenario=%q}", one.Scenario)
		gauge(float64(one.Can), "seedbed_coverable{scenario=%q}", one.Scenario)
	}
	states := map[State]int{New: 0, Known: 0, Fixed: 0, Back: 0}
	for _, e := range s.Findings {
		states[e.State]++
	}
	for state, n := range states {
		gauge(float64(n), "seedbed_findings{state=%q}", state)
	}
	set.WritePrometheus(out)
}
