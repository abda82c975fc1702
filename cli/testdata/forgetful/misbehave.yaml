program: .
nodes: 2
args: misbehave
