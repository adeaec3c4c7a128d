package seriatim

import (
	"fmt"
	"slices"
	"sync"
)

// LossError says that sends have failed. It says nothing against the other sends, so don't repeat
// them all: it unwraps to an [*Error] with the outcome [Unknown].
type LossError struct {
	Sends           int    // How many sends have failed.
	Messages        int    // How many of their messages have failed.
	UnknownMessages int    // How many of those might be stored. The others are not.
	Sample          *Error // The error of one send that has failed in this way.
}

// Error gives the numbers and the sample.
func (e *LossError) Error() string {
	return fmt.Sprintf("%d sends with %d messages have failed (%d might be stored), one with %s: %s",
		e.Sends, e.Messages, e.UnknownMessages, e.Sample.Code, e.Sample.Message)
}

// Unwrap gives the sample with the outcome [Unknown].
func (e *LossError) Unwrap() error { return e.Sample.with(Unknown) }

func (e *LossError) add(other LossError) {
	e.Sends += other.Sends
	e.Messages += other.Messages
	e.UnknownMessages += other.UnknownMessages
	if e.Sample == nil {
		e.Sample = other.Sample
	}
}

// lossScope chooses sends. A zero field matches all.
type lossScope struct {
	producer uint64 // Its number, so that a count keeps no closed producer in memory.
	topic    string
}

func (s lossScope) includes(other lossScope) bool {
	return (s.producer == 0 || s.producer == other.producer) && (s.topic == "" || s.topic == other.topic)
}

type lossKey struct {
	lossScope
	code Code
}

// lossCount counts failed sends of one kind.
type lossCount struct {
	LossError
	key lossKey
}

// unseenLosses counts a client's failed sends of which nobody has been told.
type unseenLosses struct {
	mu      sync.Mutex // Also guards Future.countedIn.
	counts  map[*lossCount]struct{}
	growing map[lossKey]*lossCount // The counts that no report has read.
}

func newUnseenLosses() *unseenLosses {
	return &unseenLosses{counts: map[*lossCount]struct{}{}, growing: map[lossKey]*lossCount{}}
}

func (u *unseenLosses) add(f *Future) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f.countedIn = u.countOf(lossKey{lossScope{f.producer.number, f.topic}, f.err.Code})
	f.countedIn.add(f.loss())
}

func (u *unseenLosses) countOf(key lossKey) *lossCount {
	if u.growing[key] == nil {
		u.growing[key] = &lossCount{key: key}
		u.counts[u.growing[key]] = struct{}{}
	}
	return u.growing[key]
}

// forgetProducer bounds the memory of a program that makes many producers, and never flushes. When
// nobody has a producer or its futures any more, its counts join the client's one for each code.
func (u *unseenLosses) forgetProducer(number uint64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for key, count := range u.growing {
		if key.producer == number {
			delete(u.growing, key)
			delete(u.counts, count)
			u.countOf(lossKey{code: key.code}).add(count.LossError)
		}
	}
}

// markSeen notes that the application has got the error of a send.
func (u *unseenLosses) markSeen(f *Future) {
	u.mu.Lock()
	defer u.mu.Unlock()
	count := f.countedIn
	if count == nil {
		return
	}
	f.countedIn = nil
	loss := f.loss()
	count.Sends--
	count.Messages -= loss.Messages
	count.UnknownMessages -= loss.UnknownMessages
	if count.Sends == 0 {
		delete(u.counts, count)
		if u.growing[count.key] == count {
			delete(u.growing, count.key)
		}
	}
}

// lossReport belongs to one flush. What it has read counts as seen only at its end. So flushes that
// overlap all report a loss, and one that gives up hides none.
type lossReport struct {
	unseen  *unseenLosses
	earlier LossError
	counts  []*lossCount // Those that earlier sums up.
	pending []*Future
}

func (u *unseenLosses) beginReport(scope lossScope, pending []*Future) *lossReport {
	u.mu.Lock()
	defer u.mu.Unlock()
	r := &lossReport{unseen: u}
	for count := range u.counts {
		if scope.includes(count.key.lossScope) {
			r.earlier.add(count.LossError)
			r.counts = append(r.counts, count)
			delete(u.growing, count.key)
		}
	}
	r.pending = slices.DeleteFunc(pending, func(f *Future) bool {
		_, hasJustFailed := u.counts[f.countedIn]
		return hasJustFailed
	})
	return r
}

// end gives a *LossError or nil. The pending sends must be done.
func (r *lossReport) end() error {
	loss := r.earlier
	for _, f := range r.pending {
		if f.err != nil && !f.callerKnows {
			loss.add(f.loss())
			r.unseen.markSeen(f)
		}
	}
	r.unseen.mu.Lock()
	defer r.unseen.mu.Unlock()
	for _, count := range r.counts {
		delete(r.unseen.counts, count)
	}
	if loss.Sends == 0 {
		return nil
	}
	return &loss
}
