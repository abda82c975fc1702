package kafka

import (
	"cmp"
	"slices"
	"unicode/utf8"
)

// MaxOffsetMetadata is Kafka's default for offset.metadata.max.bytes, which despite its name counts characters.
const MaxOffsetMetadata = 4096

// storedOffset is the record of an offset commit.
type storedOffset struct {
	GroupOffset
	group       string
	incarnation int32  // of the topic
	batch       *Batch // that holds the record; not stored
}

func (o *storedOffset) code(c *codec) {
	codeString(c, &o.group)
	codePartition(c, &o.Partition)
	codeInt(c, &o.Offset)
	codeInt(c, &o.LeaderEpoch)
	codeString(c, &o.Metadata)
	codeTrailingInt(c, &o.incarnation)
}

func findOffset(list []*storedOffset, group string, p TopicPartition) int {
	return slices.IndexFunc(list, func(o *storedOffset) bool { return o.Partition == p && o.group == group })
}

func (c *groupCoordinator) applyOffsets(b *Batch) {
	for _, o := range decodeRecords(b, offsetRecord, (*storedOffset).code) {
		if o.batch = b; b.Transactional {
			c.pending = append(c.pending, o)
		} else {
			c.setOffset(o)
		}
	}
	if b.Marker == NoMarker {
		return
	}
	c.pending = slices.DeleteFunc(c.pending, func(o *storedOffset) bool {
		ended := o.batch.Producer.ID == b.Producer.ID
		if ended && b.Marker == CommitMarker {
			c.setOffset(o)
		}
		return ended
	})
}

// setOffset lets the later record win, even if its offset is lower or its transaction ends first.
func (c *groupCoordinator) setOffset(o *storedOffset) {
	if i := findOffset(c.offsets, o.group, o.Partition); i < 0 {
		c.offsets = append(c.offsets, o)
	} else if o.batch.Offset >= c.offsets[i].batch.Offset {
		c.offsets[i] = o
	}
}

func repeatError(err Code, n int) *ErrorsResponse {
	return &ErrorsResponse{slices.Repeat([]Code{err}, n)}
}

func (q *OffsetCommitRequest) serve(b *Broker, reply func(Response)) {
	g, err := b.findGroup(q.Member.Group)
	if err == None && (q.Member.Generation >= 0 || len(g.members) > 0) {
		_, err = g.authenticate(q.Member)
	}
	if err == None && (g.phase == syncing || g.phase == storing) {
		err = RebalanceInProgress
	}
	if err != None {
		reply(repeatError(err, len(q.Offsets)))
		return
	}
	g.commitOffsets(Batch{}, q.Offsets, reply)
}

func (q *TxnOffsetCommitRequest) serve(b *Broker, reply func(Response)) {
	g, err := b.findGroup(q.Member.Group)
	if err != None {
		reply(repeatError(err, len(q.Offsets)))
		return
	}
	g.log.verifyTransaction(q.Txn, g.log.now()+writeTimeout, func(err Code) {
		if err == None && (q.Member.Generation >= 0 || q.Member.MemberID != "") { // KIP-447
			_, err = g.authenticate(q.Member)
		}
		if err != None {
			reply(repeatError(toCoordinatorError(err), len(q.Offsets)))
			return
		}
		g.commitOffsets(Batch{Producer: q.Txn.Producer, Transactional: true}, q.Offsets, reply)
	})
}

func (g *group) commitOffsets(batch Batch, offsets []GroupOffset, reply func(Response)) {
	response := repeatError(None, len(offsets))
	for i, o := range offsets {
		if g.log.broker.image.findPartition(o.Partition) == nil {
			response.Errs[i] = UnknownTopicOrPartition
			continue
		}
		if utf8.RuneCountInString(o.Metadata) > MaxOffsetMetadata {
			response.Errs[i] = OffsetMetadataTooLarge
			continue
		}
		stored := storedOffset{GroupOffset: o, group: g.name, incarnation: g.log.broker.Incarnation(o.Partition.Topic)}
		batch.Records = append(batch.Records, Record{Key: []byte(offsetRecord), Value: encode(stored.code)})
	}
	if len(batch.Records) > 0 {
		g.log.appendBatch(batch)
	}
	g.log.awaitState(func(err Code) {
		for i := range response.Errs {
			response.Errs[i] = cmp.Or(response.Errs[i], err)
		}
		reply(response)
	})
}

func (q *OffsetFetchRequest) serve(b *Broker, reply func(Response)) {
	g, err := b.findGroup(q.Group)
	if err != None {
		reply(&OffsetFetchResponse{Err: err})
		return
	}
	response := g.log.groups.readOffsets(q)
	g.log.appendState(barrierRecord, nil)
	g.log.awaitState(func(err Code) {
		if err != None {
			response = &OffsetFetchResponse{Err: err}
		}
		reply(response)
	})
}

func (c *groupCoordinator) readOffsets(q *OffsetFetchRequest) *OffsetFetchResponse {
	isOfDeletedTopic := func(o *storedOffset) bool { return o.incarnation < c.log.broker.Incarnation(o.Partition.Topic) }
	c.offsets = slices.DeleteFunc(c.offsets, isOfDeletedTopic)
	partitions := q.Partitions
	for _, o := range c.offsets {
		if q.Partitions == nil && o.group == q.Group {
			partitions = append(partitions, o.Partition)
		}
	}
	response := &OffsetFetchResponse{}
	for _, p := range partitions {
		offset, err := GroupOffset{Partition: p, Offset: -1, LeaderEpoch: NoEpoch}, None
		if q.RequireStable && findOffset(c.pending, q.Group, p) >= 0 {
			err = UnstableOffsetCommit
		} else if i := findOffset(c.offsets, q.Group, p); i >= 0 {
			offset = c.offsets[i].GroupOffset
		}
		response.Offsets, response.Errs = append(response.Offsets, offset), append(response.Errs, err)
	}
	return response
}
