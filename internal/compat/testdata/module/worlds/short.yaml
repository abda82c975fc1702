# The short forms.
program: store.wasm
tags: one,two three
args: >
  -id {name}
  -listen {address}:80
memory: 1g
nodes: 3
clients:
  port: 80
  operations:
    get: GET /{key}
  refused: 503
  absent: 410
workload: {program: ../store, args: workload -rounds 3}
