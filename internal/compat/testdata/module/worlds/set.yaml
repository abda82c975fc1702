program: ../store
memory: 65536K
nodes: "2"
clients: {port: 80, model: set, operations: {add: 'POST /{key}/{value}', read: 'GET /{key}'}}
