package seriatim

import (
	"cmp"
	"errors"
	"time"
)

// rejection is the error of Reject and of Park, so the outermost of them counts.
type rejection struct {
	error
	parks bool
}

func (r rejection) Unwrap() error { return r.error }

// Reject marks a handler's error as permanent: the subscription's poison policy applies at once.
// The result may be wrapped or joined with other errors.
func Reject(reason error) error { return rejection{error: cmp.Or(reason, errors.New("rejected"))} }

// Park is the error of a step whose group can't go on, though its message is not to blame. The
// group waits for an operator, whatever the poison policy is. Without steps, it acts as [Reject].
func Park(reason error) error {
	return rejection{error: cmp.Or(reason, errors.New("parked")), parks: true}
}

// Postpone is a handler's error that delays the group, by at most a day. It counts no failure, and
// leaves the message's earlier failures as they are. All messages of a step wait together. It may
// be wrapped or joined with other errors. [Reject] and [Park] win against it.
type Postpone time.Duration

// Error names the delay.
func (p Postpone) Error() string { return "postponed for " + time.Duration(p).String() }

// KeepFailures gives the postponement itself, since that keeps the message's failures.
func (p Postpone) KeepFailures() error { return p }

// Whole gives the postponement itself, since that delays all messages of a step.
func (p Postpone) Whole() error { return p }

// ForgetFailures gives a postponement after which the message has no failures. Use it if the
// handler has made progress with the message.
func (p Postpone) ForgetFailures() error { return forgottenFailures{p} }

// forgottenFailures wraps a Postpone.
type forgottenFailures struct{ error }

func (f forgottenFailures) Unwrap() error { return f.error }

// postponement finds a Postpone in an error. A pointer to one is an error too.
func postponement(err error) (time.Duration, bool) {
	if delay, ok := errors.AsType[Postpone](err); ok {
		return time.Duration(delay), true
	}
	if delay, ok := errors.AsType[*Postpone](err); ok {
		return time.Duration(*delay), true
	}
	return 0, false
}
