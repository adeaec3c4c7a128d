package seriatim

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Message is what a producer sends and a handler gets.
type Message struct {
	Group      string // 1 to 256 bytes of UTF-8. The messages of a group keep their order.
	Key, Value []byte
	Headers    map[string]string // Up to 64, such as "traceparent".
}

// Receipt says where a message is stored. Its sequence is its position in its group, from 1.
type Receipt struct {
	Partition        uint32
	Offset, Sequence uint64
	Err              error // An *Error if the message has failed.
}

// ProducerConfig has the limits of a producer. Zero means the default.
type ProducerConfig struct {
	SendTimeout    time.Duration // How long the producer retries a send. Default: 30 s.
	BufferBytesMax int           // Beyond it, sends fail with ErrBufferFull. Default: 64 MiB.
}

// Producer stores each message once. The messages of a group keep the order of the calls.
type Producer struct {
	client      *Client
	config      ProducerConfig
	cancel      context.CancelFunc
	limits      pb.GetCapabilitiesResponse
	pending     sync.WaitGroup // Sends that are not done, or not logged.
	mu          sync.Mutex     // Guards the fields below, and all groups and futures.
	wake        sync.Cond      // Tells the senders that a group is ready.
	closed      bool
	identity    *pb.InitProducerResponse // For groups that have none. Nil: ask for a new one.
	groups      map[groupKey]*group
	halted      map[groupKey]*Error
	ready       []*group
	keptGroups  int // Groups that were busy when the producer last forgot the idle ones.
	bufferBytes int
}

// NewProducer asks a node for its limits, and starts a producer. Create one, and keep using it.
func (c *Client) NewProducer(ctx context.Context, config ProducerConfig) (*Producer, error) {
	p := &Producer{client: c, groups: map[groupKey]*group{}, halted: map[groupKey]*Error{}}
	if err := c.retry(ctx, pb.Broker_GetCapabilities_FullMethodName, &pb.GetCapabilitiesRequest{}, &p.limits); err != nil {
		return nil, err
	}
	p.config = ProducerConfig{cmp.Or(config.SendTimeout, defaultTimeout), cmp.Or(config.BufferBytesMax, 64<<20)}
	ctx, cancel := context.WithCancel(c.ctx)
	p.cancel, p.wake.L = cancel, &p.mu
	for range requestsInFlightMax {
		go p.sendRequests(ctx)
	}
	go p.expireSends(ctx)
	return p, nil
}

// SendOption changes one send.
type SendOption func(*Future)

// ExpectSequence stores all messages of a send if their group has exactly n before them, else none.
// Only 0 also works for messages of several groups. Each group then succeeds or fails alone.
func ExpectSequence(n uint64) SendOption {
	return func(f *Future) { f.expected = min(n, neverSequence) + 1 }
}

// Timers changes timers in one commit with the messages of a send, which must be of one group.
func Timers(changes ...*pb.TimerChange) SendOption {
	return func(f *Future) { f.timers = append(f.timers, changes...) }
}

