program: ../vault.wasm
args: assert optional
nodes: 1
faults: {time: 1s, all_end: true}
