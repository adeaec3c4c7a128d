package seriatim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"weak"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// docs/reference/message-ids.md has the rule, which all clients share.
const messageIDBytes, dueDigitsMax = 16, 15

const idMarkHeader = "seriatim-id-mark"

// MessageID gives 32 hexadecimal digits that identify a message of this topic, also among topics.
// They are the same at each delivery, after a rewind and after a restore. Use them to recognize a
// repeat. Take the id before you serialize a record or change its headers: that of a timer needs
// what the broker has sent.
func (t *Topic[T]) MessageID(record Record[T]) string {
	kept, _ := keptTimerParts.Load(weak.Make(record.Timer))
	runtime.KeepAlive(record.Timer)
	timer, ok := kept.([]string)
	if !ok {
		timer = []string{record.Headers[idMarkHeader]}
	}
	return record.messageID(t.name, timer)
}

func (r Record[T]) messageID(topic string, timer []string) string {
	stamp := strconv.FormatInt(r.Timestamp.UnixMilli(), 10)
	switch mark := r.idMark(timer); {
	case r.Group == "":
		return hashParts("p", topic, decimal(uint64(r.Partition)), decimal(r.Offset), stamp)
	case mark != "":
		return hashParts("t", topic, r.Group, decimal(r.Sequence), mark)
	}
	return hashParts("g", topic, r.Group, decimal(r.Sequence), decimal(r.RouteEpoch), stamp)
}

// idMark takes the record's timerParts. It is empty unless the stored message is a timer.
func (r Record[T]) idMark(parts []string) string {
	epoch := decimal(r.RouteEpoch)
	given, ok := strings.CutPrefix(parts[0], epoch+":"+decimal(r.Sequence)+":")
	if ok && strings.Trim(given, "0123456789abcdef") == "" {
		return given
	}
	if len(parts) == 1 {
		return ""
	}
	return hashParts(append([]string{epoch}, parts[1:]...)...)
}

// keptTimerParts has the timerParts of each record's FiredTimer, until the garbage collector frees
// it. A field would break released programs, which compare both structs with their own literals.
var keptTimerParts sync.Map

func keepTimerParts(timer *FiredTimer, parts []string) {
	var key any = weak.Make(timer)
	keptTimerParts.Store(key, parts)
	runtime.AddCleanup(timer, keptTimerParts.Delete, key)
}

// MessageIDs gives the [Topic.MessageID] of each message of a [Task]. Pass the context of the
// [Handler], before you change the bytes of a value. Another context gives nil.
func MessageIDs(ctx context.Context) []string {
	handled, ok := ctx.Value(handledKey{}).(*handledMessages)
	if !ok {
		return nil
	}
	var ids []string
	for at := handled.from; at < handled.to; at++ {
		m := handled.task.Messages[at]
		record := Record[[]byte]{Group: m.MessageGroup}
		record.place(handled.task, at)
		ids = append(ids, record.messageID(handled.topic, timerParts(decodeHeaders(m.Headers), m.Value)))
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

// timerParts gives the header with the mark, and then the parts of a timer, if the message is one.
func timerParts(headers map[string]string, value []byte) []string {
	name, ok := headers["seriatim-timer"]
	digits := headers["seriatim-timer-due"]
	due, err := strconv.ParseUint(digits, 10, 64)
	if !ok || err != nil || len(digits) > dueDigitsMax {
		return []string{headers[idMarkHeader]}
	}
	return []string{headers[idMarkHeader], decimal(due), name, string(value)}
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
