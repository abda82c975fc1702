# The program tolerates no faults: tools/bench runs it with plans that have none.
program: .
nodes: 3
args: "{address}:8080"
workload: {program: ., args: client}
