program: .
args: durable
nodes: 1
output:
  - {match: 'leader of term (\d+)', fact: BecameLeader, role: leader, one_node: one leader a term}
  - {match: corrupt, never: nothing is corrupt}
clients:
  port: 80
  operations: {get: 'GET /{key}', put: 'PUT /{key}'}
workload: {program: ., args: workload}
faults: {time: 5s, all_end: true}
