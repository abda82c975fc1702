# tools/bench runs these scripts here, with plans that have no faults, and on the host.
command: ./server.sh {address} 5432
setup: ./setup.sh
user: nobody
nodes: 1
settings: {count: 1..1000000}
workload: {command: "./client.sh n1 5432 {count}"}
