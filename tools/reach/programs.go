package main

import "embed"

// program is one that uses a library or a server. Its main.go is in _programs, in a folder of its name.
type program struct {
	name    string
	module  string
	version string // to try
}

// latest is what the module proxy takes for the newest release.
const latest = "latest"

var programs = []program{
	// Storage engines and logs.
	{"bbolt", "go.etcd.io/bbolt", latest},
	{"pebble", "github.com/cockroachdb/pebble/v2", latest},
	{"goleveldb", "github.com/syndtr/goleveldb", latest},
	{"badger", "github.com/dgraph-io/badger/v4", latest},
	{"tidwall-wal", "github.com/tidwall/wal", latest},
	{"rosedb-wal", "github.com/rosedblabs/wal", "v1.3.8"},
	{"raft-wal", "github.com/hashicorp/raft-wal", "v0.4.2"},
	{"raft-boltdb", "github.com/hashicorp/raft-boltdb/v2", latest},
	{"ncruces-sqlite", "github.com/ncruces/go-sqlite3", latest},
	{"modernc-sqlite", "modernc.org/sqlite", latest},

	// Consensus and membership.
	{"hashicorp-raft", "github.com/hashicorp/raft", latest},
	{"etcd-raft", "go.etcd.io/raft/v3", latest},
	{"dragonboat", "github.com/lni/dragonboat/v4", latest},
	{"memberlist", "github.com/hashicorp/memberlist", latest},
	{"serf", "github.com/hashicorp/serf", latest},

	// Servers.
	{"etcd", "go.etcd.io/etcd/server/v3", latest},
	{"nats-server", "github.com/nats-io/nats-server/v2", "v2.15.3"}, // the next one needs Go 1.27,
	{"nsq", "github.com/nsqio/nsq", latest},
	{"franz-go", "github.com/twmb/franz-go", latest},
	{"miniredis", "github.com/alicebob/miniredis/v2", latest},
	{"redcon", "github.com/tidwall/redcon", latest},

	// What servers are made with.
	{"grpc", "google.golang.org/grpc", latest},
	{"gin", "github.com/gin-gonic/gin", latest},
	{"prometheus", "github.com/prometheus/client_golang", latest},
}

// sources has the programs, and works.go for all of them.
//
//go:embed _programs
var sources embed.FS
