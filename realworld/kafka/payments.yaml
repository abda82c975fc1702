# The payments of online event processing: one executor for each partition of the accounts' logs.
# With -no-deduplication, a crash credits a payment twice.
program: ./shop
args: payments -shard {index}
nodes: 2
services:
  kafka:
    topics:
      accounts: {partitions: 2, feed: {rate: 4, keys: 6, value: "request p{n} {key} {other} {amount}"}}
    pipelines: # so money is conserved: a payment is either declined, or debited and credited once
      - from: &requests {topic: accounts, match: '^request (\S+)'}
        to: {log: '^(?:debited|declined) (\S+)', recovered: store recovered}
        guarantee: exactly-once
      - from: *requests
        to: {log: '^(?:credited|declined) (\S+)', recovered: store recovered}
        guarantee: exactly-once
