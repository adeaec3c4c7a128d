// Package seriatim is the client of Seriatim, a message broker with strict order in each group.
package seriatim

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const defaultTimeout, silenceMax, responseBytesMax, effectsBytesMax = 30 * time.Second, 5 * time.Second, 256 << 20, 4 << 20

// Config says how to reach a cluster.
type Config struct {
	Endpoints       []string     // The host:port of nodes or proxies. The client dials no others.
	TLS             *tls.Config  // Nil: no encryption. An empty value trusts the system's roots.
	Token           string       // From `seriatim token create`.
	AllowPlainToken bool         // Lets the token travel without TLS to other hosts.
	Logger          *slog.Logger // Gets retries and unseen failures. Default: slog.Default().
}

// Client belongs to the first cluster that answers. Many goroutines can share it and its producers.
type Client struct {
	config  Config
	log     *slog.Logger
	ctx     context.Context // Ends at Close.
	cancel  context.CancelFunc
	cluster atomic.Pointer[string]
	silence *silenceCheck
	mu      sync.Mutex // Guards the link, and the order of the endpoints: the first one is in use.
	link    *link
}

// link is a connection to one endpoint. After a fail-over, it stays open until its users are done.
type link struct {
	*grpc.ClientConn
	users    sync.WaitGroup
	forget   func() bool // Stops waiting for Client.Close.
	endpoint string
	silence  *silenceCheck
	accepted atomic.Bool // The endpoint has answered a probe on it.
	workers  int         // Guarded by Client.mu, like added.
	added    []*link     // Further connections to the endpoint, for workers only.
}

// NewClient checks the configuration. The first call connects.
func NewClient(config Config) (*Client, error) {
	config.Endpoints, config.Token = slices.Clone(config.Endpoints), strings.TrimSpace(config.Token)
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
	c := &Client{config: config, log: cmp.Or(config.Logger, slog.Default()), ctx: ctx, cancel: cancel}
	c.silence = newSilenceCheck(config.Endpoints, c.probe)
	return c, nil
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

// retry repeats an idempotent call until the context ends, or for 30 s if that has no deadline.
func (c *Client) retry(ctx context.Context, method string, in, out any) error {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, cmp.Or(deadline, time.Now().Add(defaultTimeout)))
	defer cancel()
	for began, outcome := time.Now(), NotApplied; ; {
		attempt, cancel := context.WithTimeout(ctx, min(3*time.Second+time.Since(began)/3, time.Minute))
		err := c.use(attempt, expectIn(callLate), func(ctx context.Context, l *link) error { return l.Invoke(ctx, method, in, out) })
		cancel()
		if err == nil {
			return nil
		} else if err.Outcome == Unknown {
			outcome = Unknown
		}
		if !err.retryable() {
			return err.with(outcome)
		} else if !await(ctx, time.After(backoff(time.Since(began), err))) {
			return contextError(ctx, outcome, "the last attempt failed with "+err.Error())
		}
	}
}

// use runs one attempt, whose error must be an *Error. After a retryable error it takes the next
// endpoint. With only one it still connects again, since a balancer might then pick another node.
func (c *Client) use(ctx context.Context, answer *expectation, attempt func(context.Context, *link) error) *Error {
	l, err := c.acquire()
	if err == nil {
		defer l.users.Done()
		watched, unwatch := c.silence.watch(ctx, l.endpoint, answer)
		defer unwatch()
		if ctx, err = c.addHeaders(watched, l); err == nil {
			err = attempt(ctx, l)
		}
		if e, ok := err.(*Error); ok && status.Code(e) == codes.Canceled && context.Cause(watched) == errSilent {
			e.Message, e.cause = l.endpoint+": "+errSilent.Error(), errSilent
		}
	}
	failure, failed := err.(*Error)
	c.mu.Lock()
	defer c.mu.Unlock()
	if failed && c.ctx.Err() != nil {
		return errClosed.with(failure.Outcome)
	} else if failed && failure.retryable() && failure.RetryAfter == 0 && c.link == l {
		c.link, c.config.Endpoints = nil, append(c.config.Endpoints[1:], c.config.Endpoints[0])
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
		l, err := c.dial(c.config.Endpoints[0])
		if err != nil {
			return nil, err
		}
		c.link = l
	}
	c.link.users.Add(1)
	return c.link, nil
}

// dial makes a link. Its first call connects.
func (c *Client) dial(endpoint string) (*link, error) {
	security := insecure.NewCredentials()
	if c.config.TLS != nil {
		security = credentials.NewTLS(c.config.TLS)
	}
	conn, err := grpc.NewClient("passthrough:///"+endpoint, grpc.WithTransportCredentials(security),
		grpc.WithDisableRetry(), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)))
	if err != nil {
		return nil, refusal("INVALID_ARGUMENT", "%v", err)
	}
	return &link{ClientConn: conn, endpoint: endpoint, silence: c.silence, forget: context.AfterFunc(c.ctx, func() { conn.Close() })}, nil
}

// probe makes the cheapest call on a new connection. The link reports an answer to c.silence.
func (c *Client) probe(endpoint string) {
	l, err := c.dial(endpoint)
	if err != nil {
		return
	}
	defer func() { l.forget(); l.Close() }()
	ctx, cancel := context.WithTimeout(c.addToken(c.ctx), probeLife)
	defer cancel()
	if cluster := c.cluster.Load(); cluster != nil {
		ctx = metadata.AppendToOutgoingContext(ctx, "seriatim-cluster", *cluster)
	}
	l.probe(ctx)
}

