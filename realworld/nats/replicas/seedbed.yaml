# Three NATS servers with two replicated streams, and clients that publish to them without waiting for acknowledgements. At the end, all
# servers must have the same messages.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name}
files: {/etc/nats.conf: server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
workload:
  program: .
faults:
  calm: 15s
  time: 40s # some elections take ten seconds
  all_end: true # all servers must run for their streams to be compared
recovery: 30m # a server may drop 400 entries, in four seconds each
