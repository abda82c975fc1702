# Serializable transactions have a serial order. @isolation=repeatable-read shows write skew.
services:
  postgres:
    init: schema.sql
    settings: {idle_in_transaction_session_timeout: 10s} # frees the locks of a client that is cut off
settings:
  isolation: serializable
clients:
  program: ../client
  args: -host postgres -isolation {isolation}
  model: list-append
  consistency: serializable
  rate: 15
faults: {density: 30} # anomalies need overlapping transactions, so the server should mostly be up
