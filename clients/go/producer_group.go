package seriatim

import (
	"cmp"
	"context"
	"slices"
	"time"
)

type groupKey struct{ topic, name string }

type groupPhase int

const (
	idle   groupPhase = iota // The group has no messages.
	queued                   // It is ready, or pauses before its next attempt.
	flying                   // It is in a request.
)

// identity is a producer id with its epoch. A group numbers its messages for each identity.
type identity struct {
	id    uint64
	epoch uint32
}

// group is what a producer knows of one group. At most one run of it is in flight.
type group struct {
	groupKey
	run
	phase    groupPhase
	bucket   uint32 // Its partition modulo partitionBuckets.
	identity *identity
	stored   uint64 // Messages that are stored with this identity.
	queue    []entry
}

// run describes the start of a group's queue. Its messages do not change between attempts, except
// that a shared run loses the parts that have a verdict.
type run struct {
	length, bytes int
	timeouts      int     // Each makes the deadline of the next attempt longer.
	head          *Future // The send of its first message.
	runsMax       int     // After a refused request, this limit helps to find the bad run. 0: none.
	began         time.Time
	unknown       bool // An attempt might have stored it.
	renewed       bool // The group has asked for its identity again because of this run.
	triedNewToken bool // A node has refused the token once.
	lastError     *Error
	parts         []*part // Nil unless the run is shared.
	openParts     []*part // The parts of the next attempt.
	deferredParts []*part // They wait while the run tries one part at a time.
	deferredBy    *Error
}

// entry is a queued message.
type entry struct {
	wire   []byte  // As a field of a request.
	future *Future // Nil after the message has got its result.
	index  int     // In its send.
	size   int     // For the first message, it includes the timers of its send.
}

func (e entry) isIndependent() bool { return e.future != nil && e.future.independent }

func (e entry) hasResult() bool { return e.future == nil }

// formRun prefers a shared run. Any other run fails as a whole. So it has one send that is
// independent or has an id, timers or an expected sequence, or as many other messages as fit.
func (g *group) formRun(messagesMax, bytesMax int) {
	if g.formSharedRun(messagesMax, bytesMax) {
		return
	}
	for at, e := range g.queue {
		head := g.queue[0].future
		bytes := g.bytes + e.size + framingBytes
		inseparable := at == 0 || head.ownRun() && e.future == head
		fits := !head.ownRun() && !e.future.ownRun() && at < messagesMax && bytes <= bytesMax
		mayJoin := e.future == head || !head.independent && !e.future.independent
		if !inseparable && !(fits && mayJoin) {
			return
		}
		g.length, g.bytes, g.head = at+1, bytes, head
	}
}

// placeOf gives the first message of a send that has no result, or -1.
func (g *group) placeOf(f *Future) int {
	return slices.IndexFunc(g.queue, func(e entry) bool { return e.future == f })
}

// mayBeStored counts the first messages of the queue that an attempt has stored or can still store.
func (g *group) mayBeStored() int {
	if g.unknown || g.phase == flying && g.identity != nil {
		return g.length
	}
	return 0
}

// schedule makes a group ready for a request, or idle if it has no messages.
func (p *Producer) schedule(g *group) {
	if len(g.queue) == 0 {
		g.phase, g.run, g.queue = idle, run{}, nil
		return
	}
	g.phase = queued
	p.ready = append(p.ready, g)
	p.wake.Signal()
}

// remove takes a range of messages out of a group's queue and the buffer.
func (p *Producer) remove(g *group, from, to int) {
	for _, e := range g.queue[from:to] {
		p.bufferBytes -= e.size + overheadBytes
	}
	if to < len(g.queue)/8 { // Independent sends leave one by one, so don't shift a long rest.
		copy(g.queue[to-from:], g.queue[:from])
		clear(g.queue[:to-from])
		g.queue = g.queue[to-from:]
	} else {
		g.queue = slices.Delete(g.queue, from, to)
	}
	if from == 0 {
		g.run = run{}
	}
	if len(g.queue) == 0 && p.emptied != nil {
		close(p.emptied)
		p.emptied = nil
	}
}

