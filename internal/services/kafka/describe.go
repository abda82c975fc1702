package kafka

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// DescribeKafka implements wire.KafkaDescriber.
func (*config) DescribeKafka(requestFrame, responseFrame []byte) (request, response string) {
	q, err := decodeRequest(requestFrame)
	if err != nil || q.body == nil {
		return "", ""
	}
	request = strings.TrimSpace(q.key.Name() + " " + strings.Join(describeRequest(q.body), ", "))
	r, err := decodeResponse(q.body, responseFrame)
	parts := describeResponse(r)
	if code := findError(r); code != model.None {
		parts = append(parts, nameCode(code))
	} else if err != nil {
		return request, "a malformed response"
	}
	if len(parts) == 0 {
		return request, "OK"
	}
	return request, strings.Join(parts, ", ")
}

func describeRequest(q kmsg.Request) (parts []string) {
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	for _, name := range []string{"Group", "TransactionalID", "CoordinatorKey"} {
		if field := reflect.Indirect(reflect.ValueOf(q).Elem().FieldByName(name)); field.Kind() == reflect.String && field.Len() > 0 {
			add("%s", field)
		}
	}
	switch q := q.(type) {
	case *kmsg.ProduceRequest:
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				add("%s-%d %s", t.Topic, p.Partition, describeProduced(p.Records))
			}
		}
	case *kmsg.FetchRequest:
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				add("%s-%d@%d", t.Topic, p.Partition, p.FetchOffset)
			}
		}
	case *kmsg.OffsetCommitRequest:
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				add("%s-%d@%d", t.Topic, p.Partition, p.Offset)
			}
		}
	case *kmsg.EndTxnRequest:
		add("%s", nameDecision(q.Commit))
	}
	return parts
}

func nameDecision(commit bool) string {
	if commit {
		return "commit"
	}
	return "abort"
}

func describeProduced(raw []byte) string {
	batch, code := decodeBatch(raw)
	if code != model.None {
		return "(invalid)"
	}
	text := quote(string(batch.Records[0].Value))
	if more := len(batch.Records) - 1; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

func describeResponse(r kmsg.Response) (parts []string) {
	switch r := r.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					parts = append(parts, fmt.Sprintf("stored at %s-%d@%d", t.Topic, p.Partition, p.BaseOffset))
				}
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				if offsets := describeOffsets(p.RecordBatches); offsets != "" {
					parts = append(parts, fmt.Sprintf("records %s-%d@%s", t.Topic, p.Partition, offsets))
				}
			}
		}
		if parts == nil {
			parts = []string{"no records"}
		}
	case *kmsg.JoinGroupResponse:
		if r.ErrorCode == 0 {
			parts = []string{fmt.Sprint("generation ", r.Generation)}
		}
	}
	return parts
}

// describeOffsets returns the range of some batches, such as "4..7".
func describeOffsets(batches []byte) (text string) {
	var first int64
	for b := (kmsg.RecordBatch{}); b.ReadFrom(batches) == nil && b.Length > 0; batches = batches[leaderEpochAt+b.Length:] {
		if text == "" {
			first, text = b.FirstOffset, fmt.Sprint(b.FirstOffset)
		}
		if last := b.FirstOffset + int64(b.LastOffsetDelta); last > first {
			text = fmt.Sprintf("%d..%d", first, last)
		}
	}
	return text
}

// findError returns the first error at any level of a response.
func findError(r kmsg.Response) model.Code { return findErrorIn(reflect.ValueOf(r).Elem()) }

func findErrorIn(v reflect.Value) model.Code {
	if code := v.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
		return model.Code(code.Int())
	}
	for field, list := range v.Fields() {
		if list.Kind() != reflect.Slice || field.Type.Elem().Kind() != reflect.Struct {
			continue
		}
		for i := range list.Len() {
			if code := findErrorIn(list.Index(i)); code != model.None {
				return code
			}
		}
	}
	return model.None
}

// quote bounds what a program has written.
func quote(text string) string {
	const most = 48
	if len(text) > most {
		return fmt.Sprintf("%q…", text[:most])
	}
	return fmt.Sprintf("%q", text)
}
