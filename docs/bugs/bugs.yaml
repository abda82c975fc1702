# The bugs that seedbed has found, in the table's order. After a change: go run ./tools/bugs table
# README.md defines the table's columns. Omit whatever is unknown.
#
# name        names the plan ../plans/found/NAME.json, its variants NAME.*.json, and an open bug's report open/NAME.md
# known       the URL of an upstream description; without one the bug is new, and may have a related URL
# breaks      for a new bug that counts: the documented guarantee, the URL of its source, and the trigger on default Linux
# hardening   for any other new finding: why it does not count. Both fields are model-labelled
# fixed_in    the fixed version; page then links to the description, and clean counts the seeds swept on that version
# spec        a cluster spec below realworld, without ".yaml", or a scenario of realworld/etcdraft
# with        MODULE:VERSION, if the spec's go.mod has another release
# fixed_spec  a scenario below realworld that has the fix; by default spec, with the module of "with" at fixed_in
# spec_first  yes or no, with its evidence
# failure     a regular expression for the plan's "--- FAIL" line
# signature   one for the signature of a sweep's finding, if that differs
# cause       one for the output of "seedbed explain", with single spaces and without times; it tells bugs with one failure apart
# first_find  as printed by: go run ./tools/bugs measure NAME. Its sweep marks other seeds: plain or 9fc9850;
#             estimated marks a CPU time that was derived from the mean cost of a seed, and exceeded one in which measure found nothing
# native      a test below realworld, with the build tag bugs, that fails with "BUG:"; spaces separate several
#
# realworld/etcdraft/found builds and sweeps the releases of etcd's Raft, and supplies their failure, first_find and clean.

- name: badger-compaction
  project: Badger
  title: a failed compaction deletes data
  version: v4.9.6
  spec: engines/badger
  spec_first: yes
  evidence: spec in 47ed1c61, cause in d3447933
  failure: 'keys: linearizable.*get . returned absent'
  cause: '\.sst failed: no space left on device .*subcompact.* then: remove \S+\.sst .*runCompactDef'
  signature: 'keys: linearizable'
  first_find: {seed: 10, cpu_s: 19.8}
  native: {dir: engines/native, test: TestBadgerCompaction}
  breaks:
    guarantee: transactions are ACID
    source: https://github.com/dgraph-io/badger/blob/v4.9.6/README.md?plain=1#L19
    trigger: one failure to create a file

- name: etcd-snapshot-rename-lost
  project: etcd
  title: a member silently loses a snapshot's writes
  version: v3.7.4
  related: https://github.com/etcd-io/etcd/pull/22314
  spec: etcd/seedbed
  spec_first: yes
  evidence: spec in 6745abc6, cause in 50332355
  failure: 'strict serializable.*incompatible order'
  breaks:
    guarantee: completed operations are durable and strictly serializable
    source: https://etcd.io/docs/current/learning/api_guarantees/
    trigger: a power failure just after a snapshot arrives

- name: bbolt-killed-commit
  project: bbolt
  title: corruption after a kill and then a power failure
  version: v1.5.1
  related: https://github.com/etcd-io/bbolt/issues/233
  spec: raftkv/members
  spec_first: yes
  evidence: spec in 26d06018, cause in 0f1f3ab4
  failure: 'panic: invalid page type'
  native: {dir: engines/native, test: TestBoltKilledCommit}
  breaks:
    guarantee: a crash only rolls back unfinished transactions
    source: https://github.com/etcd-io/bbolt/blob/v1.5.1/doc.go#L10
    trigger: a kill, then a power failure on a device that reorders unsynced writes

- name: bbolt-failed-sync
  project: bbolt
  title: corruption after a failed fsync
  version: v1.5.1
  related: https://github.com/etcd-io/bbolt/issues/233
  spec: raftkv/steady
  spec_first: yes
  evidence: spec in a12da35f, cause in 03a2e3c8
  failure: 'panic: invalid page type'
  cause: 'sync data/raft.db failed: input/output error[^←]*← Tx.writeMeta .*it panics'
  signature: 'no database is corrupted'
  first_find: {seed: 30, sweep: plain, cpu_s: 80.7, exceeded: true}
  native: {dir: engines/native, test: TestBoltFailedSync}
  breaks:
    guarantee: a crash only rolls back unfinished transactions
    source: https://github.com/etcd-io/bbolt/blob/v1.5.1/doc.go#L10
    trigger: an I/O error, a further commit, and a power failure

- name: badger-failed-sync
  project: Badger
  title: a write is acknowledged despite a failed fsync
  version: v4.9.6
  spec: engines/badger
  spec_first: yes
  evidence: spec in 47ed1c61, cause in b48cdfd6
  failure: 'keys: linearizable.*returned "damaged \(0 bytes\)'
  cause: 'sync \S+\.vlog failed: .*Error while curlf sync.* at badger.valueLog.write'
  signature: 'phantom read|strict serializable'
  first_find: {seed: 24, cpu_s: 37.7}
  native: {dir: engines/native, test: TestBadgerFailedSync}
  breaks:
    guarantee: with `SyncWrites`, writes survive a hard reboot
    source: https://github.com/dgraph-io/badger/blob/v4.9.6/options.go#L375
    trigger: an I/O error, then a power failure

- name: badger-missing-table
  project: Badger
  title: unopenable after a failed manifest fsync
  version: v4.9.6
  related: https://github.com/dgraph-io/badger/issues/1291
  spec: engines/badger
  spec_first: yes
  evidence: spec in 47ed1c61, cause in b48cdfd6
  failure: 'file does not exist for table'
  cause: 'sync \S+/MANIFEST failed: .*remove \S+\.sst'
  first_find: {seed: 20, sweep: 9fc9850, cpu_s: 188.0, exceeded: true}
  native: {dir: engines/native, test: TestBadgerMissingTable}
  breaks:
    guarantee: transactions are ACID
    source: https://github.com/dgraph-io/badger/blob/v4.9.6/README.md?plain=1#L19
    trigger: one I/O error

