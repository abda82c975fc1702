//go:build bugs

package native

import (
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nsqio/go-nsq"
)

// TestProducerHangs repeats a race, with more threads than CPUs so that the kernel preempts them.
func TestProducerHangs(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8 * runtime.NumCPU()))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer func() { _ = listener.Close() }()
	go hangUpAfterIdentify(listener)

	var attempts atomic.Int64
	var workers sync.WaitGroup
	for range 32 {
		producer, err := nsq.NewProducer(listener.Addr().String(), nsq.NewConfig())
		check(t, err)
		producer.SetLogger(nil, nsq.LogLevelError)
		workers.Go(func() {
			defer producer.Stop()
			for n := attempts.Add(1); n <= 20_000 && !t.Failed(); n = attempts.Add(1) {
				returned := make(chan error, 1)
				go func() { returned <- producer.Publish("events", []byte("message")) }()
				select {
				case <-returned:
					time.Sleep(10 * time.Millisecond)
				case <-time.After(10 * time.Second):
					t.Errorf("BUG: Publish %d has not returned after 10 s", n)
				}
			}
		})
	}
	workers.Wait()
}

// hangUpAfterIdentify acts as an nsqd that shuts down just after it has answered IDENTIFY. It keeps reading, because a reset
// would arrive at once on loopback, but only after a round trip on a network.
func hangUpAfterIdentify(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			_, _ = io.WriteString(conn, "\x00\x00\x00\x06\x00\x00\x00\x00OK")
			_ = conn.(*net.TCPConn).CloseWrite()
			_, _ = io.Copy(io.Discard, conn)
			_ = conn.Close()
		}()
	}
}
