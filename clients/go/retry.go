package seriatim

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

const (
	defaultTimeout = 30 * time.Second

	// The first attempt of a call has this long. Later ones get more, for a slow link.
	attemptTimeout, attemptTimeoutMax = 3 * time.Second, time.Minute

	// A pause between two attempts has a random length from one to two times such a value.
	pauseMin, pauseMax = 10 * time.Millisecond, 250 * time.Millisecond
)

// repeatRule says which failed attempts of a call may be repeated.
type repeatRule bool

const (
	repeatAlways     repeatRule = true
	repeatNotApplied repeatRule = false // Only those that were certainly not applied.
)

// invoke makes a unary call whose repeat does no harm.
func (t *transport) invoke(ctx context.Context, method string, in, out any) error {
	return t.retry(ctx, repeatAlways, func(ctx context.Context, l *link) error {
		return l.Invoke(ctx, method, in, out)
	})
}

// retry repeats an attempt until the context ends, or for 30 s if that has no deadline.
func (t *transport) retry(ctx context.Context, rule repeatRule, attempt attemptFunc) error {
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	began, outcome := time.Now(), NotApplied
	for {
		limited, endAttempt := ctx, func() {}
		if rule == repeatAlways {
			timeout := min(attemptTimeout+time.Since(began)/3, attemptTimeoutMax)
			limited, endAttempt = context.WithTimeout(ctx, timeout)
		}
		err := t.use(limited, expectIn(callLate), attempt)
		endAttempt()
		if err == nil {
			return nil
		}
		if err.Outcome == Unknown {
			outcome = Unknown
		}
		unsafe := rule == repeatNotApplied && outcome == Unknown
		if !err.Retryable() || unsafe && !hasEnded(ctx) {
			return err.with(outcome)
		}
		if !sleep(ctx, backoff(time.Since(began), err)) {
			return gaveUp(ctx, outcome, err)
		}
	}
}

// hasEnded also waits for a context whose deadline has passed. gRPC can notice that first.
func hasEnded(ctx context.Context) bool {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= 0 {
		<-ctx.Done()
	}
	return ctx.Err() != nil
}

func gaveUp(ctx context.Context, outcome Outcome, last *Error) *Error {
	return contextError(ctx, outcome, "the last attempt failed with "+last.Error()).after(last)
}

// streamRetry decides whether a broken stream is opened again.
type streamRetry struct {
	security     *security
	endless      bool      // Otherwise it gives up after 30 s of failures, unless ctx has a deadline.
	failingSince time.Time // Zero while the stream makes progress.
	accepted     bool      // The latest stream has had a response.
}

func (r *streamRetry) progressed() { r.failingSince, r.accepted = time.Time{}, true }

// pause waits before the next attempt, or gives the error with which the stream ends.
func (r *streamRetry) pause(ctx context.Context, err *Error) error {
	renews := r.accepted && r.security.mayRenew(err)
	r.accepted = false
	if r.failingSince.IsZero() {
		r.failingSince = time.Now()
	}
	age := time.Since(r.failingSince)
	_, hasDeadline := ctx.Deadline()
	isFinal := !err.Retryable() && !renews
	isTooLate := !r.endless && !hasDeadline && age > defaultTimeout
	if isFinal || isTooLate {
		return err.with(NotApplied)
	}
	if !sleep(ctx, backoff(age, err)) {
		return gaveUp(ctx, NotApplied, err)
	}
	return nil
}

func withDefaultTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, defaultTimeout)
}

// backoff gives the pause after an error, for a call of this age.
func backoff(age time.Duration, err *Error) time.Duration {
	if err.failedOver || errors.Is(err, errSilent) {
		return 0 // The next endpoint deserves an attempt at once.
	}
	half := min(pauseMin+age/4, pauseMax)
	return err.RetryAfter + half + rand.N(half)
}

// sleep waits, and tells whether the context has outlasted the time.
func sleep(ctx context.Context, duration time.Duration) bool {
	return await(ctx, time.After(duration))
}

// await waits for the event, and tells whether the context has outlasted it.
func await[T any](ctx context.Context, event <-chan T) bool {
	select {
	case <-event:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}
