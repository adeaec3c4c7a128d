package seriatim

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"seriatim.invalid/seriatim/seriatimadmin"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Client belongs to the first cluster that answers. Many goroutines can share it, and all that it
// has made.
type Client struct {
	*transport
	admin  *seriatimadmin.Client
	tracer Tracer // Nil: none.

	losses             *unseenLosses
	warnedOfCallInStep atomic.Bool
	findings           loggedFindings

	sharedMu contextLock // Held while a goroutine creates the shared producer.

	partsMu       sync.Mutex // Guards the fields below.
	shared        *Producer  // For topics without a producer of their own.
	closing       bool       // Shutdown has listed the producers.
	producersMade uint64
	producers     map[*Producer]struct{}
	workers       map[*Worker]struct{}
	replies       map[subscriptionKey]*replyWaits
}

// Open checks the configuration, and gives a client. The first call connects, to a random endpoint.
func Open(config Config, options ...ClientOption) (*Client, error) {
	if len(config.Endpoints) == 0 {
		return nil, refusal(ErrInvalidArgument, "give at least one endpoint")
	}
	for _, endpoint := range config.Endpoints {
		if _, port, _ := net.SplitHostPort(endpoint); port == "" || strings.Contains(endpoint, " ") {
			return nil, refusal(ErrInvalidArgument, "the endpoint %q is not host:port", endpoint)
		}
	}
	var chosen clientOptions
	for _, option := range options {
		option(&chosen)
	}
	log := cmp.Or(config.Logger, slog.Default())
	security, err := newSecurity(config, chosen, log)
	if err != nil {
		return nil, err
	}
	t := newTransport(slices.Clone(config.Endpoints), security, log)
	return &Client{
		transport: t,
		admin:     seriatimadmin.New(adminCaller{t}),
		tracer:    chosen.tracer,
		losses:    newUnseenLosses(),
		sharedMu:  newContextLock(),
		producers: map[*Producer]struct{}{},
		workers:   map[*Worker]struct{}{},
		replies:   map[subscriptionKey]*replyWaits{},
	}, nil
}

// NewClient is the first release's name for [Open], and takes no options.
func NewClient(config Config) (*Client, error) { return Open(config) }

// Admin gives all administrative calls. They use this client's connection and credentials.
func (c *Client) Admin() *seriatimadmin.Client { return c.admin }

// Flush waits for the pending sends of all the client's producers. See [Producer.Flush].
func (c *Client) Flush(ctx context.Context) error {
	return c.flush(ctx, lossScope{})
}

// Shutdown stops the workers, then waits for the pending sends, and closes the client. When the
// context ends, it gives up what is left. The error has a [*LossError] if sends were lost.
//
// It waits for all handlers, so a handler must call it in a new goroutine.
func (c *Client) Shutdown(ctx context.Context) error {
	defer c.Close()
	workersErr := inParallel(ctx, snapshot(&c.partsMu, c.workers), (*Worker).Shutdown)
	c.partsMu.Lock()
	c.closing = true
	c.partsMu.Unlock()
	producersErr := c.shutDownProducers(ctx, lossScope{}, snapshot(&c.partsMu, c.producers))
	return errors.Join(workersErr, producersErr)
}

// Close ends all calls, producers and workers at once, with [ErrClosed]. [Client.Shutdown] lets
// them finish.
func (c *Client) Close() { c.cancel() }

// CreateTopic creates a topic. A topic that exists stays as it is.
//
// Deprecated: Use [Topic.Create], which needs no protobuf types.
func (c *Client) CreateTopic(ctx context.Context, topic *pb.CreateTopicRequest) error {
	return c.invoke(ctx, pb.Broker_CreateTopic_FullMethodName, topic, &pb.CreateTopicResponse{})
}

// CreateSubscription creates a subscription. By default, it starts at the earliest message.
//
// Deprecated: Use [Subscription.Create], which needs no protobuf types.
func (c *Client) CreateSubscription(ctx context.Context, s *pb.CreateSubscriptionRequest) error {
	return c.invoke(ctx, pb.Subscriptions_CreateSubscription_FullMethodName, s,
		&pb.CreateSubscriptionResponse{})
}

// sharedProducer creates the producer of the topics at its first use.
func (c *Client) sharedProducer(ctx context.Context) (*Producer, error) {
	if p := c.existingShared(); p != nil {
		return p, nil
	}
	ctx, cancel := withDefaultTimeout(withoutMetadata(ctx))
	defer cancel()
	if !c.sharedMu.lock(ctx) {
		return nil, contextError(ctx, NotApplied, "no node has answered before the send")
	}
	defer c.sharedMu.unlock()
	if p := c.existingShared(); p != nil {
		return p, nil
	}
	p, err := c.NewProducer(ctx, ProducerConfig{})
	if err != nil {
		return nil, asError(err).with(NotApplied)
	}
	c.partsMu.Lock()
	defer c.partsMu.Unlock()
	c.shared = p
	return p, nil
}

func (c *Client) existingShared() *Producer {
	c.partsMu.Lock()
	defer c.partsMu.Unlock()
	return c.shared
}

// addProducer gives a producer its number, unless the client takes no more.
func (c *Client) addProducer(p *Producer) bool {
	c.partsMu.Lock()
	defer c.partsMu.Unlock()
	if c.closing {
		return false
	}
	c.producersMade++
	p.number = c.producersMade
	c.producers[p] = struct{}{}
	return true
}

func (c *Client) removeProducer(p *Producer) {
	c.partsMu.Lock()
	defer c.partsMu.Unlock()
	delete(c.producers, p)
}

// register adds a part to a set, and gives the function that removes it.
func register[T comparable](mu *sync.Mutex, set map[T]struct{}, part T) (unregister func()) {
	mu.Lock()
	defer mu.Unlock()
	set[part] = struct{}{}
	return func() {
		mu.Lock()
		defer mu.Unlock()
		delete(set, part)
	}
}

func snapshot[T comparable](mu *sync.Mutex, set map[T]struct{}) []T {
	mu.Lock()
	defer mu.Unlock()
	return slices.Collect(maps.Keys(set))
}

func inParallel[T any](ctx context.Context, parts []T, action func(T, context.Context) error) error {
	errs := make([]error, len(parts))
	var actions sync.WaitGroup
	for i, part := range parts {
		actions.Go(func() { errs[i] = action(part, ctx) })
	}
	actions.Wait()
	return errors.Join(errs...)
}
