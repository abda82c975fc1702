program: .
nodes:
  n1: {}
  n2: {args: -primary n1:9000}
clients:
  program: ./client
  operations: [get, put]
  consistency: eventual
