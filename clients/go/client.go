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

	"seriatim.invalid/seriatim/seriatimadmin"
)

// Client belongs to the first cluster that answers. Many goroutines can share it, and all that it
// has made.
type Client struct {
	*transport
	admin  *seriatimadmin.Client
	tracer Tracer // Nil: none.

	losses *unseenLosses
	merges *mergeCalls

	working context.Context // Ends when Close begins.
	endWork context.CancelFunc

	sharedMu contextLock // Held while a goroutine creates the shared producer.

	partsMu       sync.Mutex // Guards the fields below.
	shared        *Producer  // For topics without a producer of their own.
	closing       bool       // The client has listed the producers to close.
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
		_, port, _ := net.SplitHostPort(endpoint)
		if number, _ := net.LookupPort("tcp", port); number == 0 || strings.Contains(endpoint, " ") {
			return nil, refusal(ErrInvalidArgument, "the endpoint %q is not host:port", endpoint)
		}
	}
	var chosen clientOptions
	for _, option := range options {
		if option == nil {
			return nil, refusal(ErrInvalidArgument, "an option of Open is nil")
		}
		if err := option(&chosen); err != nil {
			return nil, err
		}
	}
	log := cmp.Or(config.Logger, slog.Default())
	security, err := newSecurity(config, chosen, log)
	if err != nil {
		return nil, err
	}
	t := newTransport(slices.Clone(config.Endpoints), security, log)
	working, endWork := context.WithCancel(t.ctx)
	return &Client{
		transport: t,
		admin:     seriatimadmin.New(adminCaller{t}),
		tracer:    chosen.tracer,
		losses:    newUnseenLosses(),
		merges:    &mergeCalls{transport: t},
		working:   working,
		endWork:   endWork,
		sharedMu:  newContextLock(),
		producers: map[*Producer]struct{}{},
		workers:   map[*Worker]struct{}{},
		replies:   map[subscriptionKey]*replyWaits{},
	}, nil
}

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
	workersErr := inParallel(ctx, snapshot(&c.partsMu, c.workers), (*Worker).Shutdown)
	return errors.Join(workersErr, c.closeProducers(ctx))
}

// Close ends the workers at once, waits for the pending sends, and then ends all other calls with
// [ErrClosed]. It returns a [*LossError] if sends were lost. [Client.Shutdown] lets the handlers
// finish first, and has a time limit. After both, unfinished messages count no failure.
func (c *Client) Close() error {
	c.endWorkers()
	return c.closeProducers(context.Background())
}

// endWorkers waits until the nodes know that the workers have not crashed, but for no handler.
func (c *Client) endWorkers() {
	c.endWork()
	ctx, cancel := context.WithTimeout(context.Background(), leaveMax)
	defer cancel()
	for _, w := range snapshot(&c.partsMu, c.workers) {
		await(ctx, w.left)
	}
}

// closeProducers ends the client when its sends are done.
func (c *Client) closeProducers(ctx context.Context) error {
	defer c.cancel()
	c.partsMu.Lock()
	c.closing = true
	c.partsMu.Unlock()
	return c.shutDownProducers(ctx, lossScope{}, snapshot(&c.partsMu, c.producers))
}

// sharedProducer creates the producer of the topics at its first use.
func (c *Client) sharedProducer(ctx context.Context) (*Producer, error) {
	if p := c.existingShared(); p != nil {
		return p, nil
	}
	ctx, cancel := withDefaultTimeout(ctx)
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
