# The spec that the README shows: tidwall/wal behind a small server.
program: ./tidwall # any main package, unmodified
nodes: 1
clients:
  program: ./client # performs the operations, which seedbed generates and checks
  model: rw-register
  rate: 100
  timeout: 1s
output:
  - {match: "^cannot open", never: the store opens after a crash}
faults: {time: 5s, with: [torn_write]}
