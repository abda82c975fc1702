# A mistake: payments without an idempotency key. A crash between a charge and its record has the worker charge again.
groups:
  worker: {program: ., args: -role worker -keyless}
  bank: {program: ., args: -role bank}
clients:
  group: worker
  port: 8080
  model: set
  consistency: eventual
  operations:
    add: PUT /payments/{key}-{value}
    read: GET /statements/{key}
  rate: 3
recovery: 2m # retries of what a crash has interrupted
