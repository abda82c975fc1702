# The workload computes, since a run fails unless its workload succeeds.
program: .
nodes: 1
args: idle
workload: {program: .}
