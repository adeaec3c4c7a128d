package seriatim

import (
	"bytes"
	"maps"
	"slices"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// SendOption changes one send.
type SendOption func(*Future)

// sendOptions is what the options of one send have chosen.
type sendOptions struct {
	expected    uint64 // The sequence that the first message must get. 0: any.
	id          string
	key         []byte
	headers     map[string]string
	timers      []*pb.TimerChange
	timersOnly  bool
	independent bool
	ordered     bool
	invalid     error // Why an option can't be used.
}

// ownRun tells whether the send's messages must not share a run with other sends.
func (o *sendOptions) ownRun() bool { return o.expected != 0 || o.timers != nil || o.id != "" }

// ExpectSequence stores all messages of a send if their group has exactly n before them, else none.
// The messages must be of one group.
func ExpectSequence(n uint64) SendOption {
	expected := min(n, wireNumberMax) + 1
	return func(f *Future) {
		f.refuseIf(f.expected != 0 && f.expected != expected, "two expected sequences")
		f.expected = expected
	}
}

// WithID names a send to one group, with 1 to 256 bytes of UTF-8. For the topic's IDWindow, a
// repeat from any process stores nothing, and gets the first result with Duplicate set. Other
// values under that id fail with [ErrIDReused], and the error has the FirstReceipt.
func WithID(id string) SendOption {
	return func(f *Future) {
		if !validName(id) {
			f.invalid = refusal(ErrInvalidArgument, "the id %.300q is not 1 to 256 bytes of UTF-8", id)
		}
		f.refuseIf(f.id != "" && f.id != id, "two ids")
		f.id = id
	}
}

// Independent gives a send no order with the others that are pending. It fails alone, halts
// nothing, and is sent even if its group is halted. Use it in a server, where the requests of
// strangers share a group. The messages of the send itself keep their order. A call is independent
// without this option.
func Independent() SendOption {
	return func(f *Future) {
		f.refuseIf(f.ordered, "Ordered and Independent")
		f.independent = true
	}
}

// Ordered lets a call keep its order with the pending sends and ordered calls of its group, as a
// send does. If one of them is not applied, those behind it fail with [ErrEarlierFailed].
func Ordered() SendOption {
	return func(f *Future) {
		f.refuseIf(f.independent, "Ordered and Independent")
		f.ordered = true
	}
}

// refuseIf fails a send whose options contradict each other.
func (o *sendOptions) refuseIf(contradicts bool, what string) {
	if contradicts {
		o.invalid = refusal(ErrInvalidArgument, "a send can't have %s", what)
	}
}

// hasIndependent is for a send that has failed before it got a future.
func hasIndependent(options []SendOption) bool {
	var f Future
	for _, option := range options {
		if option != nil {
			option(&f)
		}
	}
	return f.independent
}

// WithKey gives a key to each message of the send that has none. The key is for the application,
// and affects neither the order nor the partition.
func WithKey(key []byte) SendOption {
	return func(f *Future) {
		f.refuseIf(f.key != nil && !bytes.Equal(f.key, key), "two keys")
		f.key = key
	}
}

// WithHeaders adds headers to each message of the send. A message's own headers take precedence.
func WithHeaders(headers map[string]string) SendOption {
	return func(f *Future) { f.headers = mergeHeaders(f.headers, headers) }
}

// WithTimerCancel cancels a timer of the group, in one commit with the send. [Topic.WithTimer] sets
// one.
func WithTimerCancel(name string) SendOption {
	return func(f *Future) {
		if err := checkTimerName(name); err != nil {
			f.invalid = err
		}
		f.timers = append(f.timers, &pb.TimerChange{Name: name, Cancel: true})
	}
}

// TimersOnly lets a send of a [Producer] change timers without storing a message. Give it one
// message that has only its group. [Topic.Schedule] and [Topic.CancelTimer] do this for you.
func TimersOnly() SendOption {
	return func(f *Future) { f.timersOnly = true }
}

// decorate gives the messages with the key and the headers of the options.
func (o *sendOptions) decorate(messages []Message) []Message {
	if o.key == nil && o.headers == nil {
		return messages
	}
	messages = slices.Clone(messages)
	for i := range messages {
		m := &messages[i]
		if len(m.Key) == 0 {
			m.Key = o.key
		}
		m.Headers = mergeHeaders(o.headers, m.Headers)
	}
	return messages
}

// mergeHeaders gives a new map, in which the second one takes precedence.
func mergeHeaders(first, second map[string]string) map[string]string {
	merged := make(map[string]string, len(first)+len(second))
	maps.Copy(merged, first)
	maps.Copy(merged, second)
	return merged
}
