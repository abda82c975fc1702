# A threaded key-value server on Python's standard library.
command: ./server.py {address}
nodes: 1
clients:
  port: 8080
  operations:
    get: GET /{key}
    put: PUT /{key}
