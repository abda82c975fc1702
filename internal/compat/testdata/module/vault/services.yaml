# Every field of the services. Its plans are read, but not run to their end.
program: ../vault.wasm
args: durable
nodes: 3
independent_nodes: true
upgrade: {program: ../vault.wasm, env: {VERSION: 2}}
settings: {batch: 1..64}
env: {BATCH: "{batch}"}
spares: 1
operators:
  reload: {signal: HUP}
  join: {effect: join}
services:
  kafka:
    brokers: 3
    auto_create_topics: true
    fsync: false
    transaction_version: 1
    faults: {with: [kafka_retention], without: [pause]}
    topics:
      results: 2
      ticks: {feed: 2, compact: true}
      orders:
        partitions: 2
        replicas: 2
        min_insync_replicas: 1
        unclean_leader_election: true
        retention: 10s
        feed: {rate: 5, keys: 8, value: "{n} {key} {other} {amount}"}
    pipelines:
      - {from: orders, to: {topic: results, match: '(\d+)'}, group: a, guarantee: exactly-once, ordered: true, monotonic_commits: true}
      - {from: {topic: orders}, to: {log: 'stored (\S+)', recovered: loaded}, guarantee: at-least-once}
      - {from: {log: 'sent (\S+)'}, to: results}
  archive: {kind: s3, buckets: [logs], port: 9001, latency: 5ms, page_size: 2, min_part_bytes: 16, max_object_bytes: 4096}
faults: {time: 30s, long_outages: 10s, with: [stall, s3_stale_listing, s3_ignored_conditions]}
