# The program's own assertions are the checks, so there are no clients.
program: .
nodes: 1
faults: {time: 3s}
