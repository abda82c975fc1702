package scenarios_test

import (
	"testing"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/simtest"
)

// named is a scenario of the catalogue.
func named(name string) *harness.Scenario {
	s, err := scenarios.Catalogue().Find(name)
	if err != nil {
		panic(err)
	}
	return s
}

func run(t *testing.T, name string) { simtest.Run(t, named(name)) }

func TestRaftKV(t *testing.T)            { run(t, "raft/kv") }
func TestRaftLog(t *testing.T)           { run(t, "raft/log") }
func TestRaftElection(t *testing.T)      { run(t, "raft/election") }
func TestRaftMembership(t *testing.T)    { run(t, "raft/membership") }
func TestRaftSnapshot(t *testing.T)      { run(t, "raft/snapshot") }
func TestRaftTransfer(t *testing.T)      { run(t, "raft/transfer") }
func TestRaftLease(t *testing.T)         { run(t, "raft/lease") }
func TestRaftPipeline(t *testing.T)      { run(t, "raft/pipeline") }
func TestRaftLeaseFrozen(t *testing.T)   { run(t, "raft/lease-frozen") }
func TestLeaseFenced(t *testing.T)       { run(t, "lease/fenced") }
func TestLeaseElection(t *testing.T)     { run(t, "lease/election") }
func TestLeaseUnfenced(t *testing.T)     { run(t, "lease/unfenced") }
func TestLeaseChecked(t *testing.T)      { run(t, "lease/checked") }
func TestLeaseDrift(t *testing.T)        { run(t, "lease/drift") }
func TestRaftDeposed(t *testing.T)       { run(t, "raft/deposed") }
func TestArithmeticActive(t *testing.T)  { run(t, "arithmetic/active") }
func TestArithmeticBackup(t *testing.T)  { run(t, "arithmetic/backup") }
func TestArithmeticArrival(t *testing.T) { run(t, "arithmetic/arrival") }
func TestDurablePayments(t *testing.T)   { run(t, "durable/payments") }
func TestDurableNoKey(t *testing.T)      { run(t, "durable/no-key") }
func TestDurableNoStep(t *testing.T)     { run(t, "durable/no-step") }
func TestDurableLock(t *testing.T)       { run(t, "durable/systems-lock") }
func TestDurableCharge(t *testing.T)     { run(t, "durable/systems-charge") }
func TestDurableHistory(t *testing.T)    { run(t, "durable/systems-history") }
func TestDurableNotice(t *testing.T)     { run(t, "durable/systems-notice") }

func TestSharedLogCorfu(t *testing.T)        { run(t, "sharedlog/corfu") }
func TestSharedLogCopysets(t *testing.T)     { run(t, "sharedlog/copysets") }
func TestSharedLogSkippedHoles(t *testing.T) { run(t, "sharedlog/skipped-holes") }

func TestAuroraVolume(t *testing.T)     { run(t, "aurora/volume") }
func TestAuroraZones(t *testing.T)      { run(t, "aurora/zones") }
func TestAuroraThreeOfSix(t *testing.T) { run(t, "aurora/three-of-six") }
func TestAuroraUnfenced(t *testing.T)   { run(t, "aurora/unfenced") }

func TestControllerServices(t *testing.T) { run(t, "controller/services") }
func TestControllerByName(t *testing.T)   { run(t, "controller/by-name") }
func TestControllerByForce(t *testing.T)  { run(t, "controller/by-force") }
func TestControllerOnEvents(t *testing.T) { run(t, "controller/on-events") }

