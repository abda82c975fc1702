# Both SDKs, with both kinds of addressing, share one linearizable set of keys.
program: ./libraries
nodes:
  aws1: {args: -library aws}
  aws2: {args: -library aws -virtual-host}
  minio1: {args: -library minio}
  minio2: {args: -library minio -virtual-host}
services:
  s3: {buckets: data, min_part_bytes: 1000, tls: true}
output:
  - {match: 'complete: aws, virtual host false', fact: AWSPathRoundTrip}
  - {match: 'complete: aws, virtual host true', fact: AWSHostRoundTrip}
  - {match: 'complete: minio, virtual host false', fact: MinioPathRoundTrip}
  - {match: 'complete: minio, virtual host true', fact: MinioHostRoundTrip}
  - {match: '(?i)StatusCode: 400|not match|mismatch|not implemented|declared length', never: the store and the SDKs agree on the protocol}
clients:
  port: 8080
  operations:
    get: GET /{key}
    put: PUT /{key}/{value}
    cas: POST /{key}/{old}/{value}
    delete: DELETE /{key}
