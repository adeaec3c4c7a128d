package seriatim

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// settle applies the answer to each group of the request.
func (p *Producer) settle(r *request, callErr *Error) {
	if p.identity == nil && p.name == nil {
		p.identity = r.newIdentity
	}
	var again []*group
	var pause time.Duration
	for i, run := range r.runs {
		g := run.group
		g.phase = queued
		if r.blamesOtherRun(i, callErr) {
			p.schedule(g)
			continue
		}
		if r.hasVerdicts(run) {
			p.shrink(r, run)
			p.schedule(g)
			continue
		}
		err := r.errorOf(i, callErr)
		r.noteAttempt(g, err)
		switch {
		case err == nil && r.identity == nil:
			r.beginGroup(i)
		case err == nil && run.parts != nil:
			p.confirmParts(r, run)
		case err == nil:
			p.confirm(r, run)
		case g.retriesInVain() && g.parts != nil:
			p.dissolve(g, err)
		case g.retriesInVain():
			p.remove(g, 0, g.length)
		case err.Retryable():
			again = append(again, g)
			pause = max(pause, backoff(time.Since(g.began), err))
			continue
		case p.client.security.mayRenew(err) && !g.triedNewToken:
			g.triedNewToken = true
		case len(r.runs) > 1 && err.refusedRun == 0 && mayBeOfOneRun(err):
			g.runsMax = len(r.runs) / 2
		case g.mayTryOnePart(err):
			g.tryOnePart(err)
		case len(g.queue) > 0:
			p.refuse(g, err)
		}
		p.schedule(g)
	}
	if len(again) > 0 {
		p.retryLater(again, pause, pause == 0 || callErr != nil && callErr.RetryAfter > 0)
	}
	p.noteFencing(r, callErr)
}

// retriesInVain tells whether the run has an independent send that has given up and is not stored.
// Its retries must not delay the others.
func (g *group) retriesInVain() bool {
	isIndependent := g.length > 0 && g.head.independent
	return isIndependent && !g.unknown && slices.ContainsFunc(g.queue[:g.length], entry.hasResult)
}

// blamesOtherRun tells whether the request was refused, certainly without effect, for another run.
func (r *request) blamesOtherRun(index int, err *Error) bool {
	if err == nil || err.Outcome != NotApplied || err.refusedRun == 0 || err.refusedRun > len(r.runs) {
		return false
	}
	return err.refusedRun != index+1
}

// errorOf gives the error of one run, or nil.
func (r *request) errorOf(index int, callErr *Error) *Error {
	run, err := r.runs[index], callErr
	if r.reply != nil {
		err = r.failures[run.firstMessage]
	} else if r.opened != nil {
		err = r.failures[index]
	}
	return err
}

func (r *request) noteAttempt(g *group, err *Error) {
	g.lastError = err
	if err == nil {
		return
	}
	if err.Outcome == Unknown && r.identity != nil {
		g.unknown = true
	}
	if err.Code == ErrDeadline && r.reply == nil {
		g.timeouts++
	}
}

// beginGroup tells a group of a named producer where to continue. Other groups take the producer's
// identity when they are ready.
func (r *request) beginGroup(index int) {
	if r.opened != nil {
		g := r.runs[index].group
		g.identity, g.stored = r.newIdentity, valueAt(r.opened.LastProducerSequences, index)
	}
}

// mayBeOfOneRun tells whether one bad run might have made a node refuse the whole request.
// Among many reused ids, a node names none, and only a smaller request gets a first receipt.
func mayBeOfOneRun(err *Error) bool {
	isBadInput := status.Code(err) == codes.InvalidArgument || err.Code == ErrInvalidArgument
	return isBadInput || err.Code == ErrIDReused
}

