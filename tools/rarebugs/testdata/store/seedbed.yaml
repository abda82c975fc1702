# The default faults, in a short run: each reboot costs milliseconds.
program: .
nodes: 1
output:
  - {match: "fatal: ", never: the store fails}
faults: {time: 6s, no_preemption: true}
clients:
  port: 80
  rate: 5
  operations: {put: 'PUT /{key}', get: 'GET /{key}'}
