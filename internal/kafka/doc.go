// Package kafka implements the brokers behind models/kafka: replication, the controller, and the group and transaction
// coordinators. It has no wire format, but its requests mirror Kafka's, so that a codec can be put in front of it.
//
// A cluster is one [NewBroker] for each of [Config.Brokers], each on a node with a disk. A node that wraps a broker
// forwards Start, and all messages and timers that are not its own, and submits requests with [Broker.Handle]. Other
// nodes send a [Call]. [Broker.Inject] triggers Kafka's own faults, and a [Ledger] tells checkers what is committed.
package kafka
