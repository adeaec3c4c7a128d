package seriatim

import (
	"cmp"
	"context"
	"slices"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	requestsInFlightMax, requestBytesTarget = 4, 512 << 10
	overheadBytes                           = 256       // Of the buffer, for a message or a halted group.
	framingBytes                            = 24        // Of a request, for a message.
	idleGroupsMax                           = 250_000   // Beyond it, the producer forgets them.
	neverSequence                           = 1<<53 - 1 // A run that expects it stores nothing.
	idle, queued, flying                    = 0, 1, 2   // A group is empty, waits, or is in a request.
)

type groupKey struct{ topic, name string }

type group struct {
	groupKey
	run
	phase      int
	unreported int    // Failed messages whose futures are not done. A new send would overtake them.
	bucket     uint32 // Its partition modulo 8.
	identity   *pb.InitProducerResponse
	stored     uint64 // Messages that are stored with this identity.
	queue      []entry
}

// run describes the start of a group's queue. Its messages do not change between attempts.
type run struct {
	length, bytes int
	timeouts      int     // Each makes the deadline of the next attempt longer.
	head          *Future // The send of its first message.
	runsMax       int     // After a refused request, this limit helps to find the bad run. 0: none.
	began         time.Time
	unknown       bool // An attempt might have stored it.
	lastError     *Error
}

type entry struct {
	*pb.Message
	future      *Future // Nil after the message has got its result.
	index, size int     // The size of the first message includes the timers of its send.
}

// resolve gives a queued message its result. The last result of a send ends its future.
func (p *Producer) resolve(g *group, at int, receipt Receipt) {
	f := g.queue[at].future
	if f == nil {
		return
	}
	g.queue[at].future, f.receipts[g.queue[at].index] = nil, receipt
	if receipt.Err != nil {
		g.unreported, f.failed = g.unreported+1, append(f.failed, g)
	}
	if err := receipt.Err; err != nil && len(f.failed) == 1 && f.waiters.Load() == 0 { // Logs without the lock.
		p.pending.Go(func() { p.client.log.Warn("seriatim: a send failed", "topic", g.topic, "group", g.name, "error", err) })
	}
	if int(f.results.Add(1)) == len(f.receipts) {
		for _, g := range f.failed {
			g.unreported--
		}
		close(f.done)
		p.pending.Done()
	}
}

func (p *Producer) schedule(groups ...*group) {
	for _, g := range groups {
		if len(g.queue) == 0 {
			g.phase, g.run, g.queue = idle, run{}, nil
		} else {
			g.phase, p.ready = queued, append(p.ready, g)
			p.wake.Signal()
		}
	}
}

func (p *Producer) remove(g *group, from, to int) {
	for _, e := range g.queue[from:to] {
		p.bufferBytes -= e.size + overheadBytes
	}
	if g.queue = slices.Delete(g.queue, from, to); from == 0 {
		g.run = run{}
	}
}

// fail gives the error to the first send that waits, and EARLIER_FAILED to the sends behind it. A
// run that might be stored stays in the queue, so that no later send overtakes it.
func (p *Producer) fail(g *group, err *Error) {
	kept, first := 0, (*Future)(nil)
	if g.unknown || g.phase == flying && g.identity != nil {
		kept = g.length
	}
	for at, e := range g.queue {
		first = cmp.Or(first, e.future)
		if at < kept {
			p.resolve(g, at, Receipt{Err: err.with(Unknown)})
		} else if e.future == first {
			p.resolve(g, at, Receipt{Err: err.with(NotApplied)})
		} else {
			p.resolve(g, at, Receipt{Err: earlierFailed(err)})
		}
	}
	p.remove(g, kept, len(g.queue))
}

func earlierFailed(e *Error) *Error { return refusal(ErrEarlierFailed, "an earlier send got %v", e) }

// expireSends is the one timer of all sends. When the context ends, it fails those that are left.
func (p *Producer) expireSends(ctx context.Context) {
	expired := func(e entry) bool { return e.future != nil && time.Until(e.future.deadline) <= 0 }
	for open := true; open; {
		open = await(ctx, time.After(max(p.config.SendTimeout/30, 10*time.Millisecond)))
		p.mu.Lock()
		for _, g := range p.groups {
			if !open {
				p.fail(g, errClosed)
			} else if slices.ContainsFunc(g.queue, expired) {
				p.fail(g, refusal(ErrDeadline, "the send timed out; its last error: %v", g.lastError))
			}
		}
		p.wake.Broadcast()
		p.mu.Unlock()
	}
}

