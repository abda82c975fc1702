# The program tolerates no faults: tools/bench runs it with plans that have none.
program: .
nodes: 3
args: "{address}:7000"
workload: {program: ., args: check}
