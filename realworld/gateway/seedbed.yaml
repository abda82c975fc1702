# A canary release behind a gateway. The service reads through a cache, which is invalidated from the store's log.
env: {INVALIDATION: log}
settings:
  canary_percent: 10..50
  rate_limit: [100, 10]
groups:
  store: {program: ./store, ready: {port: 8080}}
  cache: {program: ./cache, after: store, ready: {port: 6379}}
  stable: {program: ./service/v1, upgrade: ./service/v2, nodes: 2, after: cache, independent_nodes: true}
  canary: {program: ./service/v2, after: cache}
  gateway:
    program: ./gateway
    files: {/etc/gateway.json: gateway.json}
    output:
      - {match: over the rate limit, fact: Limited}
      - {match: keeping the old configuration, never: each configuration can be loaded}
operators:
  shift: {group: gateway, request: POST /admin/shift}
  reload: {group: gateway, signal: HUP}
clients:
  group: gateway
  port: 8080
  count: 8
  rate: 20
  keys: 12
  consistency: eventual
  refused: 429
  operations:
    put: PUT /keys/{key}
    get: GET /keys/{key}
faults:
  time: 15s
  without: [crash] # with single nodes in a row, few requests would succeed; restart and kill remain
  with: [kill]
