# The logs of gocloud.yaml fail on a store that is weaker than S3.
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
faults: {with: [s3_stale_listing, s3_ignored_conditions]}
