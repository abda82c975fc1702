# etcd's API guarantees under frequent maintenance, for any release from v3.5.0 on: full.yaml@with=server/v3:v3.5.16
program: ./embedded
nodes: 3
args: -catch-up 5 -batch-interval {batch_interval}
files: {/etc/etcd.conf: etcd.conf}
settings:
  snapshot_count: [10000, 20, 5]
  batch_interval: [100ms, 10ms, 2s]
  compaction_batch: [1000, 2]
  retained: [0, 10, 10000]
  deletes: ["false", "true"]
  bookmarks: ["false", "false", "false", "true"]
  watchers: [1, 200]
spares: 1
spare_args: -cluster-state existing
ready: {log: ready to serve client requests}
output:
  - {match: 'became leader at term (\d+)', one_node: one leader per term}
operators:
  compact: {client: true, max_count: 12}
  defragment: {client: true, max_count: 12}
  transfer: {client: true, to: any}
  join: {client: true, effect: join, start: after}
  remove: {client: true, effect: remove}
clients:
  program: ./client
  args: -retained {retained} -deletes={deletes} -bookmarks={bookmarks} -watchers {watchers} -lease-seconds 2
  model: [keys, log, lock]
  operations: [get, put, delete, cas, log.append, log.read, poll, watch, acquire, renew, release]
  lease: 800ms
  count: 5
  rate: 15
  keys: 2
  timeout: 1s
faults:
  calm: 2s
  density: 30 # maintenance and watches need a cluster that is mostly available
  with: [stall]
  without: [clock_freeze] # leases rely on the leader's clock
