{program: ../store, nodes: 2, maelstrom: g-counter}