func TestConsensusRaft(t *testing.T)            { run(t, "consensus/raft") }
func TestConsensusVR(t *testing.T)              { run(t, "consensus/vr") }
func TestConsensusVRMemory(t *testing.T)        { run(t, "consensus/vr-memory") }
func TestConsensusZab(t *testing.T)             { run(t, "consensus/zab") }
func TestConsensusVRMembers(t *testing.T)       { run(t, "consensus/vr-members") }
func TestConsensusVRMemoryMembers(t *testing.T) { run(t, "consensus/vr-memory-members") }
func TestConsensusPaxos(t *testing.T)           { run(t, "consensus/paxos") }
func TestConsensusPaxosMembers(t *testing.T)    { run(t, "consensus/paxos-members") }
func TestConsensusDuel(t *testing.T)            { run(t, "consensus/duel") }
func TestConsensusBackups(t *testing.T)         { run(t, "consensus/backups") }
func TestConsensusChain(t *testing.T)           { run(t, "consensus/chain") }
func TestConsensusAsynchronous(t *testing.T)    { run(t, "consensus/asynchronous") }
func TestConsensusSemiSynchronous(t *testing.T) { run(t, "consensus/semi-synchronous") }
func TestConsensusUnfenced(t *testing.T)        { run(t, "consensus/unfenced") }
func TestConsensusTogether(t *testing.T)        { run(t, "consensus/together") }
func TestConsensusLastWriterWins(t *testing.T)  { run(t, "consensus/last-writer-wins") }
func TestConsensusVectorClocks(t *testing.T)    { run(t, "consensus/vector-clocks") }
func TestConsensusCRDT(t *testing.T)            { run(t, "consensus/crdt") }

func TestCommitTwoPhase(t *testing.T)              { run(t, "commit/two-phase") }
func TestCommitHeuristic(t *testing.T)             { run(t, "commit/heuristic") }
func TestCommitThreePhase(t *testing.T)            { run(t, "commit/three-phase") }
func TestCommitThreePhasePartitioned(t *testing.T) { run(t, "commit/three-phase-partitioned") }
func TestCommitReplicated(t *testing.T)            { run(t, "commit/replicated") }

func TestDynamoSiblings(t *testing.T)           { run(t, "dynamo/siblings") }
func TestDynamoStrict(t *testing.T)             { run(t, "dynamo/strict") }
func TestDynamoRing(t *testing.T)               { run(t, "dynamo/ring") }
func TestDynamoLastWriter(t *testing.T)         { run(t, "dynamo/last-writer-wins") }
func TestDynamoSloppy(t *testing.T)             { run(t, "dynamo/sloppy") }
func TestDynamoSloppyReads(t *testing.T)        { run(t, "dynamo/sloppy-reads") }
func TestDynamoNoWriteBack(t *testing.T)        { run(t, "dynamo/no-write-back") }
func TestDynamoExplosion(t *testing.T)          { run(t, "dynamo/explosion") }
func TestDynamoResurrection(t *testing.T)       { run(t, "dynamo/resurrection") }
func TestDynamoResurrectedSibling(t *testing.T) { run(t, "dynamo/resurrected-sibling") }

func TestOverloadRetryStorm(t *testing.T)         { run(t, "overload/retry-storm") }
func TestOverloadBackoff(t *testing.T)            { run(t, "overload/backoff") }
func TestOverloadRetryBudget(t *testing.T)        { run(t, "overload/retry-budget") }
func TestOverloadBreaker(t *testing.T)            { run(t, "overload/breaker") }
func TestOverloadColdCache(t *testing.T)          { run(t, "overload/cold-cache") }
func TestOverloadColdCacheLimit(t *testing.T)     { run(t, "overload/cold-cache-limit") }
func TestOverloadSlowMachine(t *testing.T)        { run(t, "overload/slow-machine") }
func TestOverloadOneBreaker(t *testing.T)         { run(t, "overload/one-breaker") }
func TestOverloadSlowMachineAvoided(t *testing.T) { run(t, "overload/slow-machine-avoided") }
func TestOverloadLostMachine(t *testing.T)        { run(t, "overload/lost-machine") }
func TestOverloadLostMachineShed(t *testing.T)    { run(t, "overload/lost-machine-shed") }
func TestOverloadDeploy(t *testing.T)             { run(t, "overload/deploy") }
func TestOverloadDeployNewestFirst(t *testing.T)  { run(t, "overload/deploy-newest-first") }
func TestOverloadFailover(t *testing.T)           { run(t, "overload/failover") }
func TestOverloadFailoverDeadlines(t *testing.T)  { run(t, "overload/failover-deadlines") }
func TestOverloadHedging(t *testing.T)            { run(t, "overload/hedging") }
func TestOverloadHedgingBudget(t *testing.T)      { run(t, "overload/hedging-budget") }
func TestOverloadDefended(t *testing.T)           { run(t, "overload/defended") }

func TestMessagesAreNotChanged(t *testing.T) {
	testtier.Long(t)
	t.Setenv("SEEDBED_SEEDS", "1-3")
	for _, s := range scenarios.Catalogue().All() {
		simtest.Messages(t, s)
	}
}
