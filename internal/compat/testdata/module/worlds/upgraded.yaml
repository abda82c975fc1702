# The fields that 23264b7 added for a single program.
program: ./store
module: ..
ldflags: -X main.version=1
nodes: 3
args: -name "two words" -config={"a":1}
filesystem: ext4
independent_nodes: true
allow_panics: true
tolerates: 0
ready: {log: ready}
versions: [HEAD~3, {module: example.com/store@v1.2.0}, ./vault]
rollback: false
spares: 1
spare_args: [-join]
operators:
  join: {effect: join}
clients:
  port: 80
  operations:
    put: PUT /{key}
    get: {request: 'GET /{key}', answer: {json: kvs.0.value, optional: true}}
faults: {long_outages: 10s, exact_timers: true, no_preemption: true, blind: true, density: 50, setup_timeout: 1m}
