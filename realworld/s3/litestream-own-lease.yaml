# After a lost response, Litestream reports that the lease it has just acquired is taken.
program: ./libraries
args: -library litestream -strict
nodes: 2
services:
  s3: {buckets: data}
clients:
  model: lock
  lease: 2900ms
  port: 8080
  operations:
    acquire: PUT /{key}/{value}
    release: DELETE /{key}/{value}
faults:
  without: [clock_drift, clock_jump, clock_freeze] # a lease expires by the wall clock
