# As disks.yaml, but the servers seldom crash: a restart ends what a failed write has left behind.
program: .
nodes: 3
args: -id {name} -http :8080 -raft {name}:7000 -data /data -servers n1=n1:7000,n2=n2:7000,n3=n3:7000
allow_panics: {excuse: disk} # hashicorp/raft panics when it cannot save its term or its vote
output:
  - {match: "^panic: invalid page type", never: no database is corrupted}
clients:
  port: 8080
  operations:
    put: PUT /keys/{key}
    get: GET /keys/{key}
    delete: DELETE /keys/{key}
  refused: 503 # not the leader
faults:
  time: 10s
  with: [sync_error, sync_error, sync_error]
  without: [crash, restart, rolling_restart, stop, lose_unsynced, torn_write, pause, clog, swizzle_clog, bridge, ring, clock_drift, clock_freeze, clock_jump,
    duplicating, flaky, heavy_tail, lossy, reordering, slow]
