package kafka

import (
	"cmp"
	"errors"
	"slices"
	"time"

	core "github.com/seedbed-sim/seedbed/internal/kafka"
)

// ProducerConfig configures a Producer. The zero value is an idempotent producer with acks=all.
type ProducerConfig struct {
	LeaderAck     bool // acks=1, which implies NoIdempotence
	NoIdempotence bool // enable.idempotence=false: a retry may store its records again
	BatchRecords  int  // the most records in a batch; default 16

	// TransactionalID makes each send part of a transaction, which lasts until Commit or Abort. It overrides LeaderAck
	// and NoIdempotence.
	TransactionalID    string
	TransactionTimeout time.Duration // default 1 minute
	TransactionsV1     bool          // the protocol before KIP-890, in which transactions share an epoch
}

// Producer appends records. It initializes itself on first use and after an error, which fences any other producer
// with its transactional ID.
type Producer struct {
	client    *Client
	config    ProducerConfig
	id        core.Producer // zero until it is initialized
	sequences map[Partition]int32
	added     []Partition // to the open transaction
	open      bool
	failed    bool // the open transaction can only be aborted
}

const maxInFlight = 5

var errMustAbort = errors.New("kafka: the transaction has failed; call Abort")

// NewProducer returns a producer that sends through this client.
func (c *Client) NewProducer(config ProducerConfig) *Producer {
	config.BatchRecords = cmp.Or(config.BatchRecords, 16)
	config.TransactionTimeout = cmp.Or(config.TransactionTimeout, time.Minute)
	config.LeaderAck = config.LeaderAck && config.TransactionalID == ""
	config.NoIdempotence = (config.NoIdempotence || config.LeaderAck) && config.TransactionalID == ""
	return &Producer{client: c, config: config, sequences: map[Partition]int32{}}
}

// Send appends records in order, with up to five batches in flight, and returns the offset of the last.
func (p *Producer) Send(to Partition, records ...Record) (offset int64, err error) {
	if p.failed {
		return 0, errMustAbort
	}
	code := p.begin()
	if code == core.None && p.open && p.config.TransactionsV1 && !slices.Contains(p.added, to) {
		p.added = append(p.added, to)
		_, code = p.client.call(p.coordinator(), &core.AddPartitionsToTxnRequest{Txn: p.txn(), Partitions: []Partition{to}})
	}
	for window := range slices.Chunk(records, maxInFlight*p.config.BatchRecords) {
		if code == core.None {
			offset, code = p.sendWindow(to, window)
		}
	}
	return offset, p.noteResult(code)
}

// sendWindow sends all batches at once, and then retries those that failed, in order.
func (p *Producer) sendWindow(to Partition, records []Record) (offset int64, code core.Code) {
	c, leader := p.client, target{partition: to}
	var requests []*core.ProduceRequest
	for batch := range slices.Chunk(records, p.config.BatchRecords) {
		requests = append(requests, p.newRequest(to, batch))
	}
	responses := p.pipeline(leader, requests)
	for i, request := range requests {
		if responses[i] == nil {
			if responses[i], code = c.call(leader, request); code != core.None {
				return 0, code
			}
		}
		count := len(request.Partitions[0].Batch.Records)
		offset = responses[i].(*core.ProduceResponse).Partitions[0].Offset + int64(count) - 1
	}
	return offset, core.None
}

// pipeline makes one concurrent attempt for each of several requests, and returns the responses that report success.
func (p *Producer) pipeline(leader target, requests []*core.ProduceRequest) []core.Response {
	responses := make([]core.Response, len(requests))
	if len(requests) == 1 {
		return responses
	}
	var ids []int64
	if r, code := p.client.locate(leader); code == core.None {
		for _, request := range requests {
			ids = append(ids, p.client.post(r.broker, request))
		}
	}
	for i, id := range ids {
		if response, code := p.client.await(id); code == core.None {
			responses[i] = response
		}
	}
	return responses
}