- name: rosedb-wal-torn-write
  project: RoseDB WAL
  title: entries after a torn write are lost
  version: v1.3.8
  spec: engines/rosedb
  spec_first: yes
  evidence: the spec of all engines in aaf59e40, cause in 4e3e6fa3
  failure: 'keys: linearizable.*get . returned "v[0-9]+"'
  cause: '\d+\.SEG: .*unsynced bytes lost.* written at wal\.'
  signature: 'keys: linearizable|slice bounds|readInternal'
  first_find: {seed: 9, cpu_s: 9.9}
  native: {dir: engines/native, test: TestRoseDBTornWrite}
  hardening: Recovery from a torn tail is not documented. The reader reports the bad checksum, and the caller can skip the segment.

- name: rosedb-wal-joined-entries
  project: RoseDB WAL
  title: two entries are read as one
  version: v1.3.8
  spec: engines/rosedb
  spec_first: yes
  evidence: spec in 4e3e6fa3, cause in 28afa731
  failure: 'nobody wrote this'
  cause: 'write \S+\.SEG: .*failed: no space left on device.* at wal\.'
  first_find: {seed: 675, sweep: 9fc9850}
  native: {dir: engines/native, test: TestRoseDBJoinedEntries}
  breaks:
    guarantee: with `Sync`, each write is durable
    source: https://github.com/rosedblabs/wal/blob/v1.3.8/options.go#L21
    trigger: a write that is cut at a 32 KiB boundary

- name: pebble-empty-checkpoint
  project: Pebble
  title: a checkpoint has an empty manifest
  version: v2.1.7
  spec: pebble/seedbed
  spec_first: yes
  evidence: spec in 34a42fd0, cause from its findings
  failure: 'open checkpoint.*malformed manifest'
  first_find: {seed: 110, cpu_s: 103.4}
  native: {dir: pebble/native, test: TestCheckpointAfterKilledOpen}
  breaks:
    guarantee: a checkpoint is a snapshot of the database, with its manifest
    source: https://github.com/cockroachdb/pebble/blob/v2.1.7/checkpoint.go#L133
    trigger: a kill

- name: pebble-failed-open-panics
  project: Pebble
  title: a failed Open crashes the process
  version: v2.1.7
  spec: pebble/panics
  spec_first: no
  evidence: a sweep of pebble/seedbed listed the panic as allowed, and this stricter spec came afterwards
  failure: 'element has outstanding references'
  signature: 'panic in genericcache'
  first_find: {seed: 24, cpu_s: 31.8}
  native: {dir: pebble/native, test: TestFailedOpenPanics}
  hardening: "`Open` fails either way, and no data is lost. Its documentation does not rule out a panic after a disk error."

- name: pebble-blob-abort
  project: Pebble
  title: a failed write of a blob file panics
  version: v2.1.7
  known: https://github.com/cockroachdb/pebble/pull/6129
  spec: pebble/panics
  spec_first: no
  evidence: a sweep of pebble/seedbed listed the panic as allowed, and this stricter spec came afterwards
  failure: 'no program panics.*nil pointer dereference'
  signature: 'fileBufferedWritable..Abort'
  first_find: {seed: 19, cpu_s: 21.5}
  native: {dir: pebble/native, test: TestBlobWriterPanics}

- name: pebble-marker-lost
  project: Pebble
  title: all tables are deleted after a marker is lost (not on ext4)
  version: v2.1.7
  related: https://github.com/cockroachdb/pebble/pull/5381
  spec: pebble/seedbed
  spec_first: yes
  evidence: spec in 34a42fd0, cause from its findings
  failure: 'transactions are strict serializable'
  signature: 'keys: linearizable'
  first_find: {seed: 25, cpu_s: 28.8}
  native: {dir: pebble/native, test: TestMarkerLost}
  hardening: It needs reordered directory operations, which ext4 rules out.

- name: raft-wal-sealed
  project: raft-wal
  title: appends fail after a restart during rotation or truncation
  version: v0.4.2
  spec: engines/raftwal
  spec_first: yes
  evidence: spec in 6e057ae9, cause in 21f87466
  failure: 'segment is sealed'
  first_find: {seed: 1, cpu_s: 2.4}
  native: {dir: engines/native, test: TestRaftWALSealed TestRaftWALSealedByTruncation}
  breaks:
    guarantee: recovery handles a crash between a seal and its metadata update
    source: https://github.com/hashicorp/raft-wal/blob/v0.4.2/README.md?plain=1#L328
    trigger: a kill, or `Close`

- name: raft-self-demotion
  project: hashicorp/raft
  title: no leader is elected after the leader demotes itself
  version: v1.8.0
  related: https://github.com/hashicorp/raft/issues/524
  spec: raftkv/full
  with: raft:v1.8.0,hashicorp/go-metrics:v0.5.4
  spec_first: yes
  evidence: spec in 6a9024d8, cause in the commit that added this entry
  failure: 'clients are served.*n1: 503[^;]*; n2: 503[^;]*; n3: 503'
  first_find: {seed: 1294, cpu_s: 763, estimated: true}
  native: {dir: raftkv/native, test: TestLeaderDemotesItself}
  breaks:
    guarantee: three servers tolerate one failure
    source: https://github.com/hashicorp/raft/blob/v1.8.0/README.md?plain=1#L112
    trigger: lost messages during two membership changes

- name: nats-shutdown-drops-consumers
  project: NATS
  title: a shutdown during recovery deletes durable consumers
  version: v2.15.3
  related: https://github.com/nats-io/nats-server/pull/7699
  spec: nats/full
  spec_first: yes
  evidence: found by seed 231 of the campaign on v2.15.4, with the client and faults of 38bfbeb0
  failure: 'clients are served.*consumer not found'
  first_find: {cpu_s: 1280, estimated: true}
  native: {dir: nats/native, test: TestShutdownDuringRecovery}
  breaks:
    guarantee: a durable consumer stays until it is deleted
    source: https://github.com/nats-io/nats.docs/blob/02c7b9f10219c683cee7f05075a062fa6665b08c/nats-concepts/jetstream/consumers.md
    trigger: a kill, then SIGTERM

