package seriatim

// A shared run carries several sends with ids, or several independent sends, as its parts. The
// broker stores all parts or none. If some are repeats or have a refused id, it gives each of these
// a verdict, and the run goes again without them. Decision 067 has the reasons.

import (
	"slices"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	partsMax          = 1024
	sharedRunBytesMax = 256 << 10
)

// part is one send of a shared run.
type part struct {
	send     *Future
	from, to int // Its messages in the group's queue.

	// Its result waits here until the parts before it have theirs.
	reply        *pb.OrderedProduceResponse
	firstMessage int // In the reply.
	refusal      *Error
}

func (p *part) length() int { return p.to - p.from }

func (f *Future) mayShareRun() bool { return f.expected == 0 && f.timers == nil && !f.runsAlone }

func isRefusedID(err *Error) bool {
	return err != nil && (err.Code == ErrIDReused || err.Code == ErrTooManyIDs)
}

// formSharedRun tells whether at least two sends can share the group's next run.
func (g *group) formSharedRun(messagesMax, bytesMax int) bool {
	head := g.queue[0].future
	needsParts := len(g.queue) > 1 && (head.id != "" || head.independent)
	if !needsParts || g.identity == nil {
		return false
	}
	var parts []*part
	var length, bytes int
	ids := map[string]bool{}
	for length < len(g.queue) && len(parts) < partsMax {
		f := g.queue[length].future
		if !f.mayShareRun() || f.independent != head.independent || ids[f.id] {
			break
		}
		to, total := length, bytes+len(f.id)+framingBytes
		for ; to < len(g.queue) && g.queue[to].future == f; to++ {
			total += g.queue[to].size + framingBytes
		}
		if to > messagesMax || total > min(bytesMax, sharedRunBytesMax) {
			break
		}
		ids[f.id] = f.id != ""
		parts = append(parts, &part{send: f, from: length, to: to})
		length, bytes = to, total
	}
	if len(parts) < 2 {
		return false
	}
	g.length, g.bytes, g.head, g.parts, g.openParts = length, bytes, head, parts, parts
	return true
}

// hasVerdicts tells whether the broker has stored nothing of a run because of some of its parts.
func (r *request) hasVerdicts(run sentRun) bool {
	at := run.firstMessage
	for _, part := range run.parts {
		if isRepeat(r.reply, at) || isRefusedID(r.failures[at]) {
			return true
		}
		at += part.length()
	}
	return false
}

// shrink takes the parts with a verdict out of the next attempt, and those that must not overtake
// a refused one.
func (p *Producer) shrink(r *request, run sentRun) {
	g, at := run.group, run.firstMessage
	g.openParts = nil
	for _, part := range run.parts {
		switch {
		case isRepeat(r.reply, at):
			part.reply, part.firstMessage = r.reply, at
		case isRefusedID(r.failures[at]):
			part.refusal = r.failures[at]
		default:
			g.openParts = append(g.openParts, part)
		}
		if part.refusal != nil && !part.send.independent {
			g.deferredParts = nil
			break
		}
		at += part.length()
	}
	switch {
	case g.openParts == nil && len(g.deferredParts) > 0:
		g.openFirstOf(g.deferredParts)
	case g.openParts == nil:
		p.endSharedRun(g)
	case g.retriesInVain():
		p.dissolve(g, nil)
	}
}

// mayTryOnePart tells whether a refused run might be stored, and has a part that might pass alone.
func (g *group) mayTryOnePart(err *Error) bool {
	switch err.Code {
	case ErrInvalidMessage, ErrInvalidRequest, ErrMessageTooLarge, ErrBatchTooLarge:
		return g.unknown && (len(g.openParts) > 1 || len(g.deferredParts) > 0 && g.head.independent)
	default:
		return false
	}
}

// tryOnePart keeps the run's sequence. So a stored part proves that no earlier attempt was stored.
func (g *group) tryOnePart(err *Error) {
	g.deferredBy = err
	if len(g.openParts) > 1 {
		g.openFirstOf(g.openParts)
		return
	}
	g.openParts[0].refusal = err
	g.openFirstOf(g.deferredParts)
}

func (g *group) openFirstOf(parts []*part) { g.openParts, g.deferredParts = parts[:1], parts[1:] }

// confirmParts ends a shared run whose open parts are stored.
func (p *Producer) confirmParts(r *request, run sentRun) {
	g, at := run.group, run.firstMessage
	for _, part := range run.parts {
		part.reply, part.firstMessage = r.reply, at
		at += part.length()
	}
	g.stored += uint64(run.length)
	g.bucket = r.reply.Partitions[run.firstMessage] % partitionBuckets
	if len(g.deferredParts) > 0 {
		p.endBeforeDeferred(g)
		return
	}
	p.endSharedRun(g)
}

// endBeforeDeferred ends a run that has stored one part. Each later part then tries alone.
func (p *Producer) endBeforeDeferred(g *group) {
	at := slices.Index(g.parts, g.deferredParts[0])
	rest, length, cause := g.parts[at:], g.parts[at].from, g.deferredBy
	g.parts, g.length = g.parts[:at], length
	p.endSharedRun(g)
	for _, part := range rest {
		part.from, part.to = part.from-length, part.to-length
	}
	g.parts = rest
	p.refuseSharedRun(g, cause)
}

// endSharedRun gives the parts their results, in order.
func (p *Producer) endSharedRun(g *group) {
	for _, part := range g.parts {
		err, hasGivenUp := part.refusal, g.queue[part.from].hasResult()
		if err == nil {
			p.giveReceipts(g, part.from, part.to, part.reply, part.firstMessage)
			continue
		}
		if err.FirstReceipt != nil {
			err.FirstReceipt.Group = g.name
		}
		if part.send.independent {
			p.rejectSend(g, part.from, err)
			continue
		}
		if hasGivenUp {
			err = earlierFailed(err)
		}
		g.length = max(part.from, g.mayBeStored()) // What failFrom leaves of the run.
		p.failFrom(g, part.from, err)
		break
	}
	p.remove(g, 0, g.length)
}

// dissolve lets the sends of a shared run wait again. The run must certainly not be stored. A send
// that has given up leaves the queue, and no ordered send overtakes it. Only those need the cause.
func (p *Producer) dissolve(g *group, cause *Error) {
	parts := g.parts
	g.run = run{lastError: g.lastError}
	for _, part := range slices.Backward(parts) {
		switch {
		case !g.queue[part.from].hasResult():
		case part.send.independent:
			p.remove(g, part.from, part.to)
		default:
			p.failFrom(g, part.from, earlierFailed(cause))
		}
	}
}

// refuseSharedRun lets each send try alone, unless the run might be stored.
func (p *Producer) refuseSharedRun(g *group, err *Error) {
	if !g.unknown {
		for _, part := range g.parts {
			part.send.runsAlone = true
		}
		p.dissolve(g, err)
		return
	}
	for _, part := range g.parts {
		if hasVerdict := part.reply != nil || part.refusal != nil; hasVerdict && part.send.independent {
			continue
		}
		part.refusal = err
		if part.send.form != formCall && !part.send.independent {
			p.halted[g.groupKey] = err
		}
	}
	p.endSharedRun(g)
}
