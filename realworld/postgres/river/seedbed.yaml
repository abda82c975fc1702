# The job queue River charges each order once. seedbed.yaml@idempotent=false charges again when a job is retried.
groups:
  shop: {program: ., args: shop, ready: {log: migrated}}
  worker: {program: ., args: "-idempotent={idempotent} worker", nodes: 2, after: shop}
settings:
  idempotent: "true"
recovery: 2m # River elects a leader, which looks for abandoned jobs every 30 s
services:
  postgres:
    init: schema.sql
    settings: {idle_in_transaction_session_timeout: 10s} # frees the locks of a worker that is cut off
    pipelines:
      - {from: {log: 'accepted (\d+)'}, to: select id from orders}
      - {from: select id from orders, to: select order_id from payments, guarantee: exactly-once}
    invariants:
      every job completes: {eventually: select id from river_job where state <> 'completed'}
