# A consumer that commits only the orders that it has stored.
program: ./shop
args: ledger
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
