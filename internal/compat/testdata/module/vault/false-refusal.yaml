program: ../vault.wasm
args: durable
nodes: 1
clients: {program: ../vault.wasm, args: false-refusal, operations: [get, put], keys: 2, rate: 15, timeout: 500ms}
faults: {time: 3s, all_end: true}
