# A store on Prometheus' write-ahead log: synced records survive crashes, repairs and checkpoints, and the log opens.
program: ./server
nodes: 1
restart: boot
args: -seal={seal} -compression {compression} -segment-pages {pages} -truncate-every {writes} -padding {padding}
settings:
  seal: ["true", "false"]
  compression: [none, snappy]
  pages: 1..4
  writes: 20..3
  padding: [0, 3000, 20000]
output:
  - {match: "^cannot open", never: the store opens, excuse: disk}
  - {match: "^cannot", never: the store works, excuse: disk}
clients:
  program: ../engines/client
  model: [keys, rw-register]
  operations: [get, put, delete, txn]
  keys: 12
  rate: 50
  timeout: 1s
faults:
  time: 5s
  with: [sync_error, disk_full]
  without: [clock_drift, clock_freeze, clock_jump, duplicating, flaky, heavy_tail, lossy, reordering, slow]
