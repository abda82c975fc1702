program: ./journal
args: -skip-sync
nodes: 1
output: [{match: "^WRONG", never: no record is lost}]
faults: {time: 3s}
