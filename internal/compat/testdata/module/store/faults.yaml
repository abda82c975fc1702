program: .
args: durable
nodes: 3
faults:
  with: [backlog, sync_error, journal_error, disk_full, bit_rot, misdirected_write, read_error, wipe, crash]
  without: [restart, rolling_restart, stop, pause, partition, isolate, bridge, ring, clog, swizzle_clog, lossy, duplicating, reordering,
    slow, heavy_tail, flaky, clock_drift, clock_jump, clock_freeze, lose_unsynced, torn_write, slow_disk]
  time: 3s
  calm: 500ms
