program: ../store
nodes: 1
workload: {program: ../store, history: register, consistency: sequential}
