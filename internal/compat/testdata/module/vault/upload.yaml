program: ../vault.wasm
args: upload
nodes: 1
services:
  s3: {buckets: [logs]}
faults: {time: 1s, calm: 1s, all_end: true}
