# As ../disks.yaml, with v1.2.0 of hashicorp/raft.
program: github.com/seedbed-sim/seedbed/realworld/raftkv
nodes: 3
args: -id {name} -http :8080 -raft {name}:7000 -data /data -servers n1=n1:7000,n2=n2:7000,n3=n3:7000
allow_panics: {excuse: disk} # hashicorp/raft panics when it cannot save its term or its vote
output:
  - {match: "^panic: log not found", never: no server lacks an entry of its log}
clients:
  port: 8080
  operations:
    put: PUT /keys/{key}
    get: GET /keys/{key}
    delete: DELETE /keys/{key}
  refused: 503 # not the leader
faults:
  with: [sync_error, sync_error, sync_error] # each comes once or twice, in half of the plans
  without: [clock_drift, clock_freeze, clock_jump, duplicating, flaky, heavy_tail, lossy, reordering, slow] # disks see none of them
