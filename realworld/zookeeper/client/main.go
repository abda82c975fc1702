// Command client performs the operations of the model keys on ZooKeeper, with one znode for each key.
package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/seedbed-sim/seedbed/sdk"
)

const (
	sessionTimeout = 6 * time.Second
	anyVersion     = -1
)

// sessions has one session for each server. The library reconnects it, and never sends a request twice.
type sessions struct {
	mutex  sync.Mutex
	byNode map[string]*zk.Conn
}

func main() {
	all := sessions{byNode: map[string]*zk.Conn{}}
	sdk.Serve(func(_ context.Context, op sdk.Op) (sdk.Result, error) {
		conn, err := all.connect(op.Node)
		if err != nil {
			return sdk.Result{}, err
		}
		switch op.Kind {
		case "get":
			value, err := readZnode(conn, "/"+op.Key)
			return sdk.Result{Value: string(value)}, err
		case "put":
			return sdk.Result{}, writeZnode(conn, "/"+op.Key, []byte(op.Value))
		}
		return sdk.Result{}, errors.ErrUnsupported
	})
}

func (s *sessions) connect(node string) (conn *zk.Conn, err error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.byNode[node] == nil {
		s.byNode[node], _, err = zk.Connect([]string{node}, sessionTimeout)
	}
	return s.byNode[node], err
}

// readZnode writes first, which makes the read linearizable. A sync would not: a deposed leader answers it without a quorum.
func readZnode(conn *zk.Conn, path string) ([]byte, error) {
	if err := writeZnode(conn, "/barrier", nil); err != nil {
		return nil, err
	}
	value, _, err := conn.Get(path)
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil
	}
	return value, err
}

func writeZnode(conn *zk.Conn, path string, value []byte) error {
	_, err := conn.Set(path, value, anyVersion)
	if errors.Is(err, zk.ErrNoNode) {
		_, err = conn.Create(path, value, zk.FlagPersistent, zk.WorldACL(zk.PermAll))
	}
	return err
}