- name: nats-drained-queue
  project: NATS
  title: a drained work queue has no leader after a power failure
  version: v2.15.3
  related: https://github.com/nats-io/nats-server/issues/5412
  spec: nats/full
  spec_first: yes
  evidence: found by seed 200 of the campaign on v2.15.4, with the spec and server of 38bfbeb0
  failure: 'clients are served.*no response from stream'
  first_find: {cpu_s: 1110, estimated: true}
  native: {dir: nats/native, test: TestDrainedQueue}
  breaks:
    guarantee: a cluster operates while it has a quorum, also after a complete restart
    source: https://github.com/nats-io/nats.docs/blob/0524c486f8f031384f2376cabe238b5b0e026514/running-a-nats-service/configuration/clustering/jetstream_clustering/README.md
    trigger: power failures of all replicas before writeback

- name: nats-no-leader
  project: NATS
  title: no leader with two servers of three
  version: v2.15.3
  related: https://github.com/nats-io/nats-server/pull/7040
  spec: nats/seedbed
  spec_first: yes
  evidence: spec in ab422651, cause in 2ed4830f
  failure: 'clients are served.*no response from stream'
  first_find: {seed: 678, sweep: 9fc9850}
  breaks:
    guarantee: a cluster operates while it has a quorum
    source: https://github.com/nats-io/nats.docs/blob/0524c486f8f031384f2376cabe238b5b0e026514/running-a-nats-service/configuration/clustering/jetstream_clustering/README.md
    trigger: crashes and partitions; shown only in the simulator

- name: prometheus-repair-loses-segment
  project: Prometheus WAL
  title: an interrupted repair loses a whole segment
  version: v0.316.0
  related: https://github.com/prometheus/prometheus/issues/6080
  spec: prometheus/seedbed
  spec_first: no
  evidence: the spec was written after reading the package
  failure: 'keys: linearizable.*returned absent'
  first_find: {seed: 62, cpu_s: 30.1}
  native: {dir: prometheus/native, test: TestRepairLosesSegment}
  breaks:
    guarantee: a repair discards the data after the corruption
    source: https://github.com/prometheus/prometheus/blob/v0.316.0/tsdb/wlog/wlog.go#L398
    trigger: a full disk or a crash during a repair

- name: prometheus-repair-leaves-gap
  project: Prometheus WAL
  title: unopenable after an interrupted repair
  version: v0.316.0
  related: https://github.com/prometheus/prometheus/issues/6080
  spec: prometheus/seedbed
  spec_first: no
  evidence: the spec was written after reading the package
  failure: 'segments are not sequential'
  first_find: {seed: 25, cpu_s: 16.0}
  native: {dir: prometheus/native, test: TestRepairLeavesGap}
  hardening: "`Repair` is documented as an attempt, and the manual tells operators to remove corrupt files. No further data is lost."

- name: prometheus-checkpoint-failed-sync
  project: Prometheus WAL
  title: a checkpoint is published despite a failed fsync
  version: v0.316.0
  related: https://github.com/prometheus/prometheus/issues/7530
  spec: prometheus/seedbed
  spec_first: no
  evidence: the spec was written after reading the package
  failure: 'read checkpoint: corruption'
  first_find: {seed: 15, cpu_s: 10.3}
  native: {dir: prometheus/native, test: TestCheckpointIgnoresFailedSync}
  breaks:
    guarantee: the log protects recent samples from crashes
    source: https://github.com/prometheus/prometheus/blob/v0.316.0/docs/storage.md?plain=1#L23
    trigger: an I/O error, then a reboot

- name: prometheus-torn-record
  project: Prometheus WAL
  title: a torn record passes replay but fails checkpoints
  version: v0.316.0
  related: https://github.com/prometheus/prometheus/issues/18552
  spec: prometheus/seedbed
  spec_first: no
  evidence: the spec was written after reading the package
  failure: 'create checkpoint: read segments: corruption'
  first_find: {seed: 390, cpu_s: 148, estimated: true}
  native: {dir: prometheus/native, test: TestTornRecordBlocksCheckpoints}
  hardening: The plan cuts a write inside a block. A full ext4 disk does not, and the alignment that it would need was not reproduced.

- name: prometheus-record-with-hole
  project: Prometheus WAL
  title: a record with missing pages passes as intact
  version: v0.316.0
  spec: prometheus/seedbed
  spec_first: no
  evidence: the spec was written after reading the package
  failure: 'valid checksum: invalid size'
  first_find: {seed: 1350, cpu_s: 510, estimated: true}
  native: {dir: prometheus/native, test: TestRecordWithHole}
  hardening: Such a hole was never observed on a real file system, and Prometheus repairs a record that it cannot decode.

- name: nsq-exit-hangs
  project: NSQ
  title: nsqd hangs on SIGTERM
  version: v1.3.0
  related: https://github.com/nsqio/nsq/pull/1198
  spec: nsq/seedbed
  spec_first: yes
  evidence: spec in f4a5f768, cause in the next commit
  failure: 'clients are served.*connection refused'
  first_find: {seed: 54, cpu_s: 19.1}
  native: {dir: nsq/native, test: TestExitHangs}
  breaks:
    guarantee: SIGTERM shuts nsqd down cleanly, and persists its messages
    source: https://github.com/nsqio/nsqio.github.io/blob/379c3b493cd08dd868d4adb27274883267f7065d/_posts/2012-01-01-design.md?plain=1#L153
    trigger: a slow client

- name: nsq-duplicate-stalls
  project: NSQ
  title: a duplicate message stalls a consumer
  version: v1.3.0
  related: https://github.com/nsqio/nsq/issues/1146
  spec: nsq/seedbed
  spec_first: yes
  evidence: spec in f4a5f768, cause from its findings
  failure: 'clients are served.*/stats'
  first_find: {seed: 1232, cpu_s: 295, estimated: true}
  native: {dir: nsq/native, test: TestDuplicateStallsConsumer}
  hardening: It needs an unclean exit, which the delivery guarantee excludes. No message is lost, and reconnecting ends the stall.