// request has one run of each of its groups. If they have no identity, it asks for one instead.
type request struct {
	pb.OrderedProduceRequest
	groups   []*group       // While they are flying, only settle changes their runs.
	failures map[int]*Error // By the index of the message.
	identity *pb.InitProducerResponse
	reply    *pb.OrderedProduceResponse
}

// sendRequests keeps one request in flight. Messages that come meanwhile form the next ones.
func (p *Producer) sendRequests(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ctx.Err() == nil {
		if len(p.ready) == 0 {
			p.wake.Wait()
		} else if groups := p.takeGroups(); len(groups) > 0 {
			r, slowest := newRequest(groups), slices.MaxFunc(groups, func(a, b *group) int { return a.timeouts - b.timeouts })
			ctx, cancel := context.WithTimeout(ctx, time.Duration(min(3+2*slowest.timeouts, 60))*time.Second)
			p.mu.Unlock()
			err := p.client.use(ctx, expectIn(callLate), r.attempt)
			cancel()
			p.mu.Lock()
			p.settle(r, err)
		}
	}
}

// takeGroups fills one request. Under load it keeps to one bucket of partitions, since large
// appends are cheaper.
func (p *Producer) takeGroups() (taken []*group) {
	first, others := p.ready[0], p.ready[:0]
	messagesMax, bytesMax := int(p.limits.RequestMessagesMax), min(requestBytesTarget, int(p.limits.RequestBytesMax)-256)
	messages, bytes, full := 0, 0, false
	for _, g := range p.ready {
		g.identity = cmp.Or(g.identity, p.identity)
		nearby := g.topic == first.topic && (g.bucket == first.bucket || len(p.ready) <= 1000)
		shares := !full && nearby && g.identity == first.identity && g.runsMax == first.runsMax
		if shares && g.length == 0 {
			g.formRun(messagesMax, bytesMax)
		}
		fits := messages+g.length <= messagesMax && bytes+g.bytes <= bytesMax && len(taken) != g.runsMax
		full = full || shares && !fits && len(taken) > 0
		if len(g.queue) == 0 {
			p.schedule(g) // Its sends have timed out, so it becomes idle.
		} else if shares && !full {
			taken, messages, bytes = append(taken, g), messages+g.length, bytes+g.bytes
		} else {
			others = append(others, g)
		}
	}
	p.ready = others
	return taken
}

// formRun takes one send with an expected sequence or timers, or as many other messages as fit.
func (g *group) formRun(messagesMax, bytesMax int) {
	for at, e := range g.queue {
		head, bytes := g.queue[0].future, g.bytes+e.size+framingBytes
		fits := !head.ownRun() && !e.future.ownRun() && at < messagesMax && bytes <= bytesMax
		inseparable := at == 0 || head.ownRun() && e.future == head
		if !fits && !inseparable {
			break
		}
		g.length, g.bytes, g.head = at+1, bytes, head
	}
}

func newRequest(groups []*group) *request {
	r, id := &request{groups: groups, failures: map[int]*Error{}}, groups[0].identity
	r.Topic, r.ProducerId, r.ProducerEpoch = groups[0].topic, id.GetProducerId(), id.GetEpoch()
	for _, g := range groups {
		g.phase, g.began = flying, cmp.Or(g.began, time.Now())
		r.RunLengths, r.RunSequences = append(r.RunLengths, uint32(g.length)), append(r.RunSequences, g.stored+1)
		r.RunExpectedSequences, r.Timers = append(r.RunExpectedSequences, g.head.expected), append(r.Timers, g.head.timers...)
		for _, e := range g.queue[:g.length] {
			r.Messages = append(r.Messages, e.Message)
		}
	}
	return r
}

// attempt sends a request. If that stores nothing, a partition's error can cause a fail-over too.
func (r *request) attempt(ctx context.Context, l *link) (err error) {
	broker := pb.NewBrokerClient(l)
	if r.ProducerId == 0 {
		r.identity, err = broker.InitProducer(ctx, &pb.InitProducerRequest{})
		return err
	} else if err := r.disarmLateRuns(ctx, broker); err != nil {
		return err
	}
	r.reply, err = broker.OrderedProduce(ctx, &r.OrderedProduceRequest)
	for _, e := range r.reply.GetPartitionErrors() {
		outcome := map[bool]Outcome{true: NotApplied, false: Unknown}[e.NotApplied]
		failure := &Error{Code: Code(e.Code), Outcome: outcome, Message: e.Message, CurrentSequence: e.CurrentSequence}
		for _, index := range e.MessageIndexes {
			r.failures[int(index)] = failure
		}
		if failure.retryable() && r.reply.SuccessfulMessages == 0 {
			err = failure
		}
	}
	return err
}

