{program: ../store, nodes: 2, maelstrom: txn-rw-register}
