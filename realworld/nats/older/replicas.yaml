# As ../replicas/seedbed.yaml, with an old version of the server.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name}
files: {/etc/nats.conf: ../replicas/server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
  - {match: Detected orphaned stream, never: no server deletes the stream}
workload:
  program: github.com/seedbed-sim/seedbed/realworld/nats/replicas
faults:
  calm: 15s
  time: 40s # some elections take ten seconds
  without: [crash, lose_unsynced, torn_write, restart, rolling_restart, stop] # this version's bugs with those would come first
  all_end: true # all servers must run for their streams to be compared
recovery: 30m # a server may drop 400 entries, in four seconds each
