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
	overheadBytes                           = 128       // Of the buffer, for a message or a halted group.
	framingBytes                            = 24        // Of a request, for a message.
	neverSequence                           = 1<<53 - 1 // A run that expects it stores nothing.
	idle, queued, flying                    = 0, 1, 2   // A group is empty, waits, or is in a request.
)

type groupKey struct{ topic, name string }

type group struct {
	groupKey
	run
	phase    int
	lane     uint32 // Its partition modulo 8.
	identity *pb.InitProducerResponse
	stored   uint64 // Messages that are stored with this identity.
	queue    []entry
}

// run describes the start of a group's queue. Its messages do not change between attempts.
type run struct {
	length, bytes int
	expected      uint64
	runsMax       int // After a refused request, this limit helps to find the bad run. 0: none.
	began         time.Time
	unknown       bool // An attempt might have stored it.
	lastError     *Error
}

type entry struct {
	bytes  []byte
	future *Future // Nil after the message has got its result.
	index  int
}

func (e *entry) resolve(receipt Receipt) {
	if f := e.future; f != nil {
		e.future, f.receipts[e.index], f.open = nil, receipt, f.open-1
		if f.open == 0 && f.done != nil {
			close(f.done)
		}
		f.producer.pending.Done()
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
		p.bufferBytes -= len(e.bytes) + overheadBytes
	}
	if g.queue = slices.Delete(g.queue, from, to); from == 0 {
		g.run = run{}
	}
}

// fail gives the error to the first send that waits, and EARLIER_FAILED to the sends behind it. A
// run that might be stored stays in the queue, so that no later send overtakes it.
func (p *Producer) fail(g *group, err *Error) {
	kept, first := 0, (*Future)(nil)
	if g.phase == flying || g.unknown {
		kept = g.length
	}
	for at, e := range g.queue {
		if first = cmp.Or(first, e.future); at < kept {
			g.queue[at].resolve(Receipt{Err: err.with(Unknown)})
		} else if e.future == first {
			e.resolve(Receipt{Err: err.with(NotApplied)})
		} else {
			e.resolve(Receipt{Err: earlierFailed(err)})
		}
	}
	p.remove(g, kept, len(g.queue))
}

func earlierFailed(e *Error) *Error { return refusal(ErrEarlierFailed, "an earlier send got %v", e) }

