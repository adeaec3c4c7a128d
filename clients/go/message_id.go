package seriatim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// docs/reference/message-ids.md has the rule, which all clients share.
const messageIDBytes, dueDigitsMax = 16, 15

// MessageID gives 32 hexadecimal digits that identify the message, also among topics. They are the
// same at each delivery, after a rewind and after a restore. Use them to recognize a repeat.
func (r Record[T]) MessageID() string {
	stamp := strconv.FormatInt(r.Timestamp.UnixMilli(), 10)
	switch {
	case r.Group == "":
		return hashParts("p", r.topic, decimal(uint64(r.Partition)), decimal(r.Offset), stamp)
	case r.timerParts != nil:
		return hashParts(append([]string{"t", r.topic, r.Group, decimal(r.Sequence)}, r.timerParts...)...)
	}
	return hashParts("g", r.topic, r.Group, decimal(r.Sequence), decimal(r.RouteEpoch), stamp)
}

// MessageIDs gives the [Record.MessageID] of each message of a [Task]. Pass the context of the
// [Handler], before you change the bytes of a value. Another context gives nil.
func MessageIDs(ctx context.Context) []string {
	handled, ok := ctx.Value(handledKey{}).(*handledMessages)
	if !ok {
		return nil
	}
	var ids []string
	for at := handled.from; at < handled.to; at++ {
		m := handled.task.Messages[at]
		record := Record[[]byte]{topic: handled.topic, Group: m.MessageGroup}
		record.timerParts = timerParts(decodeHeaders(m.Headers), m.Value)
		record.place(handled.task, at)
		ids = append(ids, record.MessageID())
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

// timerParts gives nil unless a timer has sent the message.
func timerParts(headers map[string]string, value []byte) []string {
	name, ok := headers["seriatim-timer"]
	if !ok {
		return nil
	}
	digits := headers["seriatim-timer-due"]
	due, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || len(digits) > dueDigitsMax {
		return nil
	}
	return []string{decimal(due), name, string(value)}
}

func hashParts(parts ...string) string {
	var data []byte
	for _, part := range parts {
		data = fmt.Appendf(data, "%d:%s", len(part), part)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:messageIDBytes])
}

func decimal(number uint64) string { return strconv.FormatUint(number, 10) }
