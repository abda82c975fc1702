# A worker that runs payments as workflows, and the bank that it asks. An account's statement is a set of payments: a double charge is a
# duplicated element, and a payment that never completes is a lost one.
groups:
  worker: {program: ., args: -role worker}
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
