# Dragonboat's guarantees: linearizable reads and writes at every replica, and proposals that a session applies at most once.
program: .
nodes: 3
args: -id {name} -members {members:{name}} -log {log} -pre-vote={pre_vote} -check-quorum={check_quorum} -snapshot-entries {snapshot_entries}
settings:
  log: [pebble, tan]
  pre_vote: ["false", "true"]
  check_quorum: ["true", "false"]
  snapshot_entries: [40, 8]
spares: 2
spare_args: -members=
ready: {port: 8080}
output:
  - {match: 't(\d+) became leader', one_node: one leader per term, role: leader}
  - {match: ^applies out of order, never: entries are applied in order}
operators: # without replace: the ID of a removed replica must not be reused
  add: {request: "PUT /members/{name}", effect: join, start: after}
  remove: {request: "DELETE /members/{name}", effect: remove}
  transfer: {request: "POST /transfer/{name}", to: any}
  snapshot: {request: POST /snapshot}
clients:
  port: 8080
  operations:
    put: PUT /keys/{key}
    append: POST /keys/{key}
    get: GET /keys/{key}
  refused: 503
faults:
  calm: 1s
  time: 15s
