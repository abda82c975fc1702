package kafka

import (
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/models/replicated"
)

// codec encodes or decodes, so that each stored type lists its fields once. Its input is checksummed, and so trusted.
type codec struct {
	decoding bool
	in       replicated.Fields
	out      []byte
}

func encode(fields func(*codec)) []byte {
	c := codec{out: make([]byte, 0, 64)}
	fields(&c)
	return c.out
}

// encodeString is encode with a codec that is reused, like decodeString.
func (c *codec) encodeString(fields func(*codec)) string {
	c.decoding, c.out = false, c.out[:0]
	fields(c)
	return string(c.out)
}

func (c *codec) decodeString(data string, fields func(*codec)) {
	c.decoding, c.in = true, replicated.FieldsOf(data)
	fields(c)
}

func codeInt[T ~int | ~int16 | ~int32 | ~int64 | ~uint8](c *codec, v *T) {
	if c.decoding {
		*v = T(int64(c.in.Uint()) - 1)
	} else {
		c.out = binary.AppendUvarint(c.out, uint64(int64(*v)+1)) // -1 is common
	}
}

func codeBool(c *codec, v *bool) {
	switch {
	case c.decoding:
		*v = c.in.Byte() == 1
	case *v:
		c.out = append(c.out, 1)
	default:
		c.out = append(c.out, 0)
	}
}

func codeString(c *codec, v *string) {
	if c.decoding {
		*v = c.in.Text()
	} else {
		c.out = replicated.AppendString(c.out, *v)
	}
}

// codeBytes distinguishes nil from empty.
func codeBytes(c *codec, v *[]byte) {
	present := *v != nil
	switch codeBool(c, &present); {
	case !present:
	case c.decoding:
		*v = []byte(c.in.Text())
	default:
		c.out = append(binary.AppendUvarint(c.out, uint64(len(*v))), *v...)
	}
}

func codeList[T any](c *codec, list *[]T, element func(*codec, *T)) {
	n := len(*list)
	if codeInt(c, &n); c.decoding && n > 0 {
		*list = make([]T, n)
	}
	for i := range n {
		element(c, &(*list)[i])
	}
}

func codePartition(c *codec, p *TopicPartition) {
	codeString(c, &p.Topic)
	codeInt(c, &p.Index)
}

func codeProducer(c *codec, p *Producer) {
	codeInt(c, &p.ID)
	codeInt(c, &p.Epoch)
}

func codeRecord(c *codec, r *Record) {
	codeInt(c, &r.Delta)
	codeInt(c, &r.Timestamp)
	codeBytes(c, &r.Key)
	codeBytes(c, &r.Value)
	codeList(c, &r.Headers, func(c *codec, h *Header) {
		codeString(c, &h.Key)
		codeBytes(c, &h.Value)
	})
}

func (b *Batch) code(c *codec) {
	codeProducer(c, &b.Producer)
	codeInt(c, &b.Sequence)
	codeBool(c, &b.Transactional)
	codeList(c, &b.Records, codeRecord)
	codeBytes(c, &b.Raw)
	codeInt(c, &b.Offset)
	codeInt(c, &b.Count)
	codeInt(c, &b.LeaderEpoch)
	codeInt(c, &b.AppendedAt)
	codeInt(c, &b.Marker)
	codeInt(c, &b.Serial)
}

func (t *Topic) code(c *codec) {
	codeString(c, &t.Name)
	codeInt(c, &t.Partitions)
	codeInt(c, &t.Replicas)
	codeInt(c, &t.MinISR)
	codeBool(c, &t.UncleanElection)
	codeInt(c, &t.Retention)
	codeInt(c, &t.RetentionRecords)
	codeBool(c, &t.Compact)
	codeInt(c, &t.DeleteRetention)
}

func (t *TopicChange) code(c *codec) {
	codeInt(c, &t.Action)
	t.Topic.code(c)
	codeList(c, &t.Edits, func(c *codec, e *Edit) {
		codeString(c, &e.Name)
		codeString(c, &e.Value)
		codeInt(c, &e.Op)
	})
}

// codeTrailingInt takes no room for 0, so it must be the last field.
func codeTrailingInt(c *codec, v *int32) {
	if c.decoding && !c.in.Whole() || *v != 0 {
		codeInt(c, v)
	}
}
