program: ./journal
args: -gamble 1500ms
nodes: 1
output: [{match: "^WRONG", never: no record is lost}]
faults: {time: 3s}
