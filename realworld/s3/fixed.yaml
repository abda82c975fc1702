program: ./journal
args: -fixed
nodes: 2
services:
  s3: {buckets: journal}
clients:
  model: lists
  port: 8080
  refused: 503
  operations:
    append: POST /{key}/{value}
    read: GET /{key}
