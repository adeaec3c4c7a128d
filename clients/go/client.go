// Package seriatim is the client of Seriatim, a message broker with strict order in each group.
package seriatim

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const defaultTimeout, silenceMax, responseBytesMax = 30 * time.Second, 5 * time.Second, 256 << 20

// Config says how to reach a cluster.
type Config struct {
	Endpoints       []string     // The host:port of nodes or proxies. The client dials no others.
	TLS             *tls.Config  // Nil: no encryption. An empty value trusts the system's roots.
	Token           string       // From `seriatim token create`.
	AllowPlainToken bool         // Lets the token travel without TLS to other hosts.
	Logger          *slog.Logger // Gets the errors that are retried. Default: slog.Default().
}

// Client belongs to the first cluster that answers. Many goroutines can share it and its producers.
type Client struct {
	config  Config
	ctx     context.Context // Ends at Close.
	cancel  context.CancelFunc
	cluster atomic.Pointer[string]
	mu      sync.Mutex
	turn    int // Counts the fail-overs, and so selects the endpoint.
	link    *link
}

// link is a connection to one endpoint. After a fail-over, it stays open until its users are done.
type link struct {
	*grpc.ClientConn
	users  sync.WaitGroup
	forget func() bool // Stops waiting for Client.Close.
}

// NewClient checks the configuration. The first call connects.
func NewClient(config Config) (*Client, error) {
	config.Endpoints, config.Token = slices.Clone(config.Endpoints), strings.TrimSpace(config.Token)
	config.Logger = cmp.Or(config.Logger, slog.Default())
	badToken := strings.ContainsFunc(config.Token, func(r rune) bool { return r < '!' || r > '~' })
	if len(config.Endpoints) == 0 || badToken {
		return nil, refusal("INVALID_ARGUMENT", "give an endpoint, and only printable ASCII as a token")
	}
	exposed := config.Token != "" && config.TLS == nil && !config.AllowPlainToken
	for _, endpoint := range config.Endpoints {
		if host, port, _ := net.SplitHostPort(endpoint); port == "" || strings.Contains(endpoint, " ") {
			return nil, refusal("INVALID_ARGUMENT", "the endpoint %q is not host:port", endpoint)
		} else if exposed && host != "localhost" && !net.ParseIP(host).IsLoopback() {
			return nil, refusal("INVALID_ARGUMENT", "a token for %s needs TLS or AllowPlainToken", host)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &Client{config: config, ctx: ctx, cancel: cancel}, nil
}

// Close ends all calls, producers and workers with [ErrClosed]. Stop them first to let them finish.
func (c *Client) Close() { c.cancel() }

// CreateTopic creates a topic. A topic that exists stays as it is.
func (c *Client) CreateTopic(ctx context.Context, topic *pb.CreateTopicRequest) error {
	return c.retry(ctx, pb.Broker_CreateTopic_FullMethodName, topic, &pb.CreateTopicResponse{})
}

// CreateSubscription creates a subscription. By default, it starts at the earliest message.
func (c *Client) CreateSubscription(ctx context.Context, s *pb.CreateSubscriptionRequest) error {
	return c.retry(ctx, pb.Subscriptions_CreateSubscription_FullMethodName, s, &pb.CreateSubscriptionResponse{})
}

// Call finds a node that answers, and runs f once with a connection for the stubs of seriatimpb.
func (c *Client) Call(ctx context.Context, f func(context.Context, grpc.ClientConnInterface) error) (err error) {
	in, out := &pb.GetCapabilitiesRequest{}, &pb.GetCapabilitiesResponse{}
	run := func(ctx context.Context, l *link) error { err = f(ctx, l); return nil }
	if err := c.retry(ctx, pb.Broker_GetCapabilities_FullMethodName, in, out); err != nil {
		return err.(*Error).with(NotApplied)
	} else if err := c.use(ctx, run); err != nil {
		return err
	}
	return err
}

// retry repeats an idempotent call until the context ends, or for 30 s if that has no deadline.
func (c *Client) retry(ctx context.Context, method string, in, out any) error {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, cmp.Or(deadline, time.Now().Add(defaultTimeout)))
	defer cancel()
	call := func(ctx context.Context, l *link) error { return l.Invoke(ctx, method, in, out) }
	for began, outcome := time.Now(), NotApplied; ; {
		err := c.try(ctx, time.Since(began), call)
		if err == nil {
			return nil
		} else if err.Outcome == Unknown {
			outcome = Unknown
		}
		if !err.retryable() {
			return err.with(outcome)
		} else if !sleep(ctx, backoff(time.Since(began), err)) {
			return contextError(ctx, outcome, "the last attempt failed with "+err.Error())
		}
	}
}

// use runs one attempt, whose error must be an *Error. After a retryable error it takes the next
// endpoint. With only one it still connects again, since a balancer might then pick another node.
func (c *Client) use(ctx context.Context, attempt func(context.Context, *link) error) *Error {
	l, err := c.acquire()
	if err == nil {
		defer l.users.Done()
		if ctx, err = c.addHeaders(ctx, l); err == nil {
			err = attempt(ctx, l)
		}
	}
	failure, failed := err.(*Error)
	c.mu.Lock()
	defer c.mu.Unlock()
	if failed && c.ctx.Err() != nil {
		return errClosed.with(failure.Outcome)
	} else if failed && failure.retryable() && failure.RetryAfter == 0 && c.link == l {
		c.link, c.turn = nil, c.turn+1
		go func() { l.users.Wait(); l.forget(); l.Close() }()
	}
	return failure
}

func (c *Client) acquire() (*link, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		return nil, errClosed
	} else if c.link == nil {
		security, endpoint := insecure.NewCredentials(), c.config.Endpoints[c.turn%len(c.config.Endpoints)]
		if c.config.TLS != nil {
			security = credentials.NewTLS(c.config.TLS)
		}
		conn, err := grpc.NewClient("passthrough:///"+endpoint, grpc.WithTransportCredentials(security),
			grpc.WithDisableRetry(), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)))
		if err != nil {
			return nil, refusal("INVALID_ARGUMENT", "%v", err)
		}
		c.link = &link{ClientConn: conn, forget: context.AfterFunc(c.ctx, func() { conn.Close() })}
	}
	c.link.users.Add(1)
	return c.link, nil
}