// Send copies and queues messages of any groups, and never waits. After an error, none is queued.
func (p *Producer) Send(topic string, messages []Message, options ...SendOption) (*Future, error) {
	f := &Future{receipts: make([]Receipt, len(messages)), done: make(chan struct{})}
	for _, option := range options {
		option(f)
	}
	if len(messages) == 0 || !validName(topic) || f.expected >= neverSequence {
		return nil, refusal("INVALID_ARGUMENT", "a send needs a topic, messages, and a sequence below 2^53 - 2")
	}
	entries, bytes := make([]entry, len(messages)), 0
	for at, m := range messages {
		wire := &pb.Message{MessageGroup: m.Group, Key: slices.Clone(m.Key), Value: slices.Clone(m.Value)}
		for name, value := range m.Headers {
			wire.Headers = append(wire.Headers, &pb.Header{Name: name, Value: []byte(value)})
		}
		entries[at] = entry{wire, f, at, proto.Size(wire)}
		if len(m.Headers) > 64 || slices.ContainsFunc(wire.Headers, func(h *pb.Header) bool { return !validName(h.Name) }) {
			return nil, refusal("INVALID_MESSAGE", "give at most 64 headers, named by 1 to 256 bytes of UTF-8")
		} else if !validName(m.Group) {
			return nil, refusal("INVALID_GROUP", "the group %.300q is not 1 to 256 bytes of UTF-8", m.Group)
		} else if size := entries[at].size; size > int(p.limits.MessageBytesMax) {
			return nil, refusal("MESSAGE_TOO_LARGE", "a message has %d bytes, the limit is %d", size, p.limits.MessageBytesMax)
		} else if (f.expected > 1 || f.timers != nil) && m.Group != messages[0].Group {
			return nil, refusal("INVALID_ARGUMENT", "with an expected sequence above 0 or timers, send to only one group")
		}
		bytes += entries[at].size
	}
	for at, change := range f.timers {
		f.timers[at] = proto.CloneOf(cmp.Or(change, &pb.TimerChange{}))
		f.timers[at].Group = messages[0].Group
		clampDelay(f.timers[at])
		size := proto.Size(f.timers[at]) + framingBytes
		entries[0].size, bytes = entries[0].size+size, bytes+size
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	needed := bytes + len(messages)*overheadBytes
	fits := len(messages) <= int(p.limits.RequestMessagesMax) && bytes <= int(p.limits.RequestBytesMax)
	halted := slices.IndexFunc(messages, func(m Message) bool { return p.halted[groupKey{topic, m.Group}] != nil })
	overtakes := func(m Message) bool { g := p.groups[groupKey{topic, m.Group}]; return g != nil && g.unreported > 0 }
	switch {
	case p.closed || p.client.ctx.Err() != nil:
		return nil, errClosed
	case halted >= 0:
		return nil, earlierFailed(p.halted[groupKey{topic, messages[halted].Group}])
	case slices.ContainsFunc(messages, overtakes):
		return nil, refusal(ErrEarlierFailed, "an earlier send has failed in this group, and is not done yet")
	case needed > p.config.BufferBytesMax || f.ownRun() && !fits:
		return nil, refusal("BATCH_TOO_LARGE", "split this send of %d messages and %d bytes", len(messages), bytes)
	case p.bufferBytes+len(p.halted)*overheadBytes+needed > p.config.BufferBytesMax:
		return nil, refusal(ErrBufferFull, "the buffer of %d bytes is full", p.config.BufferBytesMax)
	}
	p.pending.Add(1)
	f.deadline, p.bufferBytes = time.Now().Add(p.config.SendTimeout), p.bufferBytes+needed
	if len(p.groups) >= p.keptGroups+idleGroupsMax {
		maps.DeleteFunc(p.groups, func(_ groupKey, g *group) bool { return g.phase == idle && g.unreported == 0 })
		p.identity, p.keptGroups = nil, len(p.groups) // With a new id, they can begin at 1 again.
	}
	for at, m := range messages {
		g := p.groups[groupKey{topic, m.Group}]
		if g == nil {
			g = &group{groupKey: groupKey{topic, m.Group}}
			p.groups[g.groupKey] = g
		}
		g.queue = append(g.queue, entries[at])
		if g.phase == idle {
			p.schedule(g)
		}
	}
	return f, nil
}

// SendOrderedMessages sends messages of any groups, and waits for their receipts.
func (p *Producer) SendOrderedMessages(ctx context.Context, topic string, messages []Message,
	options ...SendOption) ([]Receipt, error) {
	if ctx.Err() != nil {
		return nil, contextError(ctx, NotApplied, "the context ended before the send")
	}
	f, err := p.Send(topic, messages, options...)
	if err != nil {
		return nil, err
	}
	return f.Wait(ctx)
}

// SendMessageGroupBatch sends messages to one group, whatever their field Group says, and waits.
func (p *Producer) SendMessageGroupBatch(ctx context.Context, topic, group string, messages []Message,
	options ...SendOption) ([]Receipt, error) {
	messages = slices.Clone(messages)
	for at := range messages {
		messages[at].Group = group
	}
	return p.SendOrderedMessages(ctx, topic, messages, options...)
}

// SendSingleOrderedMessage sends one message, and waits for its receipt. The key may be nil.
func (p *Producer) SendSingleOrderedMessage(ctx context.Context, topic, group string, key, value []byte,
	options ...SendOption) (Receipt, error) {
	receipts, err := p.SendOrderedMessages(ctx, topic, []Message{{group, key, value, nil}}, options...)
	return append(receipts, Receipt{Err: err})[0], err
}

// ResumeGroup lets a halted group take messages again.
func (p *Producer) ResumeGroup(topic, group string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.halted, groupKey{topic, group})
}

// Close refuses new sends, and waits until each pending send has a result or has timed out.
func (p *Producer) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.pending.Wait()
	p.cancel()
}

// Future is the result of one send.
type Future struct {
	expected         uint64 // The sequence that the first message must get. 0: any.
	timers           []*pb.TimerChange
	deadline         time.Time
	receipts         []Receipt
	failed           []*group     // For each message that has failed.
	results, waiters atomic.Int64 // Messages with a result, and calls of Wait.
	done             chan struct{}
}

func (f *Future) ownRun() bool { return f.expected != 0 || f.timers != nil }

// Done gives a channel that is closed when every message has a result.
func (f *Future) Done() <-chan struct{} { return f.done }

// Wait gives a receipt for each message, and the error of the first one that failed. The error is
// NotApplied only if no message is stored. If the context ends first, the send goes on.
func (f *Future) Wait(ctx context.Context) ([]Receipt, error) {
	f.waiters.Add(1)
	await(ctx, f.done)
	f.waiters.Add(-1)
	if int(f.results.Load()) < len(f.receipts) {
		return nil, contextError(ctx, Unknown, "the context ended, but the send goes on")
	}
	at := slices.IndexFunc(f.receipts, func(r Receipt) bool { return r.Err != nil })
	applied := func(r Receipt) bool { return r.Err == nil || r.Err.(*Error).Outcome == Unknown }
	if at >= 0 && slices.ContainsFunc(f.receipts, applied) {
		return f.receipts, f.receipts[at].Err.(*Error).with(Unknown)
	}
	return f.receipts, f.receipts[max(at, 0)].Err
}

func validName(s string) bool { return s != "" && len(s) <= 256 && utf8.ValidString(s) }