// disarmLateRuns lets a late retry only ask for its receipt: an ended group would store it again.
func (r *request) disarmLateRuns(ctx context.Context, broker pb.BrokerClient) error {
	atRisk := func(g *group) bool { return g.stored == 0 && g.unknown }
	if !slices.ContainsFunc(r.groups, atRisk) {
		return nil
	}
	list, err := broker.ListTopics(ctx, &pb.ListTopicsRequest{})
	for at, g := range r.groups {
		ageMs := uint64(time.Since(g.began).Milliseconds())
		hasGroup := func(t *pb.TopicInfo) bool { // A group lives for at least the longer of two times.
			kept := t.RetentionBytes == 0 && (g.head.timers == nil || !g.head.timers[0].TimersOnly) // No placeholder is kept.
			return t.Name == r.Topic && (ageMs < min(600_000, t.GroupTtlMs)/2 || kept && ageMs < cmp.Or(t.RetentionMs, 1<<63)/2)
		}
		if atRisk(g) && !slices.ContainsFunc(list.GetTopics(), hasGroup) {
			r.RunExpectedSequences[at] = neverSequence
		}
	}
	return err
}

// settle applies the answer to each group of the request.
func (p *Producer) settle(r *request, callErr *Error) {
	p.identity = cmp.Or(p.identity, r.identity)
	again, pause, next := []*group(nil), time.Duration(0), 0
	for at, g := range r.groups {
		err, start := callErr, next
		next += int(r.RunLengths[at])
		if r.reply != nil {
			err = r.failures[start]
		} else if err != nil && err.Code == ErrDeadline {
			g.timeouts++
		}
		if err != nil && err.Code == ErrSequenceConflict && r.RunExpectedSequences[at] == neverSequence {
			err = refusal("WRITER_UNKNOWN", "the group might have ended, and forgotten these messages")
		}
		g.phase, g.lastError, g.unknown = queued, err, g.unknown || err != nil && err.Outcome == Unknown && r.ProducerId != 0
		switch {
		case err == nil && r.reply == nil: // The request has only got an identity.
		case err == nil:
			for i := start; i < next; i++ {
				p.resolve(g, i-start, Receipt{r.reply.Partitions[i], r.reply.Offsets[i], r.reply.Sequences[i], nil})
			}
			g.stored, g.bucket = g.stored+uint64(g.length), r.reply.Partitions[start]%8
			p.remove(g, 0, g.length)
		case err.retryable():
			again, pause = append(again, g), max(pause, backoff(time.Since(g.began), err))
			continue
		case (err.badInput() || err.Code == "INVALID_ARGUMENT" || err.Code == "UNSUPPORTED") && len(r.groups) > 1:
			g.runsMax = len(r.groups) / 2
		case len(g.queue) > 0:
			p.refuse(g, err)
		}
		p.schedule(g)
	}
	if len(again) > 0 {
		go p.client.log.Warn("seriatim: sending again", "topic", r.Topic, "error", again[0].lastError)
		time.AfterFunc(pause, func() { p.mu.Lock(); defer p.mu.Unlock(); p.schedule(again...) })
	}
}

// refuse fails the group's sends, unless a new identity can safely repeat its run.
func (p *Producer) refuse(g *group, err *Error) {
	conflict, forgotten := err.Code == ErrSequenceConflict, err.Code == "WRITER_UNKNOWN" || err.Code == "SEQUENCE_GAP"
	if conflict && err.CurrentSequence >= g.head.expected {
		g.unknown = false // The group has passed the run, and a stored run would get its receipt.
	}
	if g.unknown || forgotten {
		if p.identity == g.identity {
			p.identity = nil
		}
		g.identity, g.stored = nil, 0
	}
	if forgotten && !g.unknown {
		return
	} else if !conflict {
		p.halted[g.groupKey] = err
	}
	if g.queue[0].future == nil { // The run's own send has timed out.
		err = earlierFailed(err)
	}
	p.fail(g, err)
	p.remove(g, 0, len(g.queue))
}
