program: .
args: echo
nodes: 2
maelstrom: echo
faults: {time: 5s}
