# Repeatable read is snapshot isolation. @isolation=read-committed shows lost updates and read skew.
services:
  postgres:
    init: schema.sql
    settings: {idle_in_transaction_session_timeout: 10s} # frees the locks of a client that is cut off
settings:
  isolation: repeatable-read
clients:
  program: ../client
  args: -host postgres -isolation {isolation}
  model: list-append
  consistency: snapshot-isolation
  rate: 15
faults: {density: 30} # anomalies need overlapping transactions, so the server should mostly be up
