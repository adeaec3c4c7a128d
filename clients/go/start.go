package seriatim

import (
	"fmt"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// StartPosition says where a read or a subscription begins. Its zero value is [FromStart].
type StartPosition struct {
	kind   startKind
	time   time.Time
	number uint64 // An offset, or a number of messages.
	text   string // A position, or what is malformed.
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

// FromAfter begins after a message of the group that is read. If the stored messages don't continue
// there, the read reports a reset.
func FromAfter(position Position) StartPosition { return FromPosition(position.String()) }

// FromPosition begins after the Position of a [ReadEvent], or the text of a [Position]. An empty
// text means [FromStart]. A read without a Group must name the event's partition, and no other. A
// read refuses a malformed text with [ErrInvalidArgument].
func FromPosition(text string) StartPosition {
	if text == "" {
		return FromStart()
	}
	start := StartPosition{text: text}
	switch isOfPartition, position, ok := parsePosition(text); {
	case !ok:
		start.kind = startMalformed
	case isOfPartition:
		start.kind = startOffset
	case position.RouteEpoch > 0 || position.Sequence > 0:
		start.kind = startAfter
	}
	return start
}

// FromLast begins with the newest messages of the group that is read, at most count.
func FromLast(count int) StartPosition {
	switch {
	case count < 0:
		return StartPosition{kind: startMalformed, text: fmt.Sprintf("FromLast(%d)", count)}
	case count == 0:
		return FromEnd()
	}
	return StartPosition{kind: startLast, number: min(uint64(count), wireNumberMax)}
}

// takesWhatIsStored tells whether messages that were removed before the read are no gap.
func (s StartPosition) takesWhatIsStored() bool {
	return s.kind == startEarliest || s.kind == startTime || s.kind == startLast
}

func (s StartPosition) applyToFetch(request *pb.FetchRequest) {
	switch {
	case s.text != "":
		request.Position = s.text
	case s.kind == startEarliest:
		request.From = pb.FetchFrom_FETCH_FROM_EARLIEST
	case s.kind == startLatest:
		request.From = pb.FetchFrom_FETCH_FROM_LATEST
	case s.kind == startTime:
		request.From, request.TimeMs = pb.FetchFrom_FETCH_FROM_TIME, uint64(s.time.UnixMilli())
	case s.kind == startOffset:
		request.From, request.Offset = pb.FetchFrom_FETCH_FROM_OFFSET, s.number
	case s.kind == startLast:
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
	case startLast:
		return refusal(ErrInvalidArgument, "only the read of one group can begin there")
	}
	return nil
}
