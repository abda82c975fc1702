program: ../vault.wasm
args: durable
nodes: 1
clients:
  program: ../vault.wasm
  args: client
  model: [keys, bank, list-append, log]
  operations: [get, put, cas, transfer, bank.read, txn, log.append, log.read, watch]
  keys: 2
  rate: 30
  timeout: 500ms
faults: {time: 5s, all_end: true, density: 30}
