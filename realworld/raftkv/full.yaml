# hashicorp/raft's guarantees under its membership, transfer and snapshot API. For another release: full.yaml@with=raft:v1.3.2
# With v1.8.0, raft-boltdb needs an older go-metrics: @with=raft:v1.8.0,hashicorp/go-metrics:v0.5.4
program: ./full
nodes: 3
args: -id {name} -servers {members:{name}} -trailing-logs {trailing} -batch {batch}
settings:
  trailing: [1000, 4]
  batch: [64, 2]
spares: 2
spare_args: -servers= # it bootstraps nothing
ready: {port: 8080}
output: # without a role: faults aimed at each new leader, as in members.yaml, let few actions succeed
  - {match: '^leads term (\d+)', one_node: one leader per term}
  - {match: ^campaigns without a vote, never: only voters start elections}
  - {match: ^applies out of order, never: entries are applied in order}
  - {match: ^refuses writes, never: writes resume after a leadership transfer}
operators:
  add_voter: {request: "PUT /voters/{name}", effect: join}
  add_non_voter: {request: "PUT /nonvoters/{name}", effect: join, non_voter: true}
  promote: {request: "PUT /voters/{name}", effect: promote}
  demote: {request: "DELETE /voters/{name}", effect: demote}
  remove: {request: "DELETE /members/{name}", effect: remove}
  replace: {effect: replace}
  transfer: {request: POST /transfer, to: any}
  transfer_to: {request: "POST /transfer/{name}", to: any}
  snapshot: {request: POST /snapshot}
  verify_leader: {request: POST /verify, to: any}
clients:
  port: 8080
  operations:
    put: PUT /keys/{key}
    get: GET /keys/{key}
    delete: DELETE /keys/{key}
  refused: 503 # not the leader
faults:
  calm: 2s
