# Each committed order reaches Kafka. outbox.yaml@poll=newer polls by "id > last", and skips an order that commits late.
program: .
settings: {poll: all}
groups:
  shop: {args: shop}
  relay: {args: relay, env: {POLL: "{poll}"}}
services:
  postgres: {init: schema.sql}
  kafka:
    topics: {orders: 2}
    pipelines:
      - from: select id from orders
        to: orders
faults: {time: 20s}
recovery: 1m
