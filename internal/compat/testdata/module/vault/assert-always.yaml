program: ../vault.wasm
args: assert always
nodes: 1
faults: {time: 1s, all_end: true}
