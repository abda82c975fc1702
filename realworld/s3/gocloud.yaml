# Logs of numbered blobs, through gocloud.dev/blob.
program: ./libraries
args: -library gocloud
nodes: 2
services:
  s3: {buckets: data}
clients:
  model: lists
  port: 8080
  operations:
    append: POST /{key}/{value}
    read: GET /{key}
