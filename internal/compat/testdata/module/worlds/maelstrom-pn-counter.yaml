{program: ../store, nodes: 2, maelstrom: pn-counter}
