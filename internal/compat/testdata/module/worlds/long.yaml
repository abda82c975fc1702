---
# Every field, in its long form.
program: ../store
tags: [one, two]
args: [-id, "{name}", -listen, "{address}:80", two words, 7]
env: &common {NAME: "{name}", LEVEL: 3, DEBUG: true, EMPTY: ""}
files: {/etc/store.conf: long.yaml, relative.conf: short.yaml}
memory: 256MiB
nodes:
  first: {args: [-bootstrap], env: {ROLE: first}, delay: 1.5s}
  second:
    args: -join  first
  third: {}
  fourth:
restart: boot
output:
  - {match: 'leader of term (\d+)', fact: BecameLeader, role: leader, one_node: one leader a term}
  - {match: corrupt, never: nothing is corrupt, excuse: disk}
  - {match: '(?i)stepping down', never: no leader gives up, excuse: majority}
clients:
  port: 8080
  model: keys
  operations:
    get: {request: 'GET /keys/{key}', header: {Accept: text/plain, X-Key: '{key}'}, answer: '{key}={value};'}
    put: {request: 'PUT /keys/{key}', body: '{"value": "{value}"}'}
    append: POST /keys/{key}?add={value}
    delete: DELETE /keys/{key}
    cas:
      request: POST /keys/{key}/swap
      header: {If-Match: '{old}'}
      body: |
        {old} {value}
  refused: [421, 503]
  absent: [404, 412]
  timeout: 750ms
workload:
  program: ../store
  args: [workload, -rounds, 3]
  env: {<<: *common, LEVEL: 4}
faults:
  with: [sync_error, journal_error, disk_full, bit_rot, misdirected_write, read_error, wipe, backlog]
  without: [clock_jump, stop, torn_write]
  time: 1m30s
  calm: 5s
  all_end: true
  lying_sync: yes
recovery: 2m
