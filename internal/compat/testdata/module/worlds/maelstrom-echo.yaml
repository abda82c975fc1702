{program: ../store, nodes: 2, maelstrom: echo}
