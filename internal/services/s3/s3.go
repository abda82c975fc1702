// Package s3 is the service that speaks S3's HTTP protocol. Semantics and faults are those of models/objectstore; this package only
// translates. It does not verify signatures.
package s3

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/contract/authority"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/nemesis/objectfaults"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

const (
	region = "us-east-1"
	// silenceLimit is when a connection without a response is reset. SDKs have no timeout by default, and would wait for ever.
	silenceLimit = 20 * time.Second
	silenceTimer = "idle connection"
)

func init() {
	service.Register(service.Kind{
		Name: "s3", Doc: "An object store with the protocol, the semantics and the faults of Amazon S3.",
		NewConfig: func() service.Config {
			return &config{Port: 9000, MaxObjectBytes: objectstore.DefaultMaxObjectSize, Latency: 20 * time.Millisecond}
		},
		Faults: append(objectfaults.Kinds(), nemesis.Often("s3_embedded_error", 3),
			nemesis.FaultKind{Kind: "s3_stale_listing"}, nemesis.FaultKind{Kind: "s3_ignored_conditions"}, nemesis.FaultKind{Kind: "s3_forgotten_upload"}),
	})
}

type config struct {
	Buckets        []string      `yaml:"buckets" example:"logs" doc:"The buckets that exist from the start."`
	Port           int           `yaml:"port" range:"1..65535" example:"9000" doc:"The port of the endpoint."`
	TLS            bool          `yaml:"tls" doc:"Serve HTTPS in place of HTTP. The AWS SDK needs it for bodies that cannot seek."`
	Latency        time.Duration `yaml:"latency" example:"20ms" doc:"The mean service time of a request."`
	PageSize       int           `yaml:"page_size" range:"1..1000" doc:"The most entries on a page of a listing."`
	MinPartBytes   int           `yaml:"min_part_bytes" range:"1..1073741824" doc:"The least size of all parts of an upload but the last."`
	MaxObjectBytes int           `yaml:"max_object_bytes" range:"1..1073741824" doc:"The size beyond which an object is refused."`
	MaxTotalMB     int           `yaml:"max_total_mb" range:"1..1048576" example:"1024" doc:"The MiB that programs may store. Default: 256."`

	name string // of the service, from Open
}

// networkFaults are the general kinds that strike a store. It never crashes, and its clock is right.
var networkFaults = strings.Fields("partition isolate bridge ring clog swizzle_clog lossy duplicating reordering slow heavy_tail flaky")

func (c *config) Open(name string) (*service.Service, error) {
	probe := objectstore.NewStore(objectstore.Config{})
	for i, bucket := range c.Buckets {
		if r := probe.Do(0, &objectstore.Request{Op: objectstore.CreateBucket, Bucket: bucket}); !r.OK() {
			return nil, service.Errorf(fmt.Sprintf("buckets[%d]", i), "%s", strings.TrimSuffix(r.Message, "."))
		}
	}
	if c.Latency <= 0 || c.Latency > time.Minute {
		return nil, service.Errorf("latency", "%v is out of range; use more than 0s and up to 1m, such as 20ms", c.Latency)
	}
	c.name = name
	used := usage{service: name, buckets: c.Buckets}
	return &service.Service{
		Nodes: []string{name}, Aliases: []string{"*." + name},
		Env:      c.listVariables(),
		Suffers:  func(kind string) bool { return slices.Contains(networkFaults, kind) },
		Words:    &trace.Words{Says: []trace.Saying{{Match: `^Served\{(.*)\}$`, Say: "serves $1"}}},
		Evidence: used.stateEvidence(),
		Start: func(r *service.Run) *service.Instance {
			c.enforceLimit(r, name)
			used.countRequests(r)
			return &service.Instance{
				Output: c.watchUnseekableBodies(r.Unsupported),
				Node: func(sim.NodeID) sim.Node {
					n := c.newNode(r.Unsupported)
					n.startTime = r.StartTime
					n.aliases = r.Aliases
					return n
				},
			}
		},
	}, nil
}

func (c *config) listVariables() map[string]string {
	endpoint := fmt.Sprintf("%s://%s:%d", c.scheme(), c.name, c.Port)
	env := map[string]string{
		"AWS_ENDPOINT_URL": endpoint, "AWS_ENDPOINT_URL_S3": endpoint, "AWS_REGION": region, "AWS_DEFAULT_REGION": region,
		"AWS_ACCESS_KEY_ID": "seedbed", "AWS_SECRET_ACCESS_KEY": "seedbed-secret", "AWS_EC2_METADATA_DISABLED": "true",
	}
	if c.TLS {
		maps.Copy(env, authority.Env())
	}
	return env
}

// node embeds its store, which is how faults and the objects command find it.
type node struct {
	*objectstore.Server
	config      *config
	unsupported func(request string)
	startTime   time.Time
	aliases     []string
	env         sim.Env
	tcp         *service.Server
	silenced    []connection // by the key of their timer
}

func (c *config) newNode(unsupported func(request string)) *node {
	return &node{config: c, unsupported: unsupported, Server: objectstore.NewServer(objectstore.Config{
		Buckets: c.Buckets, MaxObjectSize: c.MaxObjectBytes, MinPartSize: c.MinPartBytes, PageSize: c.PageSize, Latency: c.Latency,
	})}
}

func (n *node) Start(env sim.Env) {
	n.env = env
	n.tcp = service.Listen(env, uint16(n.config.Port), n.acceptConnection)
}

func (n *node) Receive(_ sim.Env, from sim.NodeID, msg sim.Message) { n.tcp.Receive(from, msg) }

func (n *node) Timeout(env sim.Env, t sim.Timer) {
	if t.Name == silenceTimer {
		n.silenced[t.Key].Reset()
	} else if !n.tcp.Timeout(t) {
		n.Server.Timeout(env, t)
	}
}

func (n *node) resetLater(c connection) {
	n.env.SetTimer(sim.Timer{Name: silenceTimer, Key: uint64(len(n.silenced))}, silenceLimit)
	n.silenced = append(n.silenced, c)
}

// countRefusal makes a sweep name the requests that fail only because the store is simulated.
func (n *node) countRefusal(r *objectstore.Response) {
	switch r.Code {
	case "NotImplemented":
		n.unsupported(r.Unsupported)
	case "EntityTooLarge":
		n.unsupported(fmt.Sprintf("an object beyond max_object_bytes (%d)", n.config.MaxObjectBytes))
	}
}
