program: ../vault.wasm
args: forgetful
nodes: 1
clients: {program: ../vault.wasm, args: client, operations: [get, put], keys: 2, rate: 15, timeout: 500ms}
faults: {time: 3s, all_end: true}