- name: nsq-producer-hangs
  project: go-nsq
  title: Publish blocks forever
  version: v1.1.0
  related: https://github.com/nsqio/go-nsq/issues/130
  spec: nsq/seedbed
  spec_first: yes
  evidence: spec in f4a5f768, cause in the next commit
  failure: 'clients are served.*has not returned'
  first_find: {seed: 446, cpu_s: 104, estimated: true}
  native: {dir: nsq/native, test: TestProducerHangs}
  breaks:
    guarantee: a producer reconnects when it publishes
    source: https://github.com/nsqio/go-nsq/blob/v1.1.0/producer.go#L25
    trigger: a closed connection, and a race

- name: dragonboat-tan-index
  project: Dragonboat
  title: Tan's index outlives the log that it points to
  version: "1687904"
  spec: dragonboat/seedbed
  spec_first: yes
  evidence: spec in f4a5f768, cause in the next commit
  failure: 'failed to get term, entry unavailable'
  first_find: {seed: 58, cpu_s: 65, estimated: true}
  native: {dir: dragonboat/native, test: TestTanIndex}
  hardening: Tan is experimental and not the default, and the tested commits are from the unstable development branch.

- name: watermill-handler-outlives
  project: Watermill
  title: a handler runs after the router has closed
  version: v1.5.3
  related: https://github.com/ThreeDotsLabs/watermill/issues/446
  spec: watermill/seedbed
  spec_first: no
  evidence: the check was written after we suspected the race from reading Close
  failure: 'a handler outlives the router'
  first_find: {seed: 4042, cpu_s: 629, estimated: true}
  native: {dir: watermill/native, test: TestHandlerOutlivesRouter}
  breaks:
    guarantee: "`Close` waits for all handlers"
    source: https://github.com/ThreeDotsLabs/watermill/blob/v1.5.3/docs/content/docs/messages-router.md?plain=1#L76
    trigger: a race

- name: workflows-dirty-database
  project: go-workflows
  title: a crash during the first start blocks all later starts
  version: v1.2.0
  related: https://github.com/golang-migrate/migrate/issues/282
  spec: workflows/seedbed
  spec_first: yes
  evidence: spec in a821d1d6, cause in d3447933
  failure: 'Dirty database version'
  first_find: {seed: 132, cpu_s: 196.3}
  hardening: By design, golang-migrate leaves an interrupted migration to the operator. The database is still empty.

- name: goleveldb-current-lost
  project: goleveldb
  title: unopenable after fsync errors in two starts
  version: 126854a
  spec: engines/goleveldb
  spec_first: yes
  evidence: spec in aaf59e40, cause in 4c37c299
  failure: 'entry point either missing'
  cause: 'then: remove \S+/MANIFEST-\d+.*newManifest.*sync \S+/CURRENT.bak failed: .*setMeta'
  first_find: {seed: 335, sweep: 9fc9850}
  native: {dir: engines/native, test: TestLevelDBCurrentLost}
  hardening: It needs a file system that stays writable after a directory's fsync fails, which was not shown for ext4. No data is lost.

- name: goleveldb-first-start
  project: goleveldb
  title: unopenable after a crash during the first start
  version: 126854a
  spec: engines/goleveldb
  spec_first: yes
  evidence: spec in 6e057ae9, cause in 4c37c299
  failure: 'entry point either missing'
  cause: '(MANIFEST|CURRENT).*newManifest'
  first_find: {seed: 646, sweep: 9fc9850}
  native: {dir: engines/native, test: TestLevelDBFirstStart}
  hardening: The check is deliberate, the documented recovery works, and the database is still empty.

- name: litestream-own-lease
  project: Litestream
  title: a caller is refused by its own lease
  version: v0.5.18
  spec: s3/litestream-own-lease
  spec_first: no
  evidence: the spec's assertion states the cause
  failure: 'not refused because of its own lease'
  first_find: {seed: 2, cpu_s: 7.6}
  native: {dir: s3/native, test: TestOwnLease}
  hardening: No guarantee covers the case. Mutual exclusion holds, the lease expires, and no command calls this code.

- name: badger-empty-file
  project: Badger
  title: an empty file after a crash
  version: v4.9.6
  known: https://github.com/dgraph-io/badger/issues/2207
  spec: engines/badger-once
  spec_first: no
  evidence: the spec exists to omit the workaround of 007db417
  failure: 'while opening memtables.*Create a new file'
  cause: '\d+\.mem.*openMemTable'
  signature: 'while opening memtables'
  first_find: {seed: 2, cpu_s: 11.3}
  native: {dir: engines/native, test: TestBadgerEmptyFile}

- name: bbolt-first-start
  project: bbolt
  title: unopenable after a power failure during the first start
  version: v1.5.1
  known: https://github.com/etcd-io/etcd/issues/16596
  spec: engines/bbolt
  spec_first: yes
  evidence: spec in 6e057ae9, cause in 03a2e3c8
  failure: 'invalid database'
  first_find: {cpu_s: 396.6, exceeded: true}
  native: {dir: engines/native, test: TestBoltFirstStart}

- name: read-alone
  project: etcd Raft
  title: a single-member group serves stale reads after a restart
  version: v3.7.0
  known: https://github.com/etcd-io/raft/pull/105
  spec: etcdraft/alone
  spec_first: no
  evidence: the scenario exists to omit the workaround
  native: {dir: etcdraft/native, test: TestSingleMemberRead}

- name: leader-abdicates
  project: etcd Raft
  title: no leader is elected after the leader demotes itself
  version: v3.7.0
  known: https://github.com/etcd-io/etcd/issues/12359
  spec: etcdraft/abdication
  spec_first: no
  evidence: the scenario exists to omit the workaround (06b0b42c)

