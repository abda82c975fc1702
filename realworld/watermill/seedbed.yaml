# Watermill's guarantees on Kafka: each message is handled at least once, and those with one partition key in order.
program: .
nodes: 2
args: -middleware {middleware} -shutdown {shutdown}
settings:
  middleware: [none, retry]
  shutdown: [close, cancel]
services:
  kafka:
    topics: {orders: {partitions: 3, feed: 6}, copies: 2}
    pipelines:
      - {from: orders, to: copies, group: relay, ordered: true}
output:
  - {match: ^a handler outlives the router, never: the router waits for its handlers}
faults:
  time: 20s
  with: [stop]
