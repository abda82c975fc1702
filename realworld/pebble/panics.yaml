# seedbed.yaml without stalls, where a disk error excuses only the panics that Pebble raises deliberately.
program: ./server
nodes: 1
restart: boot
filesystem: posix
args: >-
  -memtable {memtable} -table {table} -manifest {manifest} -compactions {compactions} -wal {wal} -feature {feature}
  -ingest {ingest} -maintenance {maintenance} -reopen {reopen}
settings:
  memtable: [262144, 32768, 8192]
  table: [2097152, 4096, 512]
  manifest: [1048576, 1]
  compactions: 1..4
  wal: [shared, separate, failover, none]
  feature: [none, excise, rangekeys, checkpoints, blobs]
  ingest: [0, 10, 50]
  maintenance: [0, 10, 40]
  reopen: [0, 10, 50]
allow_panics:
  - {match: '^panic: .*(input/output error|no space left|closed LogWriter)', excuse: disk}
  - {match: '^panic: .*(fs\.PathError|syscall\.Errno|withStack)', excuse: disk}
output:
  - {match: "^cannot open", never: the store opens, excuse: disk}
  - {match: "^cannot", never: the store works, excuse: disk}
clients:
  program: ../engines/client
  model: [keys, rw-register]
  operations: [get, put, delete, txn]
  count: 8
  keys: 12
  rate: 200
  timeout: 1s
faults:
  time: 4s
  with: [sync_error, disk_full]
  without: [clock_drift, clock_freeze, clock_jump, duplicating, flaky, heavy_tail, lossy, reordering, slow]
