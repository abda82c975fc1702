# As ../seedbed.yaml, with an old version of the server.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name}
files: {/etc/nats.conf: ../server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for .*NUMBERS, role: leader}
  - {match: Snapshot corrupt, never: snapshots outlast crashes, excuse: disk}
workload:
  program: github.com/seedbed-sim/seedbed/realworld/nats/workload
  args: -messages 250
faults:
  calm: 25s # the first leader, and the stream, need all three servers, and some elections take two attempts
  time: 25s