// addHeaders adds the token and the cluster's id. The first call asks for that id.
func (c *Client) addHeaders(ctx context.Context, l *link) (context.Context, error) {
	if c.config.Token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.config.Token)
	}
	if c.cluster.Load() == nil {
		reply, err := pb.NewBrokerClient(l).DescribeCluster(ctx, &pb.DescribeClusterRequest{NodesOnly: true})
		if err != nil {
			return nil, err.(*Error).with(NotApplied)
		} else if reply.ClusterId == "" {
			return nil, refusal("NOT_READY", "the node has not joined a cluster yet")
		}
		c.cluster.CompareAndSwap(nil, &reply.ClusterId)
	}
	return metadata.AppendToOutgoingContext(ctx, "seriatim-cluster", *c.cluster.Load()), nil
}

// Invoke gives the unary calls of the stubs an *Error.
func (l *link) Invoke(ctx context.Context, method string, in, out any, options ...grpc.CallOption) error {
	var trailers metadata.MD
	if err := l.ClientConn.Invoke(ctx, method, in, out, append(options, grpc.Trailer(&trailers))...); err != nil {
		return statusError(err, trailers)
	}
	return nil
}

// try is use with a deadline. The deadline and the back-off grow with the age of the call.
func (c *Client) try(ctx context.Context, age time.Duration, attempt func(context.Context, *link) error) *Error {
	ctx, cancel := context.WithTimeout(ctx, min(3*time.Second+age/3, time.Minute))
	defer cancel()
	return c.use(ctx, attempt)
}

func backoff(age time.Duration, err *Error) time.Duration {
	half := min(10*time.Millisecond+age/4, 500*time.Millisecond)
	return err.RetryAfter + half + rand.N(half)
}

// sleep tells whether the context has outlasted the pause.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-time.After(pause):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
