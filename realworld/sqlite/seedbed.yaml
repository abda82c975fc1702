# A Go service on mattn/go-sqlite3. seedbed.yaml@synchronous=normal, the driver's default, loses acknowledged writes.
program: .
native: true
tags: libsqlite3 # links the system's library, and does not compile the driver's copy
args: -listen :8080 -synchronous {synchronous}
nodes: 1
settings:
  synchronous: full
clients:
  program: ./client
  operations: [get, put, append]
