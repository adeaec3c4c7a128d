package seriatim

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	overheadBytes = 256       // Of the buffer, for a message or a halted group.
	framingBytes  = 24        // Of a request, for a message or a timer change.
	idleGroupsMax = 250_000   // Beyond it, the producer forgets them.
	wireNumberMax = 1<<53 - 1 // A node reads no higher number.
)

// sendForm says how the application has made a send.
type sendForm int

const (
	formTry     sendForm = iota // It has the future, and has not waited for space.
	formEnqueue                 // It has the future, and may drop it.
	formAwait                   // It waits for the result, and never gets the future.
	formCall                    // Like formEnqueue, but the send ends with its context, and halts no group.
)

// submission is a checked and encoded send that is not queued yet.
type submission struct {
	*Future
	entries  []entry
	bytes    int        // Of the entries.
	admitted chan error // While it waits for space: gets nil when it is queued, or the error.
}

func (s *submission) bufferBytes() int { return s.bytes + len(s.entries)*overheadBytes }

func (s *submission) groupKey(index int) groupKey { return groupKey{s.topic, s.details[index].group} }

// submit is the common part of all sends.
func (p *Producer) submit(
	ctx context.Context, form sendForm, topic string, messages []Message, options []SendOption,
) (*Future, error) {
	if ctx.Err() != nil {
		err := contextError(ctx, NotApplied, "the context ended before the send")
		return nil, p.refused(form, topic, messages, options, err)
	}
	s := &submission{Future: &Future{producer: p, topic: topic, form: form, done: make(chan struct{})}}
	switch form {
	case formAwait:
		s.waiters.Store(1)
	case formCall:
		s.callContext = ctx
	}
	for _, option := range options {
		if option == nil {
			s.invalid = refusal(ErrInvalidArgument, "an option of the send is nil")
			continue
		}
		option(s.Future)
	}
	if form == formCall {
		s.independent = !s.ordered
		if s.id == "" {
			s.id = rand.Text()
		}
	}
	messages = s.decorate(messages)
	var err error
	if p.client.tracer != nil && len(messages) > 0 {
		err = s.encodeWithTrace(ctx, messages)
	} else {
		err = s.encode(messages, int(p.limits.MessageBytesMax))
	}
	if err == nil {
		err = p.admit(ctx, s)
	}
	if err == nil {
		return s.Future, nil
	}
	if s.endTrace != nil {
		s.endTrace(slices.Repeat([]Receipt{{Err: err}}, len(messages)))
	}
	return nil, p.refused(form, topic, messages, options, err)
}

