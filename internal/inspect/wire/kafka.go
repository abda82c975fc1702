package wire

import (
	"encoding/binary"

	"github.com/seedbed-sim/seedbed/guest/service"
)

// KafkaDescriber is a service's configuration that can label Kafka's protocol. Importing the codec instead would add franz-go to
// the go.mod of every module that only tests models.
type KafkaDescriber interface {
	// DescribeKafka labels a request and its response, which may be nil. Frames come without their sizes. The labels are empty if
	// the request is not Kafka's.
	DescribeKafka(requestFrame, responseFrame []byte) (request, response string)
}

// findCodec returns the service configuration that implements an interface, or nil in a binary without that service.
func findCodec[Codec any]() (none Codec) {
	for _, kind := range service.Kinds() {
		if codec, ok := kind.NewConfig().(Codec); ok {
			return codec
		}
	}
	return none
}

// decodeKafka pairs requests and responses by their correlation IDs, since a Produce may get no response.
func (d *decoder) decodeKafka(describer KafkaDescriber) {
	const idBytes, requestIDAt, minRequest = 4, 4, 10
	for describer != nil {
		request, requestAt := d.up.peekFrame()
		if len(request) < minRequest {
			return
		}
		response, responseAt := d.down.peekFrame()
		if len(response) < idBytes || [idBytes]byte(response) != [idBytes]byte(request[requestIDAt:]) {
			response = nil
		}
		asked, answered := describer.DescribeKafka(request, response)
		if asked == "" {
			return
		}
		d.protocol, d.up.next = Kafka, requestAt.end
		m := d.up.add(requestAt, Message{Kind: Request, Protocol: Kafka, Text: asked})
		if response != nil {
			d.down.next = responseAt.end
			d.down.add(responseAt, Message{Kind: Response, Protocol: Kafka, Text: answered, Request: m})
		}
	}
}

// peekFrame returns the content of the next frame that begins with its size, or nil if it was not recorded completely.
func (dir *direction) peekFrame() ([]byte, span) {
	const sizeBytes = 4
	if data := dir.rest(); len(data) >= sizeBytes {
		if end := sizeBytes + int64(binary.BigEndian.Uint32(data)); end <= int64(len(data)) {
			return data[sizeBytes:end], span{dir.next, dir.next + end}
		}
	}
	return nil, span{}
}
