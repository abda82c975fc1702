program: ../store
nodes: {a: {}, b: {}}
maelstrom: {workload: lin-kv, availability: 0.9}
