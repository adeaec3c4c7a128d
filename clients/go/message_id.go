package seriatim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// docs/reference/message-ids.md has the rule, which all clients share.
const messageIDBytes, dueDigitsMax = 16, 15

const idMarkHeader = "seriatim-id-mark"

// MessageID gives 32 hexadecimal digits that identify a message of this topic, also among topics.
// They are the same at each delivery, after a rewind and after a restore. Use them to recognize a
// repeat. Take the id before you serialize a record: that of a timer needs what the node has sent.
func (t *Topic[T]) MessageID(record Record[T]) string { return record.messageID(t.name) }

func (r Record[T]) messageID(topic string) string {
	stamp := strconv.FormatInt(r.Timestamp.UnixMilli(), 10)
	switch {
	case r.Group == "":
		return hashParts("p", topic, decimal(uint64(r.Partition)), decimal(r.Offset), stamp)
	case r.mark != "":
		return hashParts("t", topic, r.Group, decimal(r.Sequence), r.mark)
	}
	return hashParts("g", topic, r.Group, decimal(r.Sequence), decimal(r.RouteEpoch), stamp)
}

// markOf gives the mark of a message at the record's place. It is empty unless the stored message
// is a timer.
func (r Record[T]) markOf(headers map[string]string, value []byte) string {
	if header, ok := headers[idMarkHeader]; ok {
		given, isOwn := strings.CutPrefix(header, decimal(r.RouteEpoch)+":"+decimal(r.Sequence)+":")
		if isOwn && strings.Trim(given, "0123456789abcdef") == "" {
			return given
		}
	}
	name, isTimer := headers["seriatim-timer"]
	if !isTimer {
		return ""
	}
	digits := headers["seriatim-timer-due"]
	due, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || len(digits) > dueDigitsMax {
		return ""
	}
	return hashParts(decimal(r.RouteEpoch), decimal(due), name, string(value))
}

// MessageIDs gives the [Topic.MessageID] of each message of a [Task]. Pass the context of the
// [Handler], before you change the bytes of a value. Another context gives nil.
func MessageIDs(ctx context.Context) []string {
	handled, ok := ctx.Value(handledKey{}).(*handledMessages)
	if !ok {
		return nil
	}
	return handled.ids()
}

func (h handledMessages) ids() (ids []string) {
	for _, part := range h.task.Parts {
		ids = append(ids, handledMessages{h.topic, part, 0, len(part.Messages)}.ids()...)
	}
	for at := h.from; at < h.to; at++ {
		m := h.task.Messages[at]
		record := Record[[]byte]{Group: m.MessageGroup}
		record.place(h.task, at)
		record.mark = record.markOf(decodeHeaders(m.Headers), m.Value)
		ids = append(ids, record.messageID(h.topic))
	}
	return ids
}

// handledMessages is the range of a task that one call of a handler has.
type handledMessages struct {
	topic    string
	task     *pb.Task
	from, to int
}

// handledKey finds the handledMessages in a handler's context.
type handledKey struct{}

func hashParts(parts ...string) string {
	var data []byte
	for _, part := range parts {
		data = fmt.Appendf(data, "%d:%s", len(part), part)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:messageIDBytes])
}

func decimal(number uint64) string { return strconv.FormatUint(number, 10) }