func (c *Client) addToken(ctx context.Context) context.Context {
	if c.config.Token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.config.Token)
}

// addHeaders adds the token and the cluster's id. The first call asks for that id.
func (c *Client) addHeaders(ctx context.Context, l *link) (context.Context, error) {
	ctx = c.addToken(ctx)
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
		return l.failure(err, trailers)
	}
	l.silence.heard(l.endpoint)
	return nil
}

// failure translates a failed call. A node's refusal shows that it is not silent.
func (l *link) failure(err error, trailers metadata.MD) *Error {
	if len(trailers.Get("seriatim-code")) > 0 {
		l.silence.heard(l.endpoint)
	}
	return statusError(err, trailers)
}

func backoff(age time.Duration, err *Error) time.Duration {
	if errors.Is(err, errSilent) {
		return 0 // The next endpoint has just answered.
	}
	half := min(10*time.Millisecond+age/4, 500*time.Millisecond)
	return err.RetryAfter + half + rand.N(half)
}

// await waits for the event, and tells whether the context has outlasted it.
func await[T any](ctx context.Context, event <-chan T) bool {
	select {
	case <-event:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Code is the stable name of an error, and a target for [errors.Is]. The README lists the codes.
type Code string

// Outcome says whether a failed call has changed something.
type Outcome string

const (
	ErrBufferFull       Code = "BUFFER_FULL"       // Wait for earlier sends, and send again.
	ErrClosed           Code = "CLOSED"            // The producer or the client is closed.
	ErrDeadline         Code = "DEADLINE"          // The time for the call is over.
	ErrEarlierFailed    Code = "EARLIER_FAILED"    // This send would overtake one that has failed.
	ErrSequenceConflict Code = "SEQUENCE_CONFLICT" // See [ExpectSequence].

	NotApplied Outcome = "not-applied" // Certainly nothing has changed.
	Unknown    Outcome = "unknown"     // The call, or a part of it, might have taken effect.
)

// Error is the error of every call in this package. Check its Code, and never its text.
type Error struct {
	Code            Code
	Outcome         Outcome
	Message         string
	CurrentSequence uint64        // With ErrSequenceConflict: the group's last sequence.
	RetryAfter      time.Duration // With LIMIT_EXCEEDED: how long to wait.
	cause           error         // Of gRPC or of the context.
}

func (c Code) Error() string          { return string(c) }
func (e *Error) Error() string        { return fmt.Sprintf("%s (%s): %s", e.Code, e.Outcome, e.Message) }
func (e *Error) Is(target error) bool { return target == e.Code }
func (e *Error) Unwrap() error        { return e.cause }
func (e *Error) retryable() bool      { return slices.Contains(retryableCodes, string(e.Code)) }
func (e *Error) badInput() bool       { return status.Code(e) == codes.InvalidArgument }
func (e Error) with(o Outcome) *Error { e.Outcome = o; return &e }

var retryableCodes = strings.Fields(`TOPIC_NOT_READY NOT_LEADER NO_LEADER NO_META_LEADER
	NOT_COMMITTED PEER_UNREACHABLE NOT_READY SHUTTING_DOWN STALE_ROUTE WRONG_CLUSTER NEW_CLUSTER
	OVERLOADED DISK_FULL DEADLINE SUBSCRIPTION_NOT_READY TOO_MANY_CONSUMERS LIMIT_EXCEEDED`)
var errClosed = refusal(ErrClosed, "the producer or the client is closed")

func refusal(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Outcome: NotApplied, Message: fmt.Sprintf(format, args...)}
}

func contextError(ctx context.Context, outcome Outcome, message string) *Error {
	code := map[error]Code{context.DeadlineExceeded: ErrDeadline, context.Canceled: "CANCELLED"}[ctx.Err()]
	return &Error{Code: code, Outcome: outcome, Message: message, cause: ctx.Err()}
}

// statusError translates a failed call. Without trailers, gRPC or a proxy has made the status.
func statusError(err error, trailers metadata.MD) *Error {
	if strings.Contains(err.Error(), "grpc: error while marshaling") && len(trailers) == 0 {
		return refusal("INVALID_ARGUMENT", "%s", status.Convert(err).Message())
	}
	trailer := func(name string) string { return strings.Join(trailers.Get(name), "") }
	byStatus := map[codes.Code]Code{codes.DeadlineExceeded: ErrDeadline,
		codes.Unauthenticated: "UNAUTHENTICATED", codes.PermissionDenied: "PERMISSION_DENIED"}
	if trailer("content-type") != "" { // Otherwise it is the 404 of a proxy that has no route yet.
		byStatus[codes.Unimplemented] = "UNSUPPORTED"
	}
	code := cmp.Or(Code(trailer("seriatim-code")), byStatus[status.Code(err)], "PEER_UNREACHABLE")
	outcome := cmp.Or(Outcome(trailer("seriatim-outcome")), Unknown)
	wait, _ := time.ParseDuration(trailer("seriatim-retry-after-ms") + "ms")
	return &Error{code, outcome, status.Convert(err).Message(), 0, wait, err}
}
