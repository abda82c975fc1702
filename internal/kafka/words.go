package kafka

import "github.com/seedbed-sim/seedbed/trace"

// batchesPattern matches DescribeBatches, and captures the first offset, the last offset and the epoch.
const batchesPattern = `offsets? (?:(\d+)-)?(\d+) \((?:up to )?epoch (\d+)\)`

func say(match, sentence string, about ...string) trace.Saying {
	return trace.Saying{Match: "^" + match, Say: sentence, About: about}
}

// Words explain the brokers' facts in stories and pages.
var Words = &trace.Words{
	Says: []trace.Saying{
		say(`BecameLeader\{`, "becomes the active controller"),
		say(`BrokerStarted\{epoch (\d+)`, "starts with broker epoch $1"),
		say(`BrokerRegistered\{(\S+) epoch (\d+)`, "registers $1 with broker epoch $2"),
		say(`PartitionChanged\{(\S+) (.*)\}`, "decides as controller that $1 has $2", "partition $1"),
		say(`TopicDeleted\{(\S+)\}`, "deletes the topic $1"),
		say(`LeadsPartition\{(\S+) epoch (\d+) from offset (\d+)`, "leads $1 in epoch $2, from offset $3", "partition $1"),
		say(`FollowsPartition\{(\S+) leader (\S+) epoch (\d+)`, "follows $2 for $1 in epoch $3"),
		say(`ISRProposed\{(\S+) (.*)\}`, "proposes the ISR $2 for $1", "partition $1"),
		say(`LogRecovered\{(\S+) (.*)\}`, "recovers $2 of $1 from its disk", "partition $1"),
		say(`LogAppended\{(\S+) (`+batchesPattern+`.*)\}`, "appends $2 to $1", "record $1@$3", "record $1@$4"),
		say(`LogTruncated\{(\S+) at (\d+)`, "truncates $1 at offset $2", "partition $1"),
		say(`LogStartAdvanced\{(\S+) to (\d+)`, "deletes the records of $1 below offset $2", "partition $1"),
		say(`LogCompacted\{(\S+) below (\d+), (\d+)`, "compacts $1 below offset $2, removing $3 records", "partition $1"),
		say(`HighWatermarkAdvanced\{(\S+) (`+batchesPattern+`.*), ISR (.*)\}`, "commits $2 of $1 with the ISR $6",
			"record $1@$3", "record $1@$4"),
		say(`HighWatermarkReported\{(\S+) epoch \d+: (\d+)`, "reports the high-water mark $2 for $1"),
		say(`RetryDeduplicated\{(\S+) (.*)\}`, "recognizes a retry of $2 of $1"),
		say(`RebalanceStarted\{(\S+) after generation (\d+)`, "ends generation $2 of group $1", "group $1"),
		say(`RebalanceCompleted\{(\S+) generation (\d+) of (\d+)`, "starts generation $2 of group $1, of size $3", "group $1"),
		say(`MemberRemoved\{(\S+) (\S+): (.*)\}`, "removes $2 from group $1 because $3", "group $1"),
		say(`TransactionDecided\{(\S+) \S+ (\w+)`, "decides to $2 the transaction of $1", "transaction $1"),
		say(`TransactionTimedOut\{(\S+) `, "times out the transaction of $1", "transaction $1"),
	},
	Background: []string{
		`^tick$`, `^heartbeat$`, `^election$`, `^fetch wait`, `^proc$`, `^Replica(Fetch|Data)\{`, `^Append(Entries|Response)\{`,
	},
}