- name: franz-go-commit-reported-aborted
  project: franz-go
  title: a successful commit is reported as aborted
  version: v1.22.3
  known: https://github.com/twmb/franz-go/blob/v1.22.3/CHANGELOG.md
  spec: kafka/rewind
  spec_first: yes
  evidence: found with the invoices spec of 4f912c78, which rewind preserves; cause in e24f10b8
  failure: 'no record takes effect twice'
  first_find: {cpu_s: 30.6, exceeded: true}
  native: {dir: kafka/native, test: TestCommitReportedAborted}

- name: raft-follower-forgotten
  project: hashicorp/raft
  title: the leader stops replicating to a follower
  version: v1.7.3
  known: https://github.com/hashicorp/raft/issues/612
  spec: raftkv/steady
  spec_first: no
  evidence: the spec omits crashes, which clear the stall (a12da35f)
  failure: 'clients are served.*503 node is not the leader'
  cause: 'sync data/raft.db failed: .*StoreLogs .*failed to append to logs.*goroutine waits .* at raft.netPipeline.AppendEntries'
  first_find: {seed: 114, cpu_s: 42.1}

- name: raft-snapshot-ignored
  project: hashicorp/raft
  title: a follower rejects the entries after its snapshot
  version: v1.8.0
  known: https://github.com/hashicorp/raft/issues/205
  spec: raftkv/full
  with: raft:v1.8.0,hashicorp/go-metrics:v0.5.4
  spec_first: yes
  evidence: spec in 6a9024d8, cause in the commit that added this entry
  failure: 'clients are served.*i/o timeout'
  first_find: {seed: 1349, cpu_s: 796, estimated: true}
  native: {dir: raftkv/native, test: TestFollowerIgnoresItsSnapshot}

- name: memberlist-lost-broadcast
  project: memberlist
  title: a broadcast is lost
  version: v0.7.0
  known: https://github.com/hashicorp/memberlist/pull/263
  spec: memberlist/older/seedbed
  spec_first: no
  evidence: the spec disables the repair that hides the loss (8944aa9d)
  failure: 'the replicas did not converge'
  signature: 'divergence'
  first_find: {seed: 20, cpu_s: 3.4}
  native: {dir: memberlist/older/native, test: TestLostBroadcast}

- name: pebble-manifest-lost
  project: Pebble
  title: the marker names a manifest that was lost (not on ext4)
  version: v2.1.7
  known: https://github.com/cockroachdb/pebble/pull/5915
  spec: pebble/seedbed
  spec_first: yes
  evidence: spec in 34a42fd0, cause from its findings
  failure: 'could not open manifest file'
  first_find: {seed: 55, cpu_s: 63.4}
  native: {dir: pebble/native, test: TestMarkerWithoutManifest}

- name: pebble-snapshot-loses-key
  project: Pebble
  title: a snapshot changes during a compaction
  version: v2.1.7
  known: https://github.com/cockroachdb/pebble/issues/6085
  spec: pebble/seedbed
  spec_first: yes
  evidence: spec in 34a42fd0, cause from its finding
  failure: 'a snapshot changed during a compaction'
  first_find: {seed: 65, cpu_s: 64.5}

- name: tidwall-wal-torn-write
  project: tidwall/wal
  title: phantom entries after a torn write
  version: v1.2.1
  known: https://github.com/tidwall/wal/issues/21
  spec: engines/tidwall
  failure: 'nobody wrote this'
  cause: 'unsynced bytes lost.* written at wal.Log.writeBatch'
  signature: 'nobody wrote this|log corrupt'
  first_find: {seed: 5, cpu_s: 4.7}
  native: {dir: engines/native, test: TestTidwallTornWrite}

- name: read-before-commit
  project: etcd Raft
  title: a new leader serves stale reads
  version: v3.1.1
  known: https://github.com/etcd-io/etcd/issues/7331
  fixed_in: v3.1.2
  page: etcd-raft.md#a-new-leader-serves-stale-reads
  spec: etcdraft/kv

- name: pre-vote-old-refusals
  project: etcd Raft
  title: rejections from an earlier election count forever
  version: v3.1.1
  known: https://github.com/etcd-io/etcd/pull/8346
  fixed_in: v3.5.35
  page: etcd-raft.md#rejections-from-an-earlier-election-count-forever
  spec: etcdraft/kv

- name: pre-vote-lower-term
  project: etcd Raft
  title: members with different terms never elect a leader
  version: v3.1.1
  known: https://github.com/etcd-io/etcd/issues/8243
  fixed_in: v3.5.35
  page: etcd-raft.md#members-with-different-terms-never-elect-a-leader
  spec: etcdraft/kv

- name: pre-vote-shorter-log
  project: etcd Raft
  title: a member with a higher term and a shorter log blocks elections
  version: v3.3.27
  known: https://github.com/etcd-io/etcd/issues/8501
  fixed_in: v3.5.35
  page: etcd-raft.md#a-member-with-a-higher-term-and-a-shorter-log-blocks-elections
  spec: etcdraft/kv

- name: acknowledged-too-early
  project: etcd Raft
  title: a single-member group acknowledges writes before they are durable
  version: v3.5.35
  known: https://github.com/etcd-io/etcd/issues/14370
  fixed_in: v3.6.0
  page: etcd-raft.md#a-single-member-group-acknowledges-writes-before-they-are-durable
  spec: etcdraft/server

- name: read-repeated
  project: etcd Raft
  title: a retried ReadIndex confirms unrelated reads
  version: v3.6.0
  known: https://github.com/etcd-io/raft/pull/397
  fixed_in: v3.7.0
  page: etcd-raft.md#a-retried-readindex-confirms-unrelated-reads
  spec: etcdraft/server

- name: etcd-index-before-data
  project: etcd
  title: the applied index is committed before its data
  version: v3.5.2
  known: https://github.com/etcd-io/etcd/commit/66c7aab4d3ac065468a10bb368aa363ca5fce57a
  fixed_in: v3.5.3
  page: etcd.md#the-applied-index-is-committed-before-its-data
  spec: etcd/full
  with: server/v3:v3.5.2
  spec_first: no
  evidence: the fault stall was added after sweeps had missed the bug
  failure: 'logs are linearizable.*inconsistent offsets'
  first_find: {seed: 1009, cpu_s: 4500, estimated: true}

