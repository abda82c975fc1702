# Read committed never shows uncommitted data.
services:
  postgres:
    init: schema.sql
    settings: {idle_in_transaction_session_timeout: 10s} # frees the locks of a client that is cut off
settings:
  isolation: read-committed
clients:
  program: ../client
  args: -host postgres -isolation {isolation}
  model: list-append
  consistency: read-committed
  rate: 15
faults: {density: 30} # anomalies need overlapping transactions, so the server should mostly be up
