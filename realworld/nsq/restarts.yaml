# seedbed.yaml with busier clients and a healthy network, so that more shutdowns meet a message in transit.
program: github.com/nsqio/nsq/apps/nsqd
nodes: 1
args: -mem-queue-size {memory} -msg-timeout 2s
settings:
  memory: [10000, 0]
clients: {program: ./client, model: queue, consistency: at-least-once, keys: 2, count: 12, rate: 60}
faults:
  time: 5s
  with: [stop, stop, stop]
  without: [crash, kill, rolling_restart, lose_unsynced, torn_write, slow_disk, partition, isolate, bridge, ring, clog, swizzle_clog,
    lossy, duplicating, reordering, slow, heavy_tail, flaky, clock_drift, clock_jump, clock_freeze]
  all_end: true