// removeOrdered removes the messages from a place on, apart from those of independent sends.
func (p *Producer) removeOrdered(g *group, from int) {
	end := len(g.queue)
	for at := end - 1; at >= from; at-- {
		if g.queue[at].isIndependent() { // They gather at the end, in their order.
			end--
			g.queue[at], g.queue[end] = g.queue[end], g.queue[at]
		}
	}
	p.remove(g, from, end)
}

// resolve gives a queued message its result. The last result of a send ends its future.
func (p *Producer) resolve(g *group, at int, receipt Receipt) {
	e := &g.queue[at]
	f := e.future
	if f == nil {
		return
	}
	e.future = nil
	f.receipts[e.index] = receipt
	if receipt.Err != nil {
		if !f.independent {
			p.unreported[g.groupKey]++
		}
		f.failed = append(f.failed, g)
		if len(f.failed) == 1 && f.waiters.Load() == 0 {
			p.logFailure(g.groupKey, receipt.Err)
		}
	}
	f.open--
	if f.open == 0 {
		p.finish(f)
	}
}

func (p *Producer) finish(f *Future) {
	if !f.independent {
		for _, g := range f.failed {
			p.unreported[g.groupKey]--
			if p.unreported[g.groupKey] == 0 {
				delete(p.unreported, g.groupKey)
			}
		}
	}
	if len(f.failed) > 0 {
		f.err = f.failure()
		f.callerKnows = f.form != formEnqueue && f.waiters.Load() > 0
		if !f.callerKnows {
			p.client.losses.add(f)
		}
	}
	if f.stopWatch != nil {
		f.stopWatch()
	}
	if f.endTrace != nil {
		receipts := slices.Clone(f.receipts)
		p.unfinished.Go(func() { f.endTrace(receipts) })
	}
	p.pending.Remove(f.place)
	close(f.done)
	p.unfinished.Done()
}

// logFailure logs in another goroutine, because a logger may be slow or use the producer.
func (p *Producer) logFailure(key groupKey, err error) {
	if !p.failureLog.allow(time.Now()) {
		p.unlogged++
		return
	}
	p.unfinished.Go(func() {
		p.client.log.Warn("seriatim: a send failed", "topic", key.topic, "group", key.name, "error", err)
	})
}

// logBacklog counts the failures that have got no line. A closing producer does that at its end.
func (p *Producer) logBacklog(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if count := p.unlogged; count > 0 && p.closedWith != errClosed && p.failureLog.allow(now) {
		p.unlogged = 0
		p.unfinished.Go(func() { p.logUnlogged(count) })
	}
}

func (p *Producer) logUnlogged(count int) {
	p.client.log.Warn("seriatim: further sends failed", "count", count)
}

// fail gives the error to the first send that waits, and EARLIER_FAILED to the sends behind it. A
// run that might be stored stays in the queue, so that no later send overtakes it. Independent
// sends go on.
func (p *Producer) fail(g *group, err *Error) { p.failFrom(g, 0, err) }

// failFrom is fail for the messages from a place in the queue on.
func (p *Producer) failFrom(g *group, from int, err *Error) {
	kept := max(from, g.mayBeStored())
	// The count of a named producer must equal its place in its input.
	leavesGap := func(e entry) bool {
		return e.future != nil && e.future.form != formCall && !e.future.independent
	}
	if p.name != nil && p.halted[g.groupKey] == nil && slices.ContainsFunc(g.queue[from:], leavesGap) {
		p.halted[g.groupKey] = err
	}
	var first *Future
	for at := from; at < len(g.queue); at++ {
		f := g.queue[at].future
		if f == nil || f.independent {
			continue
		}
		first = cmp.Or(first, f)
		var failure *Error
		switch {
		case at < kept && f != first && isRefusedID(err):
			failure = earlierFailed(err).with(Unknown)
		case at < kept:
			failure = err.with(Unknown)
		case f == first:
			failure = err.with(NotApplied)
		default:
			failure = earlierFailed(err)
		}
		failure.Halted = p.halted[g.groupKey] != nil
		if f.form == formCall {
			failure.CallID = f.id
		}
		p.resolve(g, at, Receipt{Err: failure})
	}
	p.removeOrdered(g, kept)
	if p.line.groups[g.groupKey] > 0 {
		p.dismissFollowers(0, map[groupKey]bool{g.groupKey: true}, err)
	}
}

