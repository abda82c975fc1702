program: ../store
nodes: 2
maelstrom: {workload: txn-rw-register, consistency: read-committed, availability: total}
