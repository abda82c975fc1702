# The task queue Asynq charges each order once. seedbed.yaml@idempotent=false charges again when a task is retried.
groups:
  shop: {program: ., args: shop}
  worker: {program: ., args: "-idempotent={idempotent} worker", nodes: 2}
settings:
  idempotent: "true"
recovery: 3m # a lease lasts 30 s, and once a minute Asynq looks for those that expired 30 s ago
services:
  redis:
    pipelines:
      - {from: {log: 'enqueued (\S+)'}, to: {key: payments}, guarantee: exactly-once}