- name: etcd-defragment-reapplies
  project: etcd
  title: entries are applied twice after a defragmentation
  version: v3.5.5
  known: https://github.com/etcd-io/etcd/pull/14685
  fixed_in: v3.5.6
  page: etcd.md#entries-are-applied-twice-after-a-defragmentation
  spec: etcd/full
  with: server/v3:v3.5.5
  spec_first: no
  evidence: the spec was written after reading about the bug
  failure: 'inconsistent offsets|duplicate'
  first_find: {seed: 10, cpu_s: 118.8}

- name: etcd-watch-goes-back
  project: etcd
  title: a watch goes back in time
  version: v3.5.7
  known: https://github.com/etcd-io/etcd/issues/15271
  fixed_in: v3.5.8
  page: etcd.md#a-watch-goes-back-in-time
  spec: etcd/full
  with: server/v3:v3.5.7
  spec_first: no
  evidence: the spec was written after reading about the bug
  failure: 'polls .* starting at offset \d+$'
  signature: 'nonmonotonic poll'
  first_find: {seed: 25, cpu_s: 105, estimated: true}

- name: etcd-early-progress
  project: etcd
  title: a progress notification overtakes events
  version: v3.5.7
  known: https://github.com/etcd-io/etcd/pull/15695
  fixed_in: v3.5.8
  page: etcd.md#a-progress-notification-overtakes-events
  spec: etcd/full
  with: server/v3:v3.5.7
  spec_first: no
  evidence: the spec was written after reading about the bug
  failure: 'logs are linearizable.*and so skips'
  signature: 'poll skip'
  first_find: {seed: 17, cpu_s: 69, estimated: true}

- name: etcd-watch-starved
  project: etcd
  title: a busy stream skips compacted events
  version: v3.5.12
  known: https://github.com/etcd-io/etcd/issues/17529
  fixed_in: v3.5.13
  page: etcd.md#a-busy-stream-skips-compacted-events
  spec: etcd/full
  with: server/v3:v3.5.12
  spec_first: no
  evidence: the spec was written after reading about the bug
  failure: 'logs are linearizable.*and so skips'
  signature: 'poll skip'
  first_find: {seed: 3, cpu_s: 17, estimated: true}

- name: etcd-delete-compacted
  project: etcd
  title: a compaction drops a delete event
  version: v3.5.15
  known: https://github.com/etcd-io/etcd/issues/18089
  fixed_in: v3.5.16
  page: etcd.md#a-compaction-drops-a-delete-event
  spec: etcd/full
  with: server/v3:v3.5.15
  spec_first: no
  evidence: the spec was written after reading about the bug
  failure: 'logs are linearizable.*and so skips'
  signature: 'poll skip'
  first_find: {seed: 5, cpu_s: 21, estimated: true}

- name: etcd-wal-purged
  project: etcd WAL
  title: unreadable after old files are purged
  version: v3.3.21
  known: https://github.com/etcd-io/etcd/issues/11918
  fixed_in: v3.3.22
  page: storage-engines.md#etcd-wal-unreadable-after-old-files-are-purged
  clean: 1000† (v3.3.27)
  spec: engines/older/etcdwal
  fixed_spec: engines/etcdwal.yaml
  failure: 'walpb: crc mismatch'
  first_find: {seed: 1, cpu_s: 1.8}

- name: etcd-wal-torn-write
  project: etcd WAL
  title: unreadable after a torn write
  version: v2.3.8
  known: https://github.com/etcd-io/etcd/issues/6378
  fixed_in: v3.0.0
  page: storage-engines.md#etcd-wal-unreadable-after-a-torn-write
  clean: 1000† (v3.3.27)
  spec: engines/oldest/etcdwal
  fixed_spec: engines/etcdwal.yaml
  failure: 'walpb: crc mismatch'
  first_find: {seed: 5, cpu_s: 9.7}

- name: sarama-commit-order
  project: sarama
  title: concurrent commits move an offset back
  version: v1.43.2
  known: https://github.com/IBM/sarama/issues/2940
  fixed_in: v1.43.3
  page: kafka-clients.md#sarama-concurrent-commits-move-an-offset-back
  clean: 200 (v1.62.0)
  spec: kafka/sarama-group
  with: sarama:v1.43.2
  spec_first: no
  evidence: the spec and its check were written after reading the fix
  failure: 'commits never go back'
  first_find: {seed: 6, cpu_s: 4.2}

- name: franz-go-failed-commit
  project: franz-go
  title: a failed commit is reported as committed
  version: v1.21.3
  known: https://github.com/twmb/franz-go/blob/v1.22.3/CHANGELOG.md
  fixed_in: v1.21.4
  page: kafka-clients.md#franz-go-a-failed-commit-is-reported-as-committed
  clean: 100 (v1.22.3)
  spec: kafka/older/invoices
  fixed_spec: kafka/invoices.yaml
  spec_first: no
  evidence: the fault kafka_server_error was written for this bug
  failure: 'no offset is committed before its effect is durable'
  first_find: {seed: 25, cpu_s: 21.6}

- name: goleveldb-manifest
  project: goleveldb
  title: an empty manifest
  version: v1.0.0
  known: https://github.com/syndtr/goleveldb/pull/351
  fixed_in: 126854a
  page: storage-engines.md#goleveldb-an-empty-manifest
  clean: 1000†
  spec: engines/older/goleveldb
  fixed_spec: engines/goleveldb.yaml
  failure: 'manifest corrupted'
  first_find: {seed: 2, cpu_s: 3.3}

- name: raft-non-voter-campaigns
  project: hashicorp/raft
  title: a non-voter starts an election
  version: v1.3.2
  known: https://github.com/hashicorp/raft/commit/656e6c040d68562a9a6a31d4c3cbd03be29ca860
  fixed_in: v1.3.3
  page: servers.md#hashicorpraft-a-non-voter-starts-an-election
  clean: 200 (v1.8.0)
  spec: raftkv/full
  with: raft:v1.3.2
  spec_first: no
  evidence: the spec and its check were written after reading the fix
  failure: 'only voters start elections'
  first_find: {seed: 1, cpu_s: 2.5}

