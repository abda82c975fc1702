# As ledger.yaml, but auto-commit acknowledges orders that are still in a queue. It fails.
program: ./shop
args: ledger -auto-commit
nodes: 1
services:
  kafka:
    topics:
      orders: {partitions: 2, feed: {rate: 5, value: "order-{n}"}}
    pipelines:
      - from: orders
        to: {log: 'booked (\S+)', recovered: store recovered}
        group: ledger
        guarantee: exactly-once
        ordered: true
