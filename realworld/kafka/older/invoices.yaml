# As ../invoices.yaml, with franz-go v1.21.3, which reports a failed EndTxn as committed. It fails.
program: github.com/seedbed-sim/seedbed/realworld/kafka/shop
args: invoices
nodes: 2
services:
  kafka:
    topics:
      orders: {partitions: 2, feed: {rate: 5, value: "order-{n}"}}
      invoices: 2
    pipelines:
      - from: orders
        to: {topic: invoices, match: 'invoice for (\S+)'}
        group: invoices
        guarantee: exactly-once
        ordered: true
faults:
  with: [kafka_retention, sync_error, journal_error, disk_full, backlog]
