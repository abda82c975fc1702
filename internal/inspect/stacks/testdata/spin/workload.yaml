program: .
nodes: 1
workload: {program: ., args: spin}
