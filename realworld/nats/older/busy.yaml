# Three NATS servers with four replicated streams, whose leaders an operator moves.
program: github.com/nats-io/nats-server/v2
nodes: 3
args: --config /etc/nats.conf --name {name} --debug
files: {/etc/nats.conf: ../server.conf}
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
  # A group, a term and who votes in it: a candidate has its own vote when it asks for others, and prints those that it gets.
  - match: '- (\S+)\] (?:Sending out voteRequest .*term:(\d+) .*candidate:(\w+)|Received a voteResponse .*term:(\d+) peer:(\w+) granted:true)'
    one_node: a server votes once in a term
clients: {program: ../client, args: -streams 4, model: log, operations: [append, read], consistency: exactly-once, count: 8, rate: 12}
operators:
  transfer: {client: true, to: any}
faults:
  calm: 25s # the first leader, and the streams, need all three servers, and some elections take two attempts
  time: 25s