- name: raft-transfer-stuck
  project: hashicorp/raft
  title: a failed leadership transfer blocks writes
  version: v1.3.6
  known: https://github.com/hashicorp/raft/commit/f2fdbd651e1d824151bfb0f73aa297b8903632ac
  fixed_in: v1.3.7
  page: servers.md#hashicorpraft-a-failed-leadership-transfer-blocks-writes
  clean: 200 (v1.8.0)
  spec: raftkv/full
  with: raft:v1.3.6
  spec_first: no
  evidence: the spec and its check were written after reading the fix
  failure: 'writes resume after a leadership transfer'
  first_find: {seed: 46, cpu_s: 29.2}

- name: raft-log-cache
  project: hashicorp/raft
  title: a gap in the log
  version: v1.2.0
  known: https://github.com/hashicorp/raft/pull/460
  fixed_in: v1.3.0
  page: servers.md#hashicorpraft-a-gap-in-the-log
  clean: 123
  spec: raftkv/older/disks
  fixed_spec: raftkv/disks.yaml
  failure: 'panic: log not found'
  signature: 'no server lacks an entry'
  first_find: {seed: 17, cpu_s: 11.2}

- name: raft-pre-vote-leader
  project: hashicorp/raft
  title: no leader with two servers of three
  version: v1.7.0
  known: https://github.com/hashicorp/raft/pull/605
  fixed_in: v1.7.1
  page: servers.md#hashicorpraft-no-leader-with-two-servers-of-three
  clean: 3370
  spec: raftkv/prevote/disks
  fixed_spec: raftkv/disks.yaml
  failure: 'clients are served.*503 node is not the leader'
  first_find: {seed: 37, sweep: plain, cpu_s: 41.3, exceeded: true}

- name: nats-stream-deleted
  project: NATS
  title: a stream is deleted after a power failure
  version: v2.10.22
  known: https://github.com/nats-io/nats-server/issues/6188
  fixed_in: v2.10.23
  page: servers.md#nats-a-stream-is-deleted-after-a-power-failure
  spec: nats/older/seedbed
  fixed_spec: nats/older/seedbed.yaml@with=nats-server/v2:v2.10.23
  failure: 'Detected orphaned stream'
  first_find: {seed: 3, cpu_s: 49.0}

- name: nats-votes-twice
  project: NATS
  title: a server votes twice in a term
  version: v2.10.22
  known: https://github.com/nats-io/nats-server/pull/5848
  fixed_in: v2.10.23
  page: servers.md#nats-a-server-votes-twice-in-a-term
  clean: 30†
  spec: nats/older/busy
  fixed_spec: nats/older/busy.yaml@with=nats-server/v2:v2.10.23
  failure: 'a server votes once in a term'
  first_find: {seed: 1, cpu_s: 14.5}

- name: nats-snapshot-corrupt
  project: NATS
  title: a partial snapshot replaces a complete one
  version: v2.12.3
  known: https://github.com/nats-io/nats-server/pull/8101
  fixed_in: v2.12.9
  page: servers.md#nats-a-partial-snapshot-replaces-a-complete-one
  clean: 150† (v2.15.3)
  spec: nats/old/seedbed
  fixed_spec: nats/old/seedbed.yaml@with=nats-server/v2:v2.12.9
  failure: 'Snapshot corrupt'
  first_find: {seed: 11, sweep: 9fc9850, cpu_s: 33.3, exceeded: true}

- name: nats-replicas-differ
  project: NATS
  title: replicas of a stream diverge
  version: v2.10.22
  known: https://github.com/nats-io/nats-server/pull/5957
  fixed_in: v2.10.23
  page: servers.md#nats-replicas-of-a-stream-diverge
  clean: 20†
  spec: nats/older/replicas
  fixed_spec: nats/older/replicas.yaml@with=nats-server/v2:v2.10.23
  spec_first: no
  evidence: crashes were removed from the spec to reach this bug (92ccdf78)
  failure: 'both .* are at [0-9]+ of'
  first_find: {seed: 6, cpu_s: 66.0}

- name: nats-quorum-grows-late
  project: NATS
  title: new servers count before the quorum grows
  version: v2.12.1
  known: https://github.com/nats-io/nats-server/commit/cd845036ab79f103aa084b5a8be390649f758e32
  fixed_in: v2.12.3
  page: servers.md#nats-new-servers-count-before-the-quorum-grows
  clean: 255 (v2.15.4)
  spec: nats/full
  with: nats-server/v2:v2.12.1
  spec_first: no
  evidence: the spec and its check were written after reading the fix
  failure: 'new ones included|one entry is committed at each index'
  first_find: {seed: 11, cpu_s: 60.9}

- name: nats-vote-forgotten
  project: NATS
  title: a leader forgets its vote when it steps down
  version: v2.12.1
  known: https://github.com/nats-io/nats-server/pull/7698
  fixed_in: v2.12.4
  page: servers.md#nats-a-leader-forgets-its-vote-when-it-steps-down
  clean: 255 (v2.15.4)
  spec: nats/full
  with: nats-server/v2:v2.12.1
  spec_first: no
  evidence: the spec and its check were written after reading the fix
  failure: 'a vote lasts for its term'
  first_find: {seed: 2, cpu_s: 26.1}

- name: nats-inherited-commit
  project: NATS
  title: a new leader commits entries of earlier terms
  version: v2.12.1
  known: https://github.com/nats-io/nats-server/pull/7955
  fixed_in: v2.12.6
  page: servers.md#nats-a-new-leader-commits-entries-of-earlier-terms
  clean: 255 (v2.15.4)
  spec: nats/full
  with: nats-server/v2:v2.12.1
  spec_first: no
  evidence: the spec and its check were written after reading the fix
  failure: 'commits only by entries of its own term'
  first_find: {seed: 6, cpu_s: 45.6}

