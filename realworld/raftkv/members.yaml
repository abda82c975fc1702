# As seedbed.yaml, while operators add voters and non-voters, and promote, remove and replace members.
program: .
nodes: 3
args: -id {name} -http :8080 -raft {name}:7000 -data /data -servers {members:{name}={name}:7000}
spares: 2
spare_args: -servers= # it bootstraps nothing
ready: {port: 8080}
output:
  - {match: entering leader state, role: leader}
operators:
  add_voter: {request: "PUT /voters/{name}?address={name}:7000", effect: join}
  add_non_voter: {request: "PUT /nonvoters/{name}?address={name}:7000", effect: join, non_voter: true}
  promote: {request: "PUT /voters/{name}?address={name}:7000", effect: promote}
  remove: {request: "DELETE /members/{name}", effect: remove}
  replace: {effect: replace}
  transfer: {request: POST /transfer, to: any}
  snapshot: {request: POST /snapshot}
clients:
  port: 8080
  operations:
    put: PUT /keys/{key}
    get: GET /keys/{key}
    delete: DELETE /keys/{key}
  refused: 503 # not the leader