func (p *Producer) newRequest(to Partition, records []Record) *core.ProduceRequest {
	batch := core.Batch{Producer: p.id, Sequence: p.sequences[to], Transactional: p.open}
	p.sequences[to] += int32(len(records))
	now := time.Duration(p.client.proc.Now()).Milliseconds()
	for _, r := range records {
		batch.Records = append(batch.Records, core.Record{Timestamp: now, Key: toNullable(r.Key), Value: toNullable(r.Value)})
	}
	request := &core.ProduceRequest{
		TransactionalID: p.config.TransactionalID, V2: !p.config.TransactionsV1, Acks: core.AcksAll,
		Timeout: p.client.RequestTimeout, Partitions: []core.ProducePartition{{Partition: to, Batch: batch}},
	}
	if p.config.LeaderAck {
		request.Acks = 1
	}
	return request
}

func toNullable(s string) []byte {
	if s == "" {
		return nil
	}
	return []byte(s)
}

// SendOffsets adds a consumer's positions to the transaction. It fails if the group has rebalanced since the last poll.
func (p *Producer) SendOffsets(c *Consumer) error {
	if p.config.TransactionalID == "" {
		return errors.New("kafka: SendOffsets needs a TransactionalID")
	}
	code := p.begin()
	if code == core.None && p.config.TransactionsV1 {
		_, code = p.client.call(p.coordinator(), &core.AddOffsetsToTxnRequest{Txn: p.txn(), Group: c.member.Group})
	}
	if code == core.None {
		_, code = c.callCoordinator(&core.TxnOffsetCommitRequest{Txn: p.txn(), Member: c.member, Offsets: c.listOffsets()})
	}
	return p.noteResult(code)
}

// Commit commits the open transaction. If a send has failed, it refuses; after any other error the outcome is unknown.
func (p *Producer) Commit() error {
	if p.failed {
		return errMustAbort
	}
	return p.end(true)
}

// Abort aborts the open transaction. After an error, its timeout or the producer's next use does.
func (p *Producer) Abort() error { return p.end(false) }

func (p *Producer) end(commit bool) error {
	code := core.None
	if p.open {
		code = p.requestID(&core.EndTxnRequest{Txn: p.txn(), Commit: commit})
	}
	if p.failed && p.config.TransactionsV1 { // the sequence numbers are in doubt, and only a new epoch resets them
		p.id = core.Producer{}
	}
	p.open, p.failed, p.added = false, false, nil
	return toError(code)
}

func (p *Producer) begin() (code core.Code) {
	if p.id.ID == 0 && !p.config.NoIdempotence {
		code = p.requestID(&core.InitProducerIDRequest{
			TransactionalID: p.config.TransactionalID, Timeout: p.config.TransactionTimeout,
		})
	}
	p.open = code == core.None && p.config.TransactionalID != ""
	return code
}

// requestID sends a request whose response has the ID and epoch to continue with.
func (p *Producer) requestID(request core.Request) core.Code {
	response, code := p.client.call(p.coordinator(), request)
	if code != core.None {
		p.id = core.Producer{}
	} else if id := response.(*core.ProducerResponse).Producer; id != p.id {
		p.id = id
		clear(p.sequences)
	}
	return code
}

func (p *Producer) noteResult(code core.Code) error {
	switch {
	case code == core.None:
	case p.config.TransactionalID != "":
		p.failed = true
	case p.id.ID != 0: // a new epoch resets the sequence numbers, and keeps the failed batch from overtaking later ones
		p.id.Epoch++
		clear(p.sequences)
	}
	return toError(code)
}

func (p *Producer) txn() core.Txn {
	return core.Txn{ID: p.config.TransactionalID, Producer: p.id, V2: !p.config.TransactionsV1}
}

func (p *Producer) coordinator() target {
	return target{coordinator: core.FindCoordinatorRequest{Key: p.config.TransactionalID, Transaction: true}}
}
