{program: ../store, nodes: 2, maelstrom: txn-list-append}
