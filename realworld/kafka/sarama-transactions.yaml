# sarama copies each record exactly once.
program: ./relay
args: -client sarama-transactions -compression {codec}
nodes: 2
settings:
  codec: [none, gzip, snappy, lz4, zstd]
services:
  kafka:
    topics: {orders: {partitions: 2, feed: 4}, copies: 2}
    pipelines:
      - {from: orders, to: copies, group: relay, guarantee: exactly-once}
faults:
  with: [kafka_retention, sync_error, journal_error, disk_full, backlog]
