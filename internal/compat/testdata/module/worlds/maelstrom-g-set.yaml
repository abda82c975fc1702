{program: ../store, nodes: 2, maelstrom: g-set}