// refused gives the error of a send that was not queued. A named producer halts the send's groups,
// because its count must equal its place in its input. The sends that are queued go on.
func (p *Producer) refused(
	form sendForm, topic string, messages []Message, options []SendOption, err error,
) error {
	if p == nil || p.name == nil || form == formCall || hasIndependent(options) {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	failure := *asError(err)
	for _, m := range messages {
		if key := (groupKey{topic, m.Group}); p.closedWith == nil && validName(m.Group) {
			p.halted[key] = cmp.Or(p.halted[key], &failure)
			failure.Halted = true
		}
	}
	return &failure
}

// encodeWithTrace leaves out the trace's headers if the send as a whole is too large with them.
func (s *submission) encodeWithTrace(ctx context.Context, messages []Message) error {
	timers, messageBytesMax := slices.Clone(s.timers), int(s.producer.limits.MessageBytesMax)
	err := s.encode(s.startTrace(ctx, s.producer.client.tracer, messages), messageBytesMax)
	if err != nil || !s.isTooLarge() && fitGroup(s.timers) {
		return err
	}
	s.timers, s.bytes = timers, 0
	return s.encode(messages, messageBytesMax)
}

func (s *submission) isTooLarge() bool {
	p := s.producer
	fitsRequest := len(s.entries) <= int(p.limits.RequestMessagesMax) &&
		s.bytes <= int(p.limits.RequestBytesMax)
	return s.bufferBytes() > p.config.BufferBytesMax || s.ownRun() && !fitsRequest
}

// startTrace gives the messages with the tracer's headers. The messages of timers get them too.
func (s *submission) startTrace(ctx context.Context, tracer Tracer, messages []Message) []Message {
	traced := slices.Clone(messages)
	for i := range traced {
		traced[i].Headers = mergeHeaders(traced[i].Headers, nil)
	}
	s.endTrace = tracer.StartSend(ctx, s.topic, traced)
	added := mergeHeaders(traced[0].Headers, nil)
	for name := range messages[0].Headers {
		delete(added, name)
	}
	for i, change := range s.timers {
		if change.GetMessage() != nil {
			s.timers[i] = proto.CloneOf(change)
			addMissingHeaders(s.timers[i].Message, added, timerHeadersMax, timerMessageBytesMax)
		}
	}
	if s.timersOnly {
		return messages // A placeholder must have no headers.
	}
	for i := range traced {
		isTooLarge := traced[i].size() > int(s.producer.limits.MessageBytesMax)
		if isTooLarge || len(traced[i].Headers) > headersMax { // A trace must not make a send fail.
			traced[i] = messages[i]
		}
	}
	return traced
}

// addMissingHeaders adds all headers, unless the message has one of them or would pass a limit.
func addMissingHeaders(m *pb.Message, headers map[string]string, countMax, bytesMax int) {
	has := func(h *pb.Header) bool {
		_, ok := headers[h.GetName()]
		return ok
	}
	bytes := proto.Size(m) + (&Message{Headers: headers}).size()
	if len(m.Headers)+len(headers) <= countMax && bytes <= bytesMax && !slices.ContainsFunc(m.Headers, has) {
		m.Headers = append(slices.Clip(m.Headers), encodeHeaders(headers)...)
	}
}

// encode checks the send, and copies its messages and timers.
func (s *submission) encode(messages []Message, messageBytesMax int) error {
	if err := s.checkOptions(messages); err != nil {
		return err
	}
	s.entries = make([]entry, len(messages))
	s.details = make([]receiptDetail, len(messages))
	wireBytes := 0
	for i := range messages {
		m := &messages[i]
		if err := m.check(); err != nil {
			return err
		}
		size := m.size()
		if size > messageBytesMax {
			return refusal(ErrMessageTooLarge, "a message has %d bytes, the limit is %d", size,
				messageBytesMax)
		}
		if s.ownRun() && m.Group != messages[0].Group {
			return refusal(ErrInvalidArgument,
				"with an id, timers or an expected sequence, send to only one group")
		}
		s.entries[i] = entry{future: s.Future, index: i, size: size}
		s.details[i].group = m.Group
		s.bytes += size
		wireBytes += fieldSize(size)
	}
	wire := make([]byte, 0, wireBytes)
	for i := range messages {
		start := len(wire)
		wire = messages[i].appendTo(wire, s.entries[i].size)
		s.entries[i].wire = wire[start:]
	}
	s.copyTimers(messages[0].Group)
	s.receipts, s.open = make([]Receipt, len(messages)), len(messages)
	return nil
}

func (s *submission) checkOptions(messages []Message) error {
	switch {
	case s.invalid != nil:
		return s.invalid
	case len(messages) == 0 || !validName(s.topic):
		return refusal(ErrInvalidArgument, "a send needs a topic and messages")
	case s.expected >= wireNumberMax:
		return refusal(ErrInvalidArgument, "an expected sequence must be below 2^53 - 2")
	case s.timersOnly && (s.timers == nil || slices.ContainsFunc(messages, hasContent)):
		return refusal(ErrInvalidArgument, "TimersOnly needs timers, and a message that has only its group")
	}
	return nil
}

func hasContent(m Message) bool { return len(m.Key)+len(m.Value)+len(m.Headers) > 0 }

// copyTimers counts the bytes of the timer changes as a part of the first message.
func (s *submission) copyTimers(group string) {
	for i, given := range s.timers {
		change := &pb.TimerChange{}
		proto.Merge(change, given)
		change.Group = group
		change.TimersOnly = s.timersOnly
		s.timers[i] = change
		size := proto.Size(change) + framingBytes
		s.entries[0].size += size
		s.bytes += size
	}
}

// admit queues a send, after a wait for space if the caller wants that.
func (p *Producer) admit(ctx context.Context, s *submission) error {
	p.mu.Lock()
	err := p.reasonToRefuse(s)
	if err == nil && (len(p.line.sends) > 0 || !p.hasSpace(s)) {
		// With no queued bytes, halted groups fill the buffer, and they stay.
		if s.form != formTry && p.bufferBytes > 0 {
			p.line.join(s)
			p.mu.Unlock()
			return p.awaitSpace(ctx, s)
		}
		err = p.bufferFull()
	}
	defer p.mu.Unlock()
	if err != nil {
		return err
	}
	p.accept(s)
	return nil
}

// reasonToRefuse gives the reason to refuse a send, apart from a full buffer.
func (p *Producer) reasonToRefuse(s *submission) *Error {
	if p.client.ctx.Err() != nil {
		return errClosed
	}
	if p.closedWith != nil {
		return p.closedWith
	}
	if err := p.earlierFailure(s); err != nil {
		return err
	}
	if s.isTooLarge() {
		return refusal(ErrBatchTooLarge, "split this send of %d messages and %d bytes", len(s.entries),
			s.bytes)
	}
	return nil
}

// earlierFailure gives an error if the send would overtake one that has failed.
func (p *Producer) earlierFailure(s *submission) *Error {
	if s.independent {
		return nil
	}
	for i := range s.details {
		key := s.groupKey(i)
		if reason := p.halted[key]; reason != nil {
			remedy := "call ResumeGroup"
			if p.name != nil {
				remedy = "call Progress, and go on from its count"
			}
			failure := refusal(ErrEarlierFailed,
				"the group %q is halted (%s), because an earlier send got %v", key.name, remedy, reason,
			).after(reason)
			failure.Halted = true
			return failure
		}
		if p.unreported[key] > 0 {
			return refusal(ErrEarlierFailed, "an earlier send has failed in this group, and is not done yet")
		}
	}
	return nil
}

func (p *Producer) hasSpace(s *submission) bool {
	return p.bufferBytes+len(p.halted)*overheadBytes+s.bufferBytes() <= p.config.BufferBytesMax
}

func (p *Producer) bufferFull() *Error {
	return refusal(ErrBufferFull, "the buffer of %d bytes is full", p.config.BufferBytesMax)
}

// accept puts the messages into the queues of their groups.
func (p *Producer) accept(s *submission) {
	f := s.Future
	p.unfinished.Add(1)
	p.limitTime(f)
	f.place = p.pending.PushBack(f)
	p.bufferBytes += s.bufferBytes()
	p.forgetIdleGroups()
	var g *group
	for i, e := range s.entries {
		if key := s.groupKey(i); g == nil || g.groupKey != key {
			g = p.groupOf(key)
		}
		g.queue = append(g.queue, e)
		if g.phase == idle {
			p.schedule(g)
		}
	}
}

// limitTime gives a send its deadline. The deadline of a call's context replaces it.
func (p *Producer) limitTime(f *Future) {
	if f.form == formCall {
		f.stopWatch = context.AfterFunc(f.callContext, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.withdraw(f)
		})
		if _, ok := f.callContext.Deadline(); ok {
			return
		}
	}
	f.deadline = time.Now().Add(p.config.SendTimeout)
}

func (p *Producer) groupOf(key groupKey) *group {
	g := p.groups[key]
	if g == nil {
		g = &group{groupKey: key}
		p.groups[key] = g
	}
	return g
}

// forgetIdleGroups bounds the memory. With a new id, the forgotten groups can begin at 1 again. A
// named producer asks for their sequences.
func (p *Producer) forgetIdleGroups() {
	if len(p.groups) >= p.keptGroups+idleGroupsMax {
		maps.DeleteFunc(p.groups, func(_ groupKey, g *group) bool { return g.phase == idle })
		p.identity, p.keptGroups = nil, len(p.groups)
	}
}