// confirm gives a stored run its receipts.
func (p *Producer) confirm(r *request, run sentRun) {
	g, reply := run.group, r.reply
	if g.queue[0].future != nil {
		for i := range run.head.timers {
			result := CancelResult(valueAt(reply.CancelResults, run.firstTimer+i))
			run.head.cancels = append(run.head.cancels, result)
		}
	}
	p.giveReceipts(g, 0, run.length, reply, run.firstMessage)
	if !isRepeat(reply, run.firstMessage) { // A repeat uses none of the producer's sequences.
		g.stored += uint64(run.length)
	}
	g.bucket = reply.Partitions[run.firstMessage] % partitionBuckets
	p.remove(g, 0, run.length)
}

func isRepeat(reply *pb.OrderedProduceResponse, message int) bool {
	return valueAt(reply.GetStatuses(), message) == pb.MessageStatus_MESSAGE_STATUS_REPEAT
}

// giveReceipts resolves a range of the queue, which begins at firstMessage in the reply.
func (p *Producer) giveReceipts(g *group, from, to int, reply *pb.OrderedProduceResponse, firstMessage int) {
	duplicate := isRepeat(reply, firstMessage)
	for i, e := range g.queue[from:to] {
		if e.hasResult() {
			continue
		}
		at := firstMessage + i
		detail := &e.future.details[e.index]
		detail.routeEpoch, detail.duplicate = valueAt(reply.RouteEpochs, at), duplicate
		p.resolve(g, from+i, Receipt{
			Partition: reply.Partitions[at],
			Offset:    reply.Offsets[at],
			Sequence:  reply.Sequences[at],
		})
	}
}

// refuse fails the run and the sends that must follow it, unless a new identity can safely repeat
// the run.
func (p *Producer) refuse(g *group, err *Error) {
	head := cmp.Or(g.head, g.queue[0].future)
	halts := head.form != formCall && !head.independent
	switch err.Code {
	case ErrIDReused, ErrTooManyIDs:
		// The group does not have the run. With the same identity and sequence, the broker stores
		// either a delayed attempt or the next run, so neither overtakes the other.
		halts = false
	case ErrSequenceConflict:
		halts = false
		if err.CurrentSequence >= head.expected {
			g.unknown = false // The group has passed the run, and a stored run would get its receipt.
		}
		p.dropIdentityIfUnknown(g)
	case ErrWriterUnknown, ErrSequenceGap:
		p.dropIdentity(g)
		mayHelp := p.name == nil || !g.renewed // A name keeps its id, so asking again helps only once.
		if mayHelp && !g.unknown {
			g.renewed = true
			return
		}
	default:
		p.dropIdentityIfUnknown(g)
	}
	if g.parts != nil {
		p.refuseSharedRun(g, err)
		return
	}
	if halts {
		p.halted[g.groupKey] = err
	}
	if err.FirstReceipt != nil { // Such an error is about one run.
		err.FirstReceipt.Group = g.name
	}
	switch hasTimedOut := g.queue[0].future == nil; {
	case head.independent && hasTimedOut:
	case head.independent:
		p.failAlone(g, 0, err)
	case hasTimedOut:
		p.fail(g, earlierFailed(err))
	default:
		p.fail(g, err)
	}
	p.remove(g, 0, g.length) // The run is still there if it might be stored.
}

func (p *Producer) dropIdentity(g *group) {
	if p.identity == g.identity {
		p.identity = nil
	}
	g.identity, g.stored = nil, 0
}

// dropIdentityIfUnknown keeps the next run from using the sequences of one that might be stored.
func (p *Producer) dropIdentityIfUnknown(g *group) {
	if g.unknown {
		p.dropIdentity(g)
	}
}

// noteFencing ends the producer if a newer one has taken its name.
func (p *Producer) noteFencing(r *request, callErr *Error) {
	if p.name == nil {
		return
	}
	for i := range r.runs {
		if err := r.errorOf(i, callErr); err != nil && err.Code == ErrProducerFenced {
			if p.closedWith == nil {
				p.closedWith = err.with(NotApplied)
			}
			p.failAll(err)
			return
		}
	}
}
