package seriatim

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	// After one quick round over its endpoints, a client makes a new connection only this often.
	failOverInterval = 250 * time.Millisecond
	failOversSpare   = 3

	// A cluster at a lower level would ignore some fields of this client's requests.
	featureLevelMin = 10
)

// transport chooses the endpoint for each attempt, and adds the client's headers.
type transport struct {
	endpoints []string
	security  *security
	log       *slog.Logger
	ctx       context.Context // Ends at Close.
	cancel    context.CancelFunc
	cluster   atomic.Pointer[string] // The id of the first cluster that has answered.
	silence   *silenceCheck
	outage    outageLog
	attempts  *attempts

	mu        sync.Mutex // Guards the fields below.
	current   int        // The index of the endpoint in use.
	link      *link      // Nil: the next attempt dials.
	failOvers rateLimit
}

// attemptFunc makes calls on one link. Its context has the client's headers, so it must never reach
// the application.
type attemptFunc func(ctx context.Context, l *link) error

func newTransport(endpoints []string, security *security, log *slog.Logger) *transport {
	t := &transport{
		endpoints: endpoints,
		security:  security,
		log:       log,
		outage:    outageLog{log: log},
		attempts:  newAttempts(),
		current:   rand.N(len(endpoints)),
		failOvers: rateLimit{interval: failOverInterval, burst: len(endpoints) + failOversSpare},
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.silence = newSilenceCheck(endpoints, t.probe)
	return t
}

// use runs one attempt. After a retryable error it takes the next endpoint. With only one it still
// connects again, since a balancer might then pick another node. A quiet stream expects no answer.
func (t *transport) use(ctx context.Context, answer *expectation, attempt attemptFunc) *Error {
	l, err := t.acquire()
	if err != nil {
		return asError(err)
	}
	defer l.users.Done()
	watched, unwatch := t.silence.watch(ctx, l.endpoint, answer)
	defer unwatch()
	withHeaders, err := t.addHeaders(watched, l)
	if err == nil {
		err = attempt(withHeaders, l)
	}
	failure := nameSilence(watched, l, asError(err))
	switch {
	case failure == nil:
		t.outage.succeeded()
	case t.ctx.Err() != nil:
		return errClosed.with(failure.Outcome)
	case ctx.Err() == context.Canceled && !isSilence(failure): // The node is not to blame.
	case answer == nil && hasEnded(ctx) && !isSilence(failure): // Its caller has set the deadline.
	case failure.Retryable():
		t.outage.failed(l.endpoint, failure)
		if !failure.local && failure.RetryAfter == 0 && t.failOver(l, failure) && !l.wasReached() {
			failure = failure.with(failure.Outcome)
			failure.failedOver = true
		}
	}
	return failure
}

// nameSilence puts the reason into the error of an attempt that was cancelled for silence.
func nameSilence(ctx context.Context, l *link, failure *Error) *Error {
	cause := context.Cause(ctx)
	if failure == nil || !isSilence(cause) || status.Code(failure) != codes.Canceled {
		return failure
	}
	message := l.endpoint + ": " + cause.Error()
	return &Error{Code: failure.Code, Outcome: failure.Outcome, Message: message, cause: cause}
}

// acquire gives the link in use. The caller ends with l.users.Done.
func (t *transport) acquire() (*link, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil {
		return nil, errClosed
	}
	if t.link == nil {
		l, err := t.dial(t.endpoints[t.current])
		if err != nil {
			return nil, err
		}
		t.link = l
	}
	t.link.users.Add(1)
	return t.link, nil
}

// failOver leaves a link, and tells whether it did. In an outage the client stays on each link for
// a while. Attempts on a broken link fail at once, and cost no connection.
func (t *transport) failOver(l *link, failure *Error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.link != l {
		return false
	}
	if !errors.Is(failure, errSilent) && !t.failOvers.allow(time.Now()) {
		return false
	}
	t.link = nil
	t.current = (t.current + 1) % len(t.endpoints)
	go func() {
		l.users.Wait()
		if failure.Outcome == Unknown {
			l.sockets.resetAtClose()
		}
		l.close()
	}()
	return true
}

// addHeaders adds the token and the cluster's id. The first call asks for that id, and checks
// the feature level. A level never falls, so one check is enough.
func (t *transport) addHeaders(ctx context.Context, l *link) (context.Context, error) {
	if t.cluster.Load() == nil {
		if err := t.identifyCluster(ctx, l); err != nil {
			return nil, asError(err).with(NotApplied)
		}
	}
	return t.addKnownHeaders(ctx)
}

func (t *transport) identifyCluster(ctx context.Context, l *link) error {
	ctx, err := t.addKnownHeaders(ctx)
	if err != nil {
		return err
	}
	if err := checkFeatureLevel(ctx, l); err != nil {
		return err
	}
	reply, err := pb.NewBrokerClient(l).DescribeCluster(ctx, &pb.DescribeClusterRequest{NodesOnly: true})
	if err != nil {
		return err
	}
	if reply.ClusterId == "" {
		return refusal(ErrNotReady, "the node has not joined a cluster yet")
	}
	t.cluster.CompareAndSwap(nil, &reply.ClusterId)
	return nil
}

func checkFeatureLevel(ctx context.Context, l *link) error {
	reply, err := pb.NewBrokerClient(l).GetCapabilities(ctx, &pb.GetCapabilitiesRequest{})
	switch {
	case err != nil:
		return err
	case reply.FeatureLevel == 0:
		return refusal(ErrNotReady, "the node does not know its feature level yet")
	case reply.FeatureLevel < featureLevelMin:
		const text = "the cluster has feature level %d, and this client needs %d; upgrade the nodes first"
		return refusal(ErrUnsupported, text, reply.FeatureLevel, featureLevelMin)
	}
	return nil
}

// addKnownHeaders keeps from the broker the headers that the caller has set for other services.
func (t *transport) addKnownHeaders(ctx context.Context) (context.Context, error) {
	token, err := t.security.token(ctx)
	if err != nil {
		return nil, err
	}
	headers := metadata.MD{}
	if token != "" {
		headers.Set("authorization", "Bearer "+token)
	}
	if cluster := t.cluster.Load(); cluster != nil {
		headers.Set("seriatim-cluster", *cluster)
	}
	return metadata.NewOutgoingContext(ctx, headers), nil
}

// probe makes the cheapest call on a new connection. The link reports an answer to t.silence.
func (t *transport) probe(endpoint string) {
	l, err := t.dial(endpoint)
	if err != nil {
		return
	}
	defer l.close()
	ctx, cancel := context.WithTimeout(t.ctx, probeLife)
	defer cancel()
	if ctx, err := t.addKnownHeaders(ctx); err == nil {
		l.probe(ctx)
	}
}
