# sarama's consumer groups and producer, in their common configurations. For another release: sarama-group.yaml@with=sarama:v1.43.2
program: ./saramagroup
args: -commit {commit} -strategy {strategy} -idempotent={idempotent}
nodes: 2
settings:
  commit: [manual, auto, both]
  strategy: [range, roundrobin, sticky]
  idempotent: ["false", "true"]
services:
  kafka:
    topics: {orders: {partitions: 6, feed: {rate: 10, keys: 24}}, copies: 2}
    pipelines:
      - {from: orders, to: copies, group: relay, ordered: true, monotonic_commits: true}
faults:
  time: 20s
