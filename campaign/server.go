package campaign

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

const serverName = "seedbed"

// ownServer is a NATS server of the campaign's own, which keeps all it has in a folder.
type ownServer struct {
	options *server.Options
	say     io.Writer
	running *server.Server
	failed  chan struct{} // something could not be written
	end     chan struct{}
	mending sync.WaitGroup
}

// addressFile is where a campaign's directory records the address of its server.
func addressFile(dir string) string { return filepath.Join(dir, "address") }

// lastAddress is where the server of a directory has listened, or empty if there was none.
func lastAddress(dir string) string {
	text, _ := os.ReadFile(addressFile(dir))
	return strings.TrimSpace(string(text))
}

// startServer starts one for a campaign. Without an address it listens where it did before, so that workers find it
// again, or else on loopback. certificate may be nil.
func startServer(dir, listen string, certificate *tls.Certificate, a *address, say io.Writer) (*ownServer, error) {
	last := lastAddress(dir)
	if last != "" && findOwnServer(last, a.token) != nil {
		return nil, fmt.Errorf("a campaign is already running in %s; name another directory with --dir", dir)
	}
	if listen == "" && last != "" && canListen(last) {
		listen = last
	}
	s, err := serve(dir, cmp.Or(listen, anyLoopbackPort), certificate, a, say)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(addressFile(dir), []byte(s.running.Addr().String()+"\n"), 0o666); err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

// reopenServer starts one to read what a campaign has left. It stays on loopback, wherever the campaign listened, but
// takes the same port, so that a campaign that starts meanwhile sees that the directory is in use.
func reopenServer(dir string, a *address, say io.Writer) (*ownServer, error) {
	_, port, _ := net.SplitHostPort(lastAddress(dir))
	listen := net.JoinHostPort("127.0.0.1", port)
	if port == "" || !canListen(listen) {
		listen = anyLoopbackPort
	}
	return serve(dir, listen, nil, a, say)
}

const anyLoopbackPort = "127.0.0.1:0"

// serverOptions has TLS on beyond loopback, and wherever there is a certificate.
func serverOptions(dir, listen, token string, certificate *tls.Certificate) (*server.Options, error) {
	loopback, err := isLoopback(listen)
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}
	if !loopback && token == "" {
		return nil, fmt.Errorf("--listen %s: other machines can reach this address, so set a token in %s, here and on every worker", listen, tokenVariable)
	}
	host, port, _ := net.SplitHostPort(listen)
	number, err := strconv.Atoi(port)
	if err != nil {
		return nil, fmt.Errorf("--listen %s: %q is not a port", listen, port)
	}
	if number == 0 {
		number = server.RANDOM_PORT
	}
	options := &server.Options{
		ServerName: serverName, Host: host, Port: number, Authorization: token, NoSigs: true,
		JetStream: true, StoreDir: dir, MaxPayload: 8 << 20,
	}
	if !loopback || certificate != nil {
		options.TLSTimeout = 30 // seconds, for many workers that derive the key on one machine
		options.TLSConfig, err = serverTLS(token, certificate)
	}
	return options, err
}

// serve starts a server, and points a at it.
func serve(dir, listen string, certificate *tls.Certificate, a *address, say io.Writer) (*ownServer, error) {
	options, err := serverOptions(dir, listen, a.token, certificate)
	if err != nil {
		return nil, err
	}
	s := &ownServer{options: options, say: say, failed: make(chan struct{}, 1), end: make(chan struct{})}
	if err := s.start(); err != nil {
		return nil, err
	}
	bound := *s.running.Addr().(*net.TCPAddr)
	s.options.Port = bound.Port
	if bound.IP.IsUnspecified() {
		bound.IP = net.IPv4(127, 0, 0, 1)
	}
	a.url = "nats://" + bound.String()
	if options.TLSConfig != nil {
		a.url, a.tokenTLS = "tls://"+bound.String(), true
	}
	s.mending.Go(s.restartWhenWritable)
	return s, nil
}

func (s *ownServer) start() error {
	running, err := server.NewServer(s.options.Clone())
	if err != nil {
		return err
	}
	running.SetLoggerV2(s, false, false, false)
	running.Start()
	if !running.ReadyForConnections(10 * time.Second) {
		running.Shutdown()
		return fmt.Errorf("cannot start a server at %s:%d in %s", s.options.Host, s.options.Port, s.options.StoreDir)
	}
	s.running = running
	return nil
}

func (s *ownServer) stop() {
	close(s.end)
	s.mending.Wait()
	s.running.Shutdown()
	s.running.WaitForShutdown()
}

// restartWhenWritable starts the server again once its disk takes files: what it could not write once, it never tries again.
func (s *ownServer) restartWhenWritable() {
	for {
		select {
		case <-s.end:
			return
		case <-s.failed:
		}
		fmt.Fprintf(s.say, "cannot write to %s; is the disk full? The campaign waits until it can, and no results are lost\n", s.options.StoreDir)
		for !s.hasDiskSpace() {
			select {
			case <-s.end:
				return
			case <-time.After(time.Second):
			}
		}
		s.running.Shutdown()
		s.running.WaitForShutdown()
		if err := s.start(); err != nil {
			fmt.Fprintln(s.say, err)
			return
		}
		select {
		case <-s.failed: // while it ended
		default:
		}
	}
}

// hasDiskSpace reports whether there is room for more than a few results.
func (s *ownServer) hasDiskSpace() bool {
	f, err := os.CreateTemp(s.options.StoreDir, ".room")
	if err != nil {
		return false
	}
	defer os.Remove(f.Name())
	_, err = f.Write(make([]byte, 4<<20))
	return errors.Join(err, f.Sync(), f.Close()) == nil
}

// Errorf hears of the server's troubles. Those of its disk are said by mend.
func (s *ownServer) Errorf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if strings.Contains(text, "TLS handshake") { // each worker's first one fails, before it verifies by the token
		return
	}
	if !strings.Contains(text, "write error") && !strings.Contains(text, "failed to store") {
		fmt.Fprintln(s.say, "server:", text)
		return
	}
	select {
	case s.failed <- struct{}{}:
	default:
	}
}
func (s *ownServer) Fatalf(format string, args ...any) { s.Errorf(format, args...) }
func (s *ownServer) Noticef(string, ...any)            {}
func (s *ownServer) Warnf(string, ...any)              {}
func (s *ownServer) Debugf(string, ...any)             {}
func (s *ownServer) Tracef(string, ...any)             {}

// findOwnServer returns the address of a campaign's own server that runs at hostPort, or nil. A server that does not
// take the token is assumed to be one, and connecting to it says what is wrong.
func findOwnServer(hostPort, token string) *address {
	a := &address{url: "tls://" + hostPort, token: token, tokenTLS: true}
	c, err := a.dial(nats.Timeout(5 * time.Second))
	if errors.Is(err, nats.ErrSecureConnWanted) {
		a.url, a.tokenTLS = "nats://"+hostPort, false
		c, err = a.dial(nats.Timeout(time.Second))
	}
	if err == nil {
		defer c.Close()
	}
	refused := errors.Is(err, nats.ErrAuthorization) || errors.Is(err, errWrongToken)
	if refused || err == nil && c.ConnectedServerName() == serverName {
		return a
	}
	return nil
}

// canListen reports whether an address can be listened on.
func canListen(address string) bool {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	return l.Close() == nil
}
