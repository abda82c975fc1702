program: .
args: forgetful
nodes: 1
clients:
  port: 80
  operations: {get: 'GET /{key}', put: 'PUT /{key}'}
faults: {time: 5s, all_end: true}
