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
// group waits for an operator, whatever the poison policy is. Without steps, or with a node of an
// earlier release, it acts as [Reject].
func Park(reason error) error {
	return rejection{error: cmp.Or(reason, errors.New("parked")), parks: true}
}

// Postpone is a handler's error that delays the group, by at most a day, and counts no failure. It
// may be wrapped or joined with other errors. [Reject] and [Park] win against it.
type Postpone time.Duration

// Error names the delay.
func (p Postpone) Error() string { return "postponed for " + time.Duration(p).String() }

// KeepFailures gives a postponement that leaves the message's failures as they are, where a plain
// one forgets them. Use it if the handler has not tried, for example behind a circuit breaker.
// A node of an earlier release forgets them anyway, and the worker then warns once.
func (p Postpone) KeepFailures() error { return keptFailures{p} }

// keptFailures wraps a Postpone.
type keptFailures struct{ error }

func (k keptFailures) Unwrap() error { return k.error }

// Whole gives a postponement for all messages of a step: they wait for the delay, and can then come
// in one batch. After a plain one, they come again at once, one by one. A node of an earlier
// release ignores it, and the worker then warns once. To keep the failures too, return
// errors.Join(p.Whole(), p.KeepFailures()).
func (p Postpone) Whole() error { return wholeStep{p} }

// wholeStep wraps a Postpone.
type wholeStep struct{ error }

func (w wholeStep) Unwrap() error { return w.error }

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
