package seriatim

import (
	"regexp"
	"strconv"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// StartPosition says where a read or a subscription begins. Its zero value is [FromStart].
type StartPosition struct {
	kind     startKind
	time     time.Time
	position Position
	number   uint64 // An offset, or a number of messages.
	text     string // Of FromPosition.
}

type startKind int

const (
	startEarliest startKind = iota
	startLatest
	startTime
	startOffset
	startAfter
	startLast
	startMalformed
)

// FromStart begins at the first message that is still stored.
func FromStart() StartPosition { return StartPosition{} }

// FromEnd begins after the last stored message. A read looks for that when its loop has begun, so
// it can miss a message that you send meanwhile. To miss none, use [FromAfter].
func FromEnd() StartPosition { return StartPosition{kind: startLatest} }

// FromTime begins at the first message that was stored at or after this time.
func FromTime(t time.Time) StartPosition {
	if t.UnixMilli() <= 0 {
		return FromStart()
	}
	return StartPosition{kind: startTime, time: t.Truncate(time.Millisecond)}
}

// FromOffset begins at this offset of each partition. A read must name its partitions.
func FromOffset(offset uint64) StartPosition { return StartPosition{kind: startOffset, number: offset} }

// FromAfter begins after a message of the group that is read. If the group has ended and begun
// again since then, the read begins at its first message.
func FromAfter(position Position) StartPosition {
	return StartPosition{kind: startAfter, position: position}
}

var positionPattern = regexp.MustCompile(`^(p?)(\d{1,16}):(\d{1,16})(?::(\d{1,16})(?::[0-9a-f]{1,32})?)?$`)

// FromPosition begins after the Position of a [ReadEvent], or the text of a [Position]. An empty
// text means [FromStart]. A read without a Group must name the event's partition, and no other. A
// read refuses a malformed text with [ErrInvalidArgument].
func FromPosition(text string) StartPosition {
	if text == "" {
		return FromStart()
	}
	parts := positionPattern.FindStringSubmatch(text)
	if parts == nil {
		return StartPosition{kind: startMalformed, text: text}
	}
	var numbers [3]uint64
	for i := range numbers {
		numbers[i], _ = strconv.ParseUint(parts[2+i], 10, 64) // A missing time stamp gives 0.
	}
	start := FromStart()
	switch {
	case max(numbers[0], numbers[1], numbers[2]) > wireNumberMax:
		start.kind = startMalformed
	case parts[1] == "p":
		start = FromOffset(numbers[1])
	case numbers[0] > 0 || numbers[1] > 0:
		start = FromAfter(Position{numbers[0], numbers[1]})
	}
	start.text = text
	return start
}

// FromLast begins with the newest messages of the group that is read, at most count.
func FromLast(count int) StartPosition {
	if count <= 0 {
		return FromEnd()
	}
	return StartPosition{kind: startLast, number: min(uint64(count), wireNumberMax)}
}

func (s StartPosition) applyToFetch(request *pb.FetchRequest) {
	switch s.kind {
	case startEarliest:
		request.From = pb.FetchFrom_FETCH_FROM_EARLIEST
	case startLatest:
		request.From = pb.FetchFrom_FETCH_FROM_LATEST
	case startTime:
		request.From, request.TimeMs = pb.FetchFrom_FETCH_FROM_TIME, uint64(s.time.UnixMilli())
	case startOffset:
		request.From, request.Offset = pb.FetchFrom_FETCH_FROM_OFFSET, s.number
	case startAfter:
		request.From = pb.FetchFrom_FETCH_FROM_AFTER_SEQUENCE
		request.RouteEpoch, request.AfterSequence = s.position.RouteEpoch, s.position.Sequence
	case startLast:
		request.From, request.LastMessages = pb.FetchFrom_FETCH_FROM_LAST_MESSAGES, s.number
	}
}

func (s StartPosition) applyToSubscription(request *seriatimadmin.CreateSubscriptionRequest) error {
	if s.text != "" {
		return refusal(ErrInvalidArgument, "only a read can begin at a position")
	}
	switch s.kind {
	case startEarliest:
		request.Start = seriatimadmin.SubscriptionStartEarliest
	case startLatest:
		request.Start = seriatimadmin.SubscriptionStartLatest
	case startTime:
		request.Start, request.StartTime = seriatimadmin.SubscriptionStartTime, s.time
	case startOffset:
		request.Start, request.StartOffset = seriatimadmin.SubscriptionStartOffset, s.number
	case startAfter, startLast:
		return refusal(ErrInvalidArgument, "only the read of one group can begin there")
	}
	return nil
}
