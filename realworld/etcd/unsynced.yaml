# Three etcd servers that do not sync what they have acknowledged.
program: .
nodes: 3
args: >-
  --unsafe-no-fsync --name {name} --data-dir /data --quota-backend-bytes 67108864
  --listen-client-urls http://{address}:2379 --advertise-client-urls http://{name}:2379
  --listen-peer-urls http://{address}:2380 --initial-advertise-peer-urls http://{name}:2380
  --initial-cluster n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
env: {ETCD_UNSUPPORTED_ARCH: wasm}
output:
  - {match: became leader at term, role: leader}
clients:
  program: ./client
  operations: [get, put, delete, cas]
faults:
  calm: 10s # the first election needs all three servers
