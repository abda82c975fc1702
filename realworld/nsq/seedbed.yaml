# NSQ delivers each message at least once, provided that nsqd only shuts down cleanly. So nothing here kills it or crashes its machine.
program: github.com/nsqio/nsq/apps/nsqd
nodes: 1
args: -mem-queue-size {memory} -max-bytes-per-file {file_size} -sync-every {sync_every} -msg-timeout 2s
settings:
  memory: [10000, 2, 0]
  file_size: [104857600, 200]
  sync_every: [2500, 1]
clients:
  program: ./client
  model: queue
  consistency: at-least-once
  keys: 2
  rate: 20
  faults: [partition, isolate, clog, lossy, slow, flaky]
faults:
  time: 10s
  with: [stop, stop]
  without: [crash, kill, rolling_restart, lose_unsynced, torn_write]
  all_end: true
