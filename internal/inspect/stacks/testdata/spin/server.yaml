program: .
nodes: 1
args: spin
