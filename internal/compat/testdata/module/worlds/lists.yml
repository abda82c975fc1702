program: ../store
memory: 64 MB
nodes: 2
clients: {port: 80, model: lists, operations: {append: 'POST /{key}', read: 'GET /{key}'}}
