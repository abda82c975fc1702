# A store on github.com/tidwall/wal.
program: ./tidwall
nodes: 1
restart: boot
output:
  - {match: "^cannot open", never: the store opens, excuse: disk}
  - {match: "^cannot", never: the store works, excuse: disk}
  - {match: "^(panic|fatal error):", never: the store does not panic, excuse: disk}
clients:
  program: ./client
  model: [keys, rw-register]
  operations: [get, put, delete, txn]
  keys: 12
  rate: 100
  timeout: 1s
faults:
  time: 10s
  with: [sync_error, disk_full]
  without: [clock_drift, clock_freeze, clock_jump, duplicating, flaky, heavy_tail, lossy, reordering, slow] # engines see none of them
