# Redis with an append-only file. seedbed.yaml@appendfsync=everysec loses acknowledged writes.
command: ./start.sh
args: --protected-mode no --appendonly yes --appendfsync {appendfsync} --auto-aof-rewrite-min-size 1kb
nodes: 1
settings:
  appendfsync: always
clients:
  program: ./client
  operations: [get, put, append]
