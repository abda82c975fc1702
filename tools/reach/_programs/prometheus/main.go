package main

import (
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

func main() {
	promauto.NewCounter(prometheus.CounterOpts{Name: "requests"}).Inc()
	listener := must(net.Listen("tcp", "n1:8080"))
	go func() { check(http.Serve(listener, promhttp.Handler())) }()
	if strings.Contains(string(must(io.ReadAll(must(http.Get("http://n1:8080")).Body))), "requests 1") {
		works("a client reads a counter over HTTP")
	}
}
