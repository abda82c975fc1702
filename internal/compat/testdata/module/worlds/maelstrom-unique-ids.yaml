{program: ../store, nodes: 2, maelstrom: unique-ids}
