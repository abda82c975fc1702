{program: ../store, nodes: 2, maelstrom: lin-kv}
