program: ../vault.wasm
args: assert unreachable
nodes: 1
faults: {time: 1s, all_end: true}
