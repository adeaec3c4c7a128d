package seriatim

import (
	"cmp"
	"context"
	"crypto/rand"
	"strconv"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const timerDelayMax, timerBytesMax = 3660 * 24 * time.Hour, 16 << 10

// Timer has a message that the broker appends to its group when it is due. Give After or At.
type Timer struct {
	Name       string // 1 to 128 bytes of UTF-8. It replaces the group's timer of that name.
	After      time.Duration
	At         time.Time
	Key, Value []byte
	Headers    map[string]string // Up to 62.
	cancel     bool
}

// SetTimer sets a timer in one commit with the messages of a send, which must be of one group.
func SetTimer(t Timer) SendOption { return func(f *Future) { f.timers = append(f.timers, t) } }

// CancelTimer is like [SetTimer], but removes the timer, if the group has it.
func CancelTimer(name string) SendOption { return SetTimer(Timer{Name: name, cancel: true}) }

func timersOnly(f *Future) { f.timersOnly = true }

// SendTimers is like [Producer.Send], but stores no message. Its one receipt has the sequence 0.
func (p *Producer) SendTimers(topic, group string, changes ...SendOption) (*Future, error) {
	return p.Send(topic, []Message{{Group: group}}, append([]SendOption{timersOnly}, changes...)...)
}

// Schedule sets a timer without a send, and waits. It gives the timer's name. Default: random.
func (p *Producer) Schedule(ctx context.Context, topic, group string, t Timer) (string, error) {
	t.Name = cmp.Or(t.Name, rand.Text())
	_, err := p.SendSingleOrderedMessage(ctx, topic, group, nil, nil, timersOnly, SetTimer(t))
	return t.Name, err
}

// CancelTimer removes a timer without a send, and waits. A missing timer is no error.
func (p *Producer) CancelTimer(ctx context.Context, topic, group, name string) error {
	_, err := p.SendSingleOrderedMessage(ctx, topic, group, nil, nil, timersOnly, CancelTimer(name))
	return err
}

// Timer gives the name and the due time of the timer that has sent this message, if one has.
func (m Message) Timer() (name string, due time.Time, ok bool) {
	ms, err := strconv.ParseUint(m.Headers["seriatim-timer-due"], 10, 53)
	if name = m.Headers["seriatim-timer"]; name == "" || err != nil {
		return "", time.Time{}, false
	}
	return name, time.UnixMilli(int64(ms)), true
}

// encode checks and copies the timer. It rounds times up, so that no timer fires early.
func (t Timer) encode(group string, only bool, bytesMax int) (*pb.TimerChange, error) {
	change := &pb.TimerChange{Group: group, Name: t.Name, Cancel: t.cancel, TimersOnly: only}
	switch {
	case !validName(t.Name) || len(t.Name) > 128 || len(t.Headers) > 62:
		return nil, refusal("INVALID_TIMER", "a timer has a name of 1 to 128 bytes of UTF-8, and at most 62 headers")
	case t.cancel:
		return change, nil
	case t.At.IsZero() && t.After > 0 && t.After <= timerDelayMax:
		change.AfterMs = uint64((t.After + time.Millisecond - 1).Milliseconds())
	case t.After == 0 && t.At.Unix() >= 1e9 && time.Until(t.At) <= timerDelayMax:
		change.AtMs = uint64(t.At.Add(time.Millisecond - 1).UnixMilli())
	default:
		return nil, refusal("INVALID_TIMER", "give %q either After above 0, or At after 2001; at most 3,660 days ahead", t.Name)
	}
	bytes, err := (&Message{"", t.Key, t.Value, t.Headers}).encode(min(bytesMax, timerBytesMax))
	change.Message = &pb.Message{}
	change.Message.ProtoReflect().SetUnknown(bytes)
	return change, err
}
