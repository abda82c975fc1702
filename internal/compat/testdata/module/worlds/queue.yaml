program: ../store
nodes: 1
upgrade: v1.2.0
allow_panics: {excuse: disk}
clients:
  port: 80
  model: queue
  consistency: at-least-once
  operations:
    enqueue: POST /{key}
    dequeue: {request: 'DELETE /{key}', answer: {regexp: 'value=(\w*)'}}
faults: {ignore_setup: true}
