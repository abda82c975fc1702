# The fields that 23264b7 added for systems of several programs.
x-common: &common {LEVEL: debug}
filesystem: posix
allow_panics: [{match: a, excuse: disk}, {match: b}]
settings: {batch: 1..64, sync: [always, never], timeout: 1s..100ms}
groups:
  store:
    program: ./store
    module: ..
    tags: one
    ldflags: -X main.version=1
    memory: 64MiB
    nodes: 3
    args: -id {index} -peers {peers:{name}:7000} -all '{members:{name}|;}' {batch} {sync} {timeout}
    env: *common
    files: {/etc/store.conf: set.yaml}
    output: [{match: leads, role: leader}]
    ready: {port: 7000}
    tolerates: 1
    spares: 2
    spare_args: -join
    versions: [v1.2.0, example.com/store@v1.3.0, {program: ./store, revision: HEAD~3, args: -new, env: {NEW: 1}}]
    rollback: false
    faults: {with: [wipe], without: [pause]}
  app:
    program: ../store
    nodes: {front: {delay: 1s}, back: {program: ../vault}}
    args: -store {store:{name}:7000}
    after: store
    ready: {log: ready}
    upgrade: ../vault
    independent_nodes: true
    faults: {only: [kill, pause]}
  monitor: {program: ../store, faults: none, after: [store, app], tolerates: minority}
operators:
  join:
    group: store
    request: POST /members/{name}
    header: {X-Via: "{via}"}
    body: "{address}"
    port: 7001
    timeout: 2s
    done: 409
    refused: [503]
    effect: join
    start: after
    non_voter: true
  promote: {group: store, client: true, effect: promote}
  demote: {group: store, client: true, effect: demote}
  remove: {group: store, client: true, effect: remove, to: any}
  replace: {group: store, effect: replace, remove: remove, join: join}
  reload: {group: app, signal: HUP, max_count: 5}
clients:
  group: app
  program: ../vault
  args: client
  env: *common
  faults: [kill]
  model: [keys, lock]
  operations: [keys.get, put, acquire, renew, release]
  consistency: [session, linearizable]
  sessions: client
  lease: 800ms
  count: 2
  rate: 10
  keys: 3
