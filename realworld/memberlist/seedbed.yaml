# Three members of a notice board on hashicorp/memberlist. After the faults, all must agree on each notice.
program: .
nodes: 3
args: -peers n1,n2,n3
clients:
  port: 8080
  consistency: eventual
  operations:
    put: PUT /notices/{key}?text={value}
    get: GET /notices/{key}
faults:
  all_end: true # there is no quorum, and a notice may be on one member only
recovery: 3m # a member repairs its board every 30 s, with one peer at a time