// expireSends is the one timer of all sends. When the context ends, it fails those that are left.
func (p *Producer) expireSends(ctx context.Context) {
	for pause, open := p.config.SendTimeout, true; open; {
		open, pause = sleep(ctx, max(pause, 50*time.Millisecond)), p.config.SendTimeout
		p.mu.Lock()
		for _, g := range p.groups {
			if at := slices.IndexFunc(g.queue, func(e entry) bool { return e.future != nil }); !open {
				p.fail(g, errClosed)
			} else if at >= 0 && time.Until(g.queue[at].future.deadline) > 0 {
				pause = min(pause, time.Until(g.queue[at].future.deadline))
			} else if at >= 0 {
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
	groups   []*group
	age      time.Duration     // Of its oldest run.
	failures map[int]*Error    // By the index of the message.
	late     map[int]time.Time // The runs with sequence 1 that might be stored, and since when.
	reply    *pb.OrderedProduceResponse
}

// sendRequests keeps one request in flight. Messages that come meanwhile form the next ones.
func (p *Producer) sendRequests(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ctx.Err() == nil {
		if len(p.ready) == 0 {
			p.wake.Wait()
		} else if r := p.nextRequest(); len(r.groups) > 0 {
			p.mu.Unlock()
			err := p.client.try(ctx, r.age, func(ctx context.Context, l *link) error { return p.attempt(ctx, l, r) })
			if err != nil && err.retryable() {
				p.client.config.Logger.Warn("seriatim: sending again", "topic", r.Topic, "error", err)
			}
			p.mu.Lock()
			p.settle(r, err)
		}
	}
}

// nextRequest takes the first ready group, and those that can share its request. Under load it
// keeps to one lane, because a few large appends cost the nodes less than many small ones.
func (p *Producer) nextRequest() *request {
	messagesMax := int(p.limits.RequestMessagesMax)
	bytesMax := min(requestBytesTarget, int(p.limits.RequestBytesMax)-256)
	r := &request{late: map[int]time.Time{}, failures: map[int]*Error{}}
	first, loaded, messages, bytes, full := p.ready[0], len(p.ready) > 1000, 0, 0, false
	p.ready = slices.DeleteFunc(p.ready, func(g *group) bool {
		if g.identity = cmp.Or(g.identity, p.identity); len(g.queue) == 0 {
			p.schedule(g)
			return true
		} else if full || loaded && g.lane != first.lane ||
			g.topic != first.topic || g.identity != first.identity || g.runsMax != first.runsMax {
			return false
		} else if g.identity != nil && g.length == 0 {
			g.formRun(messagesMax, bytesMax)
		}
		messages, bytes = messages+g.length, bytes+g.bytes
		full = len(r.groups) > 0 && (messages > messagesMax || bytes > bytesMax || len(r.groups) == g.runsMax)
		if !full {
			r.groups = append(r.groups, g)
		}
		return !full
	})
	r.Topic, r.ProducerId, r.ProducerEpoch = first.topic, first.identity.GetProducerId(), first.identity.GetEpoch()
	field, now := make([]byte, 0, bytes), time.Now()
	for _, g := range r.groups {
		if g.began = cmp.Or(g.began, now); g.identity != nil {
			g.phase = flying
		}
		if r.age = max(r.age, now.Sub(g.began)); g.stored == 0 && g.unknown {
			r.late[len(r.RunLengths)] = g.began
		}
		r.RunLengths, r.RunSequences = append(r.RunLengths, uint32(g.length)), append(r.RunSequences, g.stored+1)
		r.RunExpectedSequences = append(r.RunExpectedSequences, g.expected)
		for _, e := range g.queue[:g.length] {
			field = appendField(field, 15, e.bytes)
		}
	}
	r.ProtoReflect().SetUnknown(field) // The field `messages`, which is encoded already.
	return r
}

// formRun takes one send with an expected sequence, or as many other messages as fit.
func (g *group) formRun(messagesMax, bytesMax int) {
	g.expected = g.queue[0].future.expected
	for at, e := range g.queue {
		fits := e.future.expected == 0 && at < messagesMax && g.bytes+len(e.bytes)+framingBytes <= bytesMax
		if at > 0 && (g.expected == 0 && !fits || g.expected != 0 && e.future != g.queue[0].future) {
			break
		}
		g.length, g.bytes = at+1, g.bytes+len(e.bytes)+framingBytes
	}
}

// attempt sends a request. It also returns a partition's retryable error, to cause a fail-over.
func (p *Producer) attempt(ctx context.Context, l *link, r *request) (err error) {
	broker := pb.NewBrokerClient(l)
	if r.ProducerId == 0 {
		limits, limitsErr := broker.GetCapabilities(ctx, &pb.GetCapabilitiesRequest{})
		identity, err := broker.InitProducer(ctx, &pb.InitProducerRequest{})
		if err = cmp.Or(limitsErr, err); err != nil {
			return err.(*Error).with(NotApplied)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.limits, p.identity = limits, cmp.Or(p.identity, identity)
		return nil
	} else if len(r.late) > 0 { // A group that has ended would store its first run again.
		list, err := broker.ListTopics(ctx, &pb.ListTopicsRequest{})
		if err != nil {
			return err
		}
		lifeMs := uint64(600_000)
		if at := slices.IndexFunc(list.Topics, func(t *pb.TopicInfo) bool { return t.Name == r.Topic }); at >= 0 {
			lifeMs = min(lifeMs, list.Topics[at].GroupTtlMs)
		}
		for at, began := range r.late {
			if time.Since(began).Milliseconds() >= int64(lifeMs/2) {
				r.RunExpectedSequences[at] = neverSequence
			}
		}
	}
	if slices.Max(r.RunExpectedSequences) == 0 {
		r.RunExpectedSequences = nil
	}
	r.reply, err = broker.OrderedProduce(ctx, &r.OrderedProduceRequest)
	for _, e := range r.reply.GetPartitionErrors() {
		outcome := map[bool]Outcome{true: NotApplied, false: Unknown}[e.NotApplied]
		failure := &Error{Code: Code(e.Code), Outcome: outcome, Message: e.Message, CurrentSequence: e.CurrentSequence}
		for _, index := range e.MessageIndexes {
			r.failures[int(index)] = failure
		}
		if failure.retryable() {
			err = failure
		}
	}
	return err
}

// settle applies the answer to each group of the request.
func (p *Producer) settle(r *request, callErr *Error) {
	again, pause, next := []*group(nil), time.Duration(0), 0
	for at, g := range r.groups {
		err, start := callErr, next
		if next += int(r.RunLengths[at]); r.reply != nil {
			err = r.failures[start]
		}
		if err != nil && err.Code == ErrSequenceConflict && r.RunExpectedSequences[at] == neverSequence {
			err = refusal("WRITER_UNKNOWN", "the group might have ended, and forgotten these messages")
		}
		switch g.unknown = g.unknown || err != nil && err.Outcome == Unknown; {
		case err == nil && r.reply != nil:
			for i := start; i < next; i++ {
				g.queue[i-start].resolve(Receipt{r.reply.Partitions[i], r.reply.Offsets[i], r.reply.Sequences[i], nil})
			}
			g.stored, g.lane = g.stored+uint64(g.length), r.reply.Partitions[start]%8
			p.remove(g, 0, g.length)
		case err != nil && err.badInput() && len(r.groups) > 1:
			g.runsMax = len(r.groups) / 2
		case err != nil && p.refused(g, err):
			again, pause = append(again, g), max(pause, backoff(r.age, err))
			continue
		}
		p.schedule(g)
	}
	if len(again) > 0 {
		time.AfterFunc(pause, func() { p.mu.Lock(); defer p.mu.Unlock(); p.schedule(again...) })
	}
}

// refused handles an error of the group's run, and tells whether the producer repeats the run.
func (p *Producer) refused(g *group, err *Error) bool {
	if g.phase, g.lastError = queued, err; err.retryable() || len(g.queue) == 0 {
		return true
	}
	// A retry of a stored run is a duplicate. So a run that its group has passed is not stored.
	conflict, forgotten := err.Code == ErrSequenceConflict, err.Code == "WRITER_UNKNOWN" || err.Code == "SEQUENCE_GAP"
	if g.unknown = g.unknown && !(conflict && err.CurrentSequence >= g.expected); g.unknown || forgotten {
		if p.identity == g.identity {
			p.identity = nil
		}
		if g.identity, g.stored = nil, 0; !g.unknown {
			return true
		}
	}
	if !conflict {
		p.halted[g.groupKey] = err
	}
	if g.queue[0].future == nil { // The run's own send has timed out.
		err = earlierFailed(err)
	}
	p.fail(g, err)
	p.remove(g, 0, len(g.queue))
	return false
}
