program: ../vault.wasm
args: assert nothing
nodes: 1
faults: {time: 1s, all_end: true}
