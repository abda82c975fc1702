// Record writes the bytes that real clients and servers exchange over loopback to ../*.json, one file per protocol.
package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

type turn struct {
	Client bool   `json:"client"`
	Data   []byte `json:"data"`
}

// tap records the traffic of a client. If it dials again, the new connection continues the same conversation.
type tap struct {
	net.Conn
	mu    sync.Mutex
	turns []turn
}

func (t *tap) dial(_ context.Context, _, addr string) (net.Conn, error) {
	var err error
	t.Conn, err = net.Dial("tcp", addr)
	return t, err
}

func (t *tap) add(client bool, b []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(b) > 0 {
		t.turns = append(t.turns, turn{client, append([]byte(nil), b...)})
	}
}

func (t *tap) Write(b []byte) (int, error) {
	t.add(true, b)
	return t.Conn.Write(b)
}

func (t *tap) Read(b []byte) (int, error) {
	n, err := t.Conn.Read(b)
	t.add(false, b[:n])
	return n, err
}

func record(name string, talk func(t *tap)) {
	t := new(tap)
	talk(t)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := os.WriteFile("../"+name+".json", append(must(json.MarshalIndent(t.turns, "", "")), '\n'), 0o644); err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func main() {
	record("http1", func(t *tap) { talkHTTP(t, (*http.Protocols).SetHTTP1, false) })
	record("http2", func(t *tap) { talkHTTP(t, (*http.Protocols).SetUnencryptedHTTP2, false) })
	record("tls", func(t *tap) { talkHTTP(t, (*http.Protocols).SetHTTP1, true) })
	record("grpc", talkGRPC)
	record("resp", talkRESP)
}

func talkHTTP(t *tap, enable func(*http.Protocols, bool), encrypt bool) {
	protocols := new(http.Protocols)
	enable(protocols, true)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		switch {
		case r.URL.Path == "/keys/b":
			http.NotFound(w, r)
		case r.Method == "PUT":
			w.WriteHeader(http.StatusNoContent)
		case r.Method == "HEAD":
			w.Header().Set("Content-Length", "2")
		default:
			io.WriteString(w, "v")
			w.(http.Flusher).Flush()
			io.WriteString(w, "1")
		}
	}))
	server.Config.Protocols = protocols
	if encrypt {
		server.StartTLS()
	} else {
		server.Start()
	}
	client := http.Client{Transport: &http.Transport{DialContext: t.dial, Protocols: protocols, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	do := func(method, path, body string) {
		r := must(client.Do(must(http.NewRequest(method, server.URL+path, strings.NewReader(body)))))
		io.Copy(io.Discard, r.Body)
		r.Body.Close()
	}
	do("GET", "/keys/b", "")
	if !encrypt {
		do("PUT", "/keys/a", strings.Repeat("v1", 10_000)) // more than a segment
		do("HEAD", "/keys/a", "")
		do("GET", "/keys/a", "")
	}
}

func talkGRPC(t *tap) {
	server, status := grpc.NewServer(), health.NewServer()
	healthpb.RegisterHealthServer(server, status)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go server.Serve(listener)
	dial := func(ctx context.Context, addr string) (net.Conn, error) { return t.dial(ctx, "tcp", addr) }
	client := healthpb.NewHealthClient(must(grpc.NewClient(listener.Addr().String(),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(dial))))
	ctx, cancel := context.WithCancel(context.Background())
	must(client.Check(ctx, &healthpb.HealthCheckRequest{}))
	client.Check(ctx, &healthpb.HealthCheckRequest{Service: "nobody"})
	watch := must(client.Watch(ctx, &healthpb.HealthCheckRequest{}))
	must(watch.Recv())
	status.SetServingStatus("", healthpb.HealthCheckResponse_NOT_SERVING)
	must(watch.Recv())
	cancel()
	time.Sleep(time.Second) // for RST_STREAM to leave
}

func talkRESP(t *tap) {
	ctx := context.Background()
	client := redis.NewClient(&redis.Options{Addr: must(miniredis.Run()).Addr(), Dialer: t.dial, DisableIdentity: true})
	client.Set(ctx, "a", "v1", 0)
	client.Get(ctx, "a")
	client.Get(ctx, "b")
	client.Incr(ctx, "a")
	client.Pipelined(ctx, func(p redis.Pipeliner) error {
		p.RPush(ctx, "list", "x", "y")
		p.LRange(ctx, "list", 0, -1)
		return nil
	})
}
