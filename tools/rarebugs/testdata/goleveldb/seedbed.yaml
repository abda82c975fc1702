# Unmodified goleveldb under the default faults. Its bug is in the first start, so it needs no clients.
program: ../../../../realworld/engines/goleveldb
nodes: 1
output:
  - {match: "^cannot open", never: the store opens}
faults: {time: 6s, no_preemption: true}
