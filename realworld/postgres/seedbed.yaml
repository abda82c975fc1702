# PostgreSQL with single statements and serializable transactions. seedbed.yaml@synchronous_commit=off loses acknowledged writes.
command: ./start.sh
args: -c synchronous_commit={synchronous_commit}
setup: ./create-database.sh
user: postgres
workdir: /data
env:
  PGDATA: /data/db
  PATH: /usr/lib/postgresql/15/bin:/usr/lib/postgresql/16/bin:/usr/lib/postgresql/17/bin:/usr/lib/postgresql/18/bin:/usr/bin:/bin
nodes: 1
settings:
  synchronous_commit: "on"
output:
  - {match: "PANIC: ", never: the server does not panic, excuse: disk}
clients:
  program: ./client
  model: [keys, list-append]
  operations: [get, put, txn]
  consistency: [linearizable, serializable]