// failAlone fails the send that begins at a place in the queue, and no other. Its run stays in the
// queue if it might be stored.
func (p *Producer) failAlone(g *group, from int, err *Error) {
	kept := max(from, g.mayBeStored())
	end := p.rejectSend(g, from, err)
	p.remove(g, kept, max(kept, end))
}

// rejectSend gives the error to the send that begins at a place in the queue, and returns its end.
func (p *Producer) rejectSend(g *group, from int, err *Error) int {
	f, kept := g.queue[from].future, g.mayBeStored()
	end := from
	for ; f != nil && end < len(g.queue) && g.queue[end].future == f; end++ {
		failure := err.with(NotApplied)
		if end < kept {
			failure.Outcome = Unknown
		}
		if f.form == formCall {
			failure.CallID = f.id
		}
		p.resolve(g, end, Receipt{Err: failure})
	}
	return end
}

// withdraw fails the send of a call whose context has ended.
func (p *Producer) withdraw(f *Future) {
	if isClosed(f.done) {
		return
	}
	g := p.groups[groupKey{f.topic, f.details[0].group}]
	message := withLastError("the call has ended before its message had a receipt", g.lastError)
	err := contextError(f.callContext, NotApplied, message)
	p.giveUp(g, g.placeOf(f), err.after(g.lastError))
	p.admitWaiting()
}

// giveUp fails a send whose time is over. The sends behind a call that may be stored keep waiting:
// they can't overtake it, and fail if it is refused.
func (p *Producer) giveUp(g *group, at int, err *Error) {
	f := g.queue[at].future
	if g.parts != nil && at < g.length && g.mayBeStored() == 0 {
		p.dissolve(g, err)
		if at = g.placeOf(f); at < 0 {
			return
		}
	}
	if f.independent || f.form == formCall && at < g.mayBeStored() {
		p.failAlone(g, at, err)
	} else {
		p.failFrom(g, at, err)
	}
}

// failAll fails every send that waits for space or for its result.
func (p *Producer) failAll(err *Error) {
	p.dismissAll(err.with(NotApplied))
	for _, g := range p.groups {
		p.fail(g, err)
		for at := len(g.queue) - 1; at >= 0; at-- { // From the end, so that no removal shifts the queue.
			if e := g.queue[at]; e.future != nil && (at == 0 || g.queue[at-1].future != e.future) {
				p.failAlone(g, at, err)
			}
		}
	}
}

func earlierFailed(cause *Error) *Error {
	return refusal(ErrEarlierFailed, "an earlier send got %v", cause).after(cause)
}

// expireSends is the one timer of all sends. When the context ends, it fails those that are left.
func (p *Producer) expireSends(ctx context.Context) {
	interval := max(p.config.SendTimeout/30, 10*time.Millisecond)
	for sleep(ctx, interval) {
		p.expire(time.Now())
		p.logBacklog(time.Now())
	}
	p.mu.Lock()
	p.failAll(errClosed)
	p.wake.Broadcast()
	p.mu.Unlock()
	p.awaitLogs()
}

func (p *Producer) expire(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.hasExpiredSend(now) {
		return
	}
	expired := func(e entry) bool { return e.future != nil && e.future.hasExpired(now) }
	for _, g := range p.groups {
		// A call with a later deadline can be ahead of the expired send.
		for at := slices.IndexFunc(g.queue, expired); at >= 0; at = slices.IndexFunc(g.queue, expired) {
			err := refusal(ErrDeadline, "%s", withLastError("the send timed out", g.lastError))
			p.giveUp(g, at, err.after(g.lastError))
		}
	}
	p.admitWaiting()
}

// hasExpiredSend looks at the oldest send that has a deadline.
func (p *Producer) hasExpiredSend(now time.Time) bool {
	for place := p.pending.Front(); place != nil; place = place.Next() {
		if f := place.Value.(*Future); !f.deadline.IsZero() {
			return f.hasExpired(now)
		}
	}
	return false
}
