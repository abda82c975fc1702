# The spec that the README shows: tidwall/wal behind a small server, under the default faults.
program: ./tidwall # any main package, unmodified
nodes: 1
workload:
  program: ./workload # a client that writes, and checks what it reads back
output:
  - {match: "^cannot open", never: the store opens after a crash}
faults:
  time: 10s
