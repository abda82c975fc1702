# A threaded key-value server on Rust's standard library. Build it first: make realworld/rust/server
command: ./server {address}:8080
nodes: 1
clients:
  port: 8080
  operations:
    get: GET /{key}
    put: PUT /{key}/{value}
