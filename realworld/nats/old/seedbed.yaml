# As ../seedbed.yaml, with an old version of the server.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name}
files: {/etc/nats.conf: ../server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
  - {match: Snapshot corrupt, never: snapshots outlast crashes, excuse: disk}
clients:
  program: ../client
  model: log
  operations: [append, read, watch]
  consistency: exactly-once # a new leader answers reads before it has applied its log
  count: 8
  rate: 12
  timeout: 2500ms
faults:
  calm: 25s # the first leader, and the stream, need all three servers, and some elections take two attempts
  time: 25s
