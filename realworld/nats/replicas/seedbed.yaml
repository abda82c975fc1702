# Three NATS servers with two replicated streams. Each server answers reads from its own replica, so the final reads compare them.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name}
files: {/etc/nats.conf: server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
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
  all_end: true # all servers must run for their streams to be compared
recovery: 15m # a deposed leader may drop 200 uncommitted entries, in four seconds each
