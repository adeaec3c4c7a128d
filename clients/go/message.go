package seriatim

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const headersMax, nameBytesMax = 64, 256

// The field numbers of Message, Header and OrderedProduceRequest.
const (
	fieldKey, fieldValue, fieldGroup, fieldHeaders = 1, 2, 3, 5
	fieldHeaderName, fieldHeaderValue              = 1, 2
	fieldMessages                                  = 15
)

// Message is a message with its value as bytes.
type Message struct {
	Group      string // 1 to 256 bytes of UTF-8. The messages of a group keep their order.
	Key, Value []byte
	Headers    map[string]string // Up to 64, such as "traceparent".
}

// check refuses what a node would refuse, apart from the size.
func (m *Message) check() error {
	if err := checkHeaders(m.Headers); err != nil {
		return err
	}
	if !validName(m.Group) {
		return refusal(ErrInvalidGroup, "the group %.300q is not 1 to 256 bytes of UTF-8", m.Group)
	}
	return nil
}

func checkHeaders(headers map[string]string) error {
	if len(headers) > headersMax {
		return refusal(ErrInvalidMessage, "a message has %d headers, the limit is %d", len(headers),
			headersMax)
	}
	for name := range headers {
		if !validName(name) {
			return refusal(ErrInvalidMessage, "the header %.300q is not named by 1 to 256 bytes of UTF-8",
				name)
		}
	}
	return nil
}

func validName(s string) bool { return s != "" && len(s) <= nameBytesMax && utf8.ValidString(s) }

// size gives the bytes of the encoded message.
func (m *Message) size() int {
	size := fieldSize(len(m.Key)) + fieldSize(len(m.Value)) + fieldSize(len(m.Group))
	for name, value := range m.Headers {
		size += fieldSize(fieldSize(len(name)) + fieldSize(len(value)))
	}
	return size
}

// appendTo encodes the message as a field of a produce request. That is the producer's copy of it.
func (m *Message) appendTo(wire []byte, size int) []byte {
	wire = appendFieldStart(wire, fieldMessages, size)
	wire = appendField(wire, fieldKey, m.Key)
	wire = appendField(wire, fieldValue, m.Value)
	wire = appendField(wire, fieldGroup, m.Group)
	for name, value := range m.Headers {
		wire = appendFieldStart(wire, fieldHeaders, fieldSize(len(name))+fieldSize(len(value)))
		wire = appendField(wire, fieldHeaderName, name)
		wire = appendField(wire, fieldHeaderValue, value)
	}
	return wire
}

// fieldSize gives the encoded bytes of a field with a number below 16. An empty field is left out.
func fieldSize(length int) int {
	if length == 0 {
		return 0
	}
	return 1 + protowire.SizeBytes(length)
}

func appendField[T string | []byte](wire []byte, field protowire.Number, content T) []byte {
	if len(content) == 0 {
		return wire
	}
	return append(appendFieldStart(wire, field, len(content)), content...)
}

func appendFieldStart(wire []byte, field protowire.Number, length int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(wire, field, protowire.BytesType), uint64(length))
}

func encodeHeaders(headers map[string]string) []*pb.Header {
	var list []*pb.Header
	for name, value := range headers {
		list = append(list, &pb.Header{Name: name, Value: []byte(value)})
	}
	return list
}

// decodeHeaders keeps the last value of a name that repeats.
func decodeHeaders(list []*pb.Header) map[string]string {
	headers := make(map[string]string, len(list))
	for _, header := range list {
		headers[header.GetName()] = string(header.GetValue())
	}
	return headers
}
