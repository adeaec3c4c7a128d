package seriatim

import (
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	timerNameBytesMax, timerHeadersMax, timerMessageBytesMax = 128, 62, 16 << 10
	timerDelayMax                                            = 3660 * 24 * time.Hour

	// A lower due time was probably meant as seconds.
	timerDueMillisecondsMin = 1e12
)

// Timer is a message that the broker appends to its group later, once. Give After or At. A timer in
// the past fires at once. One with neither field is refused, since its time is probably missing. So
// use At for a computed time: a computed After can be 0.
type Timer[T any] struct {
	After   time.Duration // 1 ms to 3,660 days, from the send or from a step's message.
	At      time.Time     // A time before September 2001 is refused as a mistake.
	Value   T             // The message has up to 16 KiB; in a step, up to 2 KiB.
	Key     []byte
	Headers map[string]string
}

// FiredTimer describes the timer that has sent a message.
type FiredTimer struct {
	Name string
	Due  time.Time
}

// CancelResult says what the cancel of a timer has found.
type CancelResult int

// The results of a cancel. In each case, the timer does not fire afterwards.
const (
	CancelUnknown    CancelResult = iota // The send was repeated.
	CancelRemoved                        // It has removed a pending timer.
	CancelNotPending                     // There was no such timer, or it had fired.
)

// String gives "removed", "not-pending" or "unknown".
func (r CancelResult) String() string {
	switch r {
	case CancelRemoved:
		return "removed"
	case CancelNotPending:
		return "not-pending"
	}
	return "unknown"
}

// change checks and copies the timer.
func (t Timer[T]) change(codec Codec[T], name string) (*pb.TimerChange, error) {
	if err := checkTimerName(name); err != nil {
		return nil, err
	}
	hasDelay, hasTime := t.After != 0, !t.At.IsZero()
	if hasDelay == hasTime || t.After > timerDelayMax || lacksUnit(t.After) {
		return nil, refusal(ErrInvalidTimer,
			"the timer %q needs either After, from 1 ms to 3,660 days, or At, which may be now or earlier; "+
				"its After is %v", name, t.After)
	}
	if len(t.Headers) > timerHeadersMax {
		return nil, refusal(ErrInvalidTimer, "the timer %q has more than %d headers", name, timerHeadersMax)
	}
	if err := checkHeaders(t.Headers); err != nil {
		return nil, err
	}
	value, err := encode(codec, "timer's value", t.Value)
	if err != nil {
		return nil, err
	}
	message := &pb.Message{
		Key: slices.Clone(t.Key), Value: slices.Clone(value), Headers: encodeHeaders(t.Headers),
	}
	if size := proto.Size(message); size > timerMessageBytesMax {
		return nil, refusal(ErrMessageTooLarge, "the timer %q has %d bytes, the limit is 16 KiB", name, size)
	}
	change := &pb.TimerChange{Name: name, AfterMs: wholeMilliseconds(t.After), Message: message}
	if hasTime {
		if t.At.UnixMilli() < timerDueMillisecondsMin {
			return nil, refusal(ErrInvalidTimer, "the timer %q is due at %v; is the unit wrong?", name, t.At)
		}
		change.AtMs = uint64(t.At.UnixMilli())
	}
	return change, nil
}

func checkTimerName(name string) error {
	if name == "" || len(name) > timerNameBytesMax || !utf8.ValidString(name) {
		return refusal(ErrInvalidTimer, "the timer's name %.200q is not 1 to 128 bytes of UTF-8", name)
	}
	return nil
}

// lacksUnit tells whether a duration is so short that it was probably written as a bare number.
func lacksUnit(d time.Duration) bool { return d > 0 && d < time.Millisecond }

func checkUnit(field string, d time.Duration) error {
	if lacksUnit(d) {
		return refusal(ErrInvalidArgument, "%s is %v, below 1ms; is its unit missing?", field, d)
	}
	return nil
}

// wholeMilliseconds rounds up, and counts a negative duration as 0.
func wholeMilliseconds(d time.Duration) uint64 {
	return (uint64(max(d, 0)) + uint64(time.Millisecond) - 1) / uint64(time.Millisecond)
}

func firedTimer(headers map[string]string) *FiredTimer {
	name, ok := headers["seriatim-timer"]
	if !ok {
		return nil
	}
	due, err := strconv.ParseUint(headers["seriatim-timer-due"], 10, 53)
	if err != nil {
		return nil
	}
	return &FiredTimer{Name: name, Due: time.UnixMilli(int64(due))}
}
