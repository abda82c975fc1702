# kafka-go copies each record at least once, and in order.
program: ./relay
args: -client kafka-go -compression {codec}
nodes: 2
settings:
  codec: [none, gzip, snappy, lz4, zstd]
services:
  kafka:
    topics: {orders: {partitions: 2, feed: 4}, copies: 2}
    pipelines:
      - {from: orders, to: copies, group: relay, ordered: true}
faults:
  with: [kafka_retention, sync_error, journal_error, disk_full, backlog]
