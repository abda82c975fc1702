# The guarantees of JetStream and its Raft, while servers join and leave, streams are scaled and leaders step down.
# For another release: full.yaml@with=nats-server/v2:v2.12.1. From v2.15.4 on, NATS needs Go 1.27.
program: ./full/server
tags: enable_antithesis_sdk # NATS's own assertions
nodes: 3
spares: 2
args: --config /etc/nats.conf --name {name} --rule {rule}
files: {/etc/nats.conf: full/server.conf}
settings:
  # A release that breaks one of these rules does so in most runs, which would hide its other bugs. So a run audits at most one.
  rule: [none, votes, commits, quorums]
ready: {log: Server is ready}
# A sweep reports a role or one_node rule that never matches, but cannot tell that a forbidden line has been reworded.
# In a new release, check that server/raft.go still logs "Snapshot corrupt", "Decreasing our clustersize" and "Received a voteResponse".
output:
  - {match: Self is new JetStream cluster metadata leader, role: controller, never: nobody leads without a majority, excuse: majority}
  - {match: new stream leader for, role: leader}
  - {match: Snapshot corrupt, never: snapshots outlast crashes}
  # A term, a voter and a group: a candidate has its own vote when it asks for others, and prints those that it gets.
  # Candidates and voters without a log are left out, since a removed server deletes its state and begins again at term 1.
  - match: '^(?:Sending out voteRequest .term:(\d+) lastTerm:[1-9].*candidate:(\w+)|Received a voteResponse ..term:(\d+) peer:(\w+) granted:true(?: empty:false|\})).* (\S+)$'
    one_node: a server votes once in a term
  - {match: '^audit: leads term (.*)', one_node: one leader per term}
  # Groups with memory storage, such as C-R1M-…, lose their log when all their members restart.
  - {match: '^audit: commits its own entry (\d+) \[(_meta_|.-R\dF-\w+)', one_node: one entry is committed at each index}
  - {match: '^audit: forgets its vote', never: a vote lasts for its term}
  - {match: '^audit: commits up to inherited', never: a leader commits only by entries of its own term}
  - {match: '^audit: has a quorum of', never: a quorum is a majority}
  # Other steps may be larger, because a new group begins with an estimate of its size.
  - {match: '^Decreasing our clustersize: [3-9] -> 1 \[[^_]', never: a group shrinks by one member at a time}
  # While the cluster forms, a follower may learn of its own addition first. It then counts only itself, but does not campaign.
  # A replay of the metadata log is excused only if a packet arrives first; the audit of the quorum then reports it.
  - {match: '^Decreasing our clustersize: [3-9] -> 1 \[_meta_', never: a group shrinks by one member at a time, excuse: majority}
operators:
  join: {client: true, effect: join}
  remove: {client: true, effect: remove}
  scale_down: {client: true, to: any, max_count: 4}
  scale_up: {client: true, to: any, max_count: 6}
  step_down_meta: {client: true}
  step_down_stream: {client: true}
  step_down_consumer: {client: true}
clients:
  program: ./full/client
  model: [log, queue]
  operations: [append, read, poll, enqueue, dequeue]
  consistency: [exactly-once, at-least-once] # replicas serve stale reads, and consumers redeliver
  count: 5
  keys: 2
  rate: 3
  timeout: 2s
faults:
  calm: 10s
  time: 50s
  density: 40
  long_outages: 25s # an election begins after 4 to 9 s, and a leader without a quorum steps down after 10 to 20 s
  all_end: true # a stream with fewer than three replicas needs all of them
recovery: 3m # a deposed leader drops its uncommitted entries one by one, in four seconds each
