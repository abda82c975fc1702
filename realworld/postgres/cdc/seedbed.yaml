# Change data capture: a relay copies a table into a Redis hash. seedbed.yaml@acknowledge=before loses rows.
program: .
nodes:
  shop: {args: shop}
  relay: {args: "-acknowledge {acknowledge} relay"}
settings:
  acknowledge: after
services:
  redis: {}
  postgres:
    init: schema.sql
    settings: {wal_sender_timeout: 10s} # frees the slot of a relay that has crashed
    pipelines:
      - {from: {log: 'accepted (\d+)'}, to: select id from orders}
      - {from: select id from orders, to: {key: orders}}
