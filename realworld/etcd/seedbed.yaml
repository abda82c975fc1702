# Three etcd servers and a spare, with operators. Clients use keys, transactions, watches and leases.
program: .
nodes: 3
args: >-
  --name {name} --data-dir /data --quota-backend-bytes 67108864
  --listen-client-urls http://{address}:2379 --advertise-client-urls http://{name}:2379
  --listen-peer-urls http://{address}:2380 --initial-advertise-peer-urls http://{name}:2380
  --initial-cluster {members:{name}=http://{name}:2380} --snapshot-count {snapshot_count} --snapshot-catchup-entries 10
env: {ETCD_UNSUPPORTED_ARCH: wasm}
settings:
  snapshot_count: [10000, 30]
spares: 1
spare_args: --initial-cluster-state existing
ready: {log: ready to serve client requests}
output:
  - {match: became leader at term, role: leader}
operators:
  compact: {client: true}
  defragment: {client: true}
  transfer: {client: true, to: any}
  join: {client: true, effect: join, start: after}
  remove: {client: true, effect: remove}
  replace: {effect: replace}
clients:
  program: ./client
  model: [keys, list-append, log, lock]
  operations: [get, put, delete, cas, log.append, log.read, watch]
  lease: 2s
faults:
  calm: 10s # the first election needs all three servers
