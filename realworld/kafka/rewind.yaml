# As invoices.yaml, without the workaround for a commit that franz-go v1.22.3 reports as aborted. It rarely fails.
program: ./shop
args: invoices -trust-rewind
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
