package seriatim

import (
	"cmp"
	"container/list"
	"context"
	"crypto/rand"
	"runtime"
	"slices"
	"sync"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const defaultBufferBytes = 64 << 20

// ProducerConfig has the limits of a producer. Zero means the default.
type ProducerConfig struct {
	SendTimeout    time.Duration // How long the producer retries a send. Default: 30 s.
	BufferBytesMax int           // Beyond it, sends wait or fail. Default: 64 MiB.
}

// Producer stores each message once. The messages of a group keep the order of the calls. Many
// goroutines can share it.
//
// The topics of a client share one producer. Create another one for other limits, for a name, or to
// send to many groups in one call. A group whose message has failed refuses new sends until that
// whole call has ended.
type Producer struct {
	client     *Client
	number     uint64 // In its client, from 1.
	config     ProducerConfig
	limits     pb.GetCapabilitiesResponse
	name       *producerName   // Nil for a producer without a name.
	life       context.Context // Its end stops the producer's goroutines.
	cancel     func()
	unfinished sync.WaitGroup // Sends that are not done, not logged or not traced.

	mu          sync.Mutex // Guards the fields below, and all groups and futures.
	wake        sync.Cond  // Tells the senders that a group is ready.
	closedWith  *Error     // Set when the producer is closed or fenced.
	identity    *identity  // For groups that have none. Nil: ask for one.
	groups      map[groupKey]*group
	halted      map[groupKey]*Error
	unreported  map[groupKey]int // Failed messages of sends that are not done. Nothing may overtake them.
	ready       []*group
	paused      []*group  // They wait for the same timer before their next attempt.
	keptGroups  int       // Groups that were busy when the producer last forgot the idle ones.
	bufferBytes int       // Of the queued messages.
	pending     list.List // Each *Future that is not done, in the order of the calls.
	line        waitingLine
	emptied     chan struct{} // If somebody waits: is closed when a group's queue becomes empty.
	failureLog  rateLimit
	unlogged    int // Failed sends that failureLog has kept out of the log since its last line.
}

// NewProducer asks a node for its limits, and starts a producer. Create one, and keep using it.
// If you change the nodes' limits, create a new producer.
func (c *Client) NewProducer(ctx context.Context, config ProducerConfig) (*Producer, error) {
	return c.newProducer(ctx, config, nil)
}

// NewNamedProducer starts a producer that continues where an earlier process with that name has
// stopped: see [Producer.Progress]. At its first use it takes the name over, and the earlier
// producer fails with [ErrProducerFenced]. A cluster never forgets a name, so use few of them.
//
// Each failure of a send halts its group, so that no gap falsifies the count. That includes a
// timeout, and a send that is refused at the call, but not an [Independent] one.
func (c *Client) NewNamedProducer(
	ctx context.Context, name string, config ProducerConfig,
) (*Producer, error) {
	if !validName(name) {
		return nil, refusal(ErrInvalidProducerName, "the name %.300q is not 1 to 256 bytes of UTF-8", name)
	}
	return c.newProducer(ctx, config, &producerName{
		name:     name,
		instance: rand.Text(),
		mu:       newContextLock(),
		fenced:   map[string]bool{},
	})
}

func (c *Client) newProducer(
	ctx context.Context, config ProducerConfig, name *producerName,
) (*Producer, error) {
	if config.SendTimeout < 0 || config.BufferBytesMax < 0 {
		return nil, refusal(ErrInvalidArgument, "SendTimeout or BufferBytesMax is negative")
	}
	if err := checkUnit("SendTimeout", config.SendTimeout); err != nil {
		return nil, err
	}
	config.SendTimeout = cmp.Or(config.SendTimeout, defaultTimeout)
	config.BufferBytesMax = cmp.Or(config.BufferBytesMax, defaultBufferBytes)
	p := &Producer{
		client:     c,
		config:     config,
		name:       name,
		groups:     map[groupKey]*group{},
		halted:     map[groupKey]*Error{},
		unreported: map[groupKey]int{},
		line:       waitingLine{groups: map[groupKey]int{}},
		failureLog: rateLimit{interval: time.Second, burst: 20},
	}
	p.wake.L = &p.mu
	err := c.invoke(ctx, pb.Broker_GetCapabilities_FullMethodName, &pb.GetCapabilitiesRequest{}, &p.limits)
	if err != nil {
		return nil, err
	}
	life, cancel := context.WithCancel(c.ctx)
	p.life = life
	p.cancel = func() {
		cancel()
		c.removeProducer(p)
	}
	if !c.addProducer(p) {
		cancel()
		return nil, errClosed
	}
	runtime.AddCleanup(p, c.losses.forgetProducer, p.number)
	for range requestsInFlightMax {
		go p.sendRequests(life)
	}
	go p.expireSends(life)
	return p, nil
}

// Enqueue copies and queues messages of any groups, and does not wait until they are stored. After
// an error, none is queued.
//
// If the buffer is full, it waits for space, behind the callers that already wait. That wait ends
// with the context, or with [ErrBufferFull] after the SendTimeout.
func (p *Producer) Enqueue(
	ctx context.Context, topic string, messages []Message, options ...SendOption,
) (*Future, error) {
	return p.submit(ctx, formEnqueue, topic, messages, options)
}

// Send is like [Producer.Enqueue], but never waits; [Topic.Send] does. If the buffer is full, or
// other callers wait for space, it fails with [ErrBufferFull].
func (p *Producer) Send(topic string, messages []Message, options ...SendOption) (*Future, error) {
	return p.submit(context.Background(), formTry, topic, messages, options)
}

// SendOrderedMessages enqueues messages of any groups, and waits for their receipts.
func (p *Producer) SendOrderedMessages(
	ctx context.Context, topic string, messages []Message, options ...SendOption,
) ([]Receipt, error) {
	f, err := p.submit(ctx, formAwait, topic, messages, options)
	if err != nil {
		return nil, err
	}
	return f.Wait(ctx)
}

// SendMessageGroupBatch sends messages to one group, and waits. Leave their field Group empty.
func (p *Producer) SendMessageGroupBatch(
	ctx context.Context, topic, group string, messages []Message, options ...SendOption,
) ([]Receipt, error) {
	messages = slices.Clone(messages)
	var err error
	for i, m := range messages {
		if m.Group != "" && m.Group != group {
			err = refusal(ErrInvalidArgument, "a message for %.300q has the group %.300q", group, m.Group)
		}
		messages[i].Group = group
	}
	if err != nil {
		return nil, p.refused(formAwait, topic, messages, options, err)
	}
	return p.SendOrderedMessages(ctx, topic, messages, options...)
}

// SendSingleOrderedMessage sends one message, and waits for its receipt. The key may be nil.
func (p *Producer) SendSingleOrderedMessage(
	ctx context.Context, topic, group string, key, value []byte, options ...SendOption,
) (Receipt, error) {
	messages := []Message{{Group: group, Key: key, Value: value}}
	receipts, err := p.SendOrderedMessages(ctx, topic, messages, options...)
	if len(receipts) == 0 {
		return Receipt{Err: err}, err
	}
	return receipts[0], err
}

// ResumeGroup lets a halted group take messages again.
func (p *Producer) ResumeGroup(topic, group string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.halted, groupKey{topic, group})
	p.admitWaiting()
}

// HaltedGroups gives the halted groups of a topic, by name.
func (p *Producer) HaltedGroups(topic string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var names []string
	for key := range p.halted {
		if key.topic == topic {
			names = append(names, key.name)
		}
	}
	slices.Sort(names)
	return names
}
