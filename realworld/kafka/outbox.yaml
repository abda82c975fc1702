# A transactional outbox publishes each accepted order at least once, and the ledger deduplicates.
# With "outbox -dual-write" orders are lost, and with "ledger -no-deduplication" they are booked twice.
program: ./shop
groups:
  front: {args: outbox}
  ledger: {args: ledger}
services:
  kafka:
    topics: {orders: 2}
    pipelines:
      - from: {log: 'accepted (\S+)'}
        to: orders
      - from: {log: 'accepted (\S+)'}
        to: {log: 'booked (\S+)', recovered: store recovered}
        guarantee: exactly-once