- name: nats-replay-shrinks-group
  project: NATS
  title: a restarted server forgets the size of its group
  version: v2.12.4
  known: https://github.com/nats-io/nats-server/pull/7850
  fixed_in: v2.12.5
  page: servers.md#nats-a-restarted-server-forgets-the-size-of-its-group
  clean: 40 (v2.15.4)
  spec: nats/full
  with: nats-server/v2:v2.12.4
  spec_first: no
  evidence: the rule was added after a seed had triggered the bug unnoticed
  failure: 'a group shrinks by one member at a time'
  first_find: {seed: 40, cpu_s: 172, estimated: true}

- name: nats-update-drops-stream
  project: NATS
  title: a restart loses a stream that was updated
  version: v2.12.1
  known: https://github.com/nats-io/nats-server/commit/bb161ea175204b50167be9d371acf7f33aecfc2a
  fixed_in: v2.12.3
  page: servers.md#nats-a-restart-loses-a-stream-that-was-updated
  spec: nats/full
  with: nats-server/v2:v2.12.1
  spec_first: yes
  evidence: found with the spec of eeca634b, and traced afterwards
  failure: 'clients are served.*no response from stream'
  first_find: {seed: 20, cpu_s: 92, estimated: true}

- name: nats-no-direct-reads
  project: NATS
  title: a replica never answers direct reads
  version: v2.12.1
  known: https://github.com/nats-io/nats-server/commit/59c390fcbe1fe0b654966a1249ab24ac6f500a52
  fixed_in: v2.14.6
  page: servers.md#nats-a-replica-never-answers-direct-reads
  spec: nats/full
  with: nats-server/v2:v2.12.1
  spec_first: yes
  evidence: found with the spec of eeca634b, and traced afterwards
  failure: 'logs deliver each record.*finds nothing from offset 0'
  first_find: {seed: 24, cpu_s: 110, estimated: true}

- name: nats-group-name-reused
  project: NATS
  title: a rescaled stream reuses its Raft group's name
  version: v2.12.4
  known: https://github.com/nats-io/nats-server/pull/7774
  fixed_in: v2.14.0
  page: servers.md#nats-a-rescaled-stream-reuses-its-raft-groups-name
  spec: nats/full
  with: nats-server/v2:v2.12.4
  spec_first: no
  evidence: the client already avoided this reuse for the groups of consumers
  failure: 'logs deliver each record.*lost write'
  signature: 'one leader per term'
  first_find: {seed: 10, cpu_s: 69, estimated: true}

- name: nats-removed-leader-stays
  project: NATS
  title: streams keep a removed metadata leader as a replica
  version: v2.12.4
  known: https://github.com/nats-io/nats-server/pull/8443
  fixed_in: v2.15.0
  page: servers.md#nats-streams-keep-a-removed-metadata-leader-as-a-replica
  spec: nats/full
  with: nats-server/v2:v2.12.4
  spec_first: yes
  evidence: found with the spec of eeca634b, and traced afterwards
  failure: 'membership changes complete.*lags or is offline'
  first_find: {seed: 29, cpu_s: 200, estimated: true}

- name: nats-follower-quorum
  project: NATS
  title: a follower counts a new server with the old quorum
  version: v2.12.4
  known: https://github.com/nats-io/nats-server/pull/8332
  fixed_in: v2.12.12
  page: servers.md#nats-a-follower-counts-a-new-server-with-the-old-quorum
  spec: nats/full
  with: nats-server/v2:v2.12.4
  spec_first: no
  evidence: the check was written for the same bug in leaders
  failure: 'new ones included'
  first_find: {seed: 44, cpu_s: 304, estimated: true}

- name: nats-last-replica-idle
  project: NATS
  title: a stream that is scaled down to a follower accepts no messages
  version: v2.12.4
  known: https://github.com/nats-io/nats-server/pull/8003
  fixed_in: v2.12.7
  page: servers.md#nats-a-stream-that-is-scaled-down-to-a-follower-accepts-no-messages
  spec: nats/full
  with: nats-server/v2:v2.12.4
  spec_first: yes
  evidence: found with the spec of eeca634b, and traced afterwards
  failure: 'clients are served.*no response from stream'
  first_find: {seed: 55, cpu_s: 380, estimated: true}

- name: nats-scaling-bypasses-raft
  project: NATS
  title: scaling a stream discards committed entries
  version: v2.12.4
  known: https://github.com/nats-io/nats-server/pull/8432
  fixed_in: v2.15.0
  page: servers.md#nats-scaling-a-stream-discards-committed-entries
  spec: nats/full
  with: nats-server/v2:v2.12.4
  spec_first: yes
  evidence: found with the spec of eeca634b, and traced afterwards
  failure: 'one entry is committed at each index|one leader per term|lost write'
  first_find: {seed: 51, cpu_s: 352, estimated: true}

- name: pebble-directory-sync
  project: Pebble
  title: a directory sync returns while another still runs (not on ext4)
  version: v1.1.5
  known: https://github.com/cockroachdb/pebble/commit/cbd534e661cc0f293532d03a31038d72aba4990f
  fixed_in: v2.0.0
  page: storage-engines.md#pebble-a-directory-sync-returns-while-another-still-runs
  spec: pebble/v1
  fixed_spec: pebble/seedbed.yaml
  spec_first: no
  evidence: the fault stall was added, and its draws were tuned, after sweeps had missed the bug
  failure: 'cannot open the store: L\d: .*unknown to the objstorage provider'
  first_find: {seed: 392, cpu_s: 233.2}

- name: raft-wal-unreadable
  project: raft-wal
  title: unreadable after tail truncation
  version: v0.4.0
  known: https://github.com/hashicorp/raft-wal/issues/31
  fixed_in: v0.4.1
  page: storage-engines.md#raft-wal-unreadable-after-tail-truncation
  clean: 100†
  spec: engines/older/raftwal
  fixed_spec: engines/older/raftwal.yaml@with=raft-wal:v0.4.1
  failure: 'sealed segment has no index block'
  first_find: {seed: 1, cpu_s: 1.6}
