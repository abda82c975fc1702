# As ../replicas/seedbed.yaml, with an old version of the server.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name}
files: {/etc/nats.conf: ../replicas/server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
  - {match: Detected orphaned stream, never: no server deletes the stream}
clients:
  program: ../client
  args: -streams 2 -direct
  model: log
  operations: [append, read]
  consistency: exactly-once
  count: 8
  rate: 5
  timeout: 1s # clients keep publishing to a leader that cannot commit
faults:
  calm: 15s
  time: 40s # some elections take ten seconds
  without: [crash, lose_unsynced, torn_write, restart, rolling_restart, stop] # this version's bugs with those would come first
  all_end: true # all servers must run for their streams to be compared
recovery: 15m # a deposed leader may drop 200 uncommitted entries, in four seconds each
