package seriatim

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// Open dials nothing, so these hosts get no call.
func TestOpenChecksTheConfiguration(t *testing.T) {
	remote := []string{"node.invalid:7101"}
	for _, config := range []Config{
		{}, {Endpoints: []string{""}}, {Endpoints: []string{"node"}}, {Endpoints: []string{" node:1"}},
		{Endpoints: []string{"localhost:1"}, Token: "two words"}, {Endpoints: remote, Token: "t"},
	} {
		_, err := Open(config)
		failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
	}
	for _, config := range []Config{
		{Endpoints: []string{"localhost:1", "127.0.0.1:1", "[::1]:1"}, Token: "t\n"}, {Endpoints: remote},
		{Endpoints: remote, Token: "t", TLS: &tls.Config{}}, {
			Endpoints: remote, Token: "t", AllowPlainToken: true,
		},
	} {
		_, err := Open(config)
		must(t, err)
	}
}

func TestACallFailsOverAndNamesItsClusterAndToken(t *testing.T) {
	headers := make(chan metadata.MD, 1)
	n := startNode(t, func(n *fakeNode) {
		n.createTopic = func(ctx context.Context) error {
			md, _ := metadata.FromIncomingContext(ctx)
			headers <- md
			return nil
		}
	})
	broken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer broken.Close()
	go func() {
		for conn, err := broken.Accept(); err == nil; conn, err = broken.Accept() {
			conn.Close()
		}
	}()
	must(t, createTopic(t.Context(), n.client(broken.Addr().String())))
	md := receive(t, headers)
	equal(t, append(md["seriatim-cluster"], md["authorization"]...), []string{"ours", "Bearer secret"})
}

func TestAnUnknownAttemptMakesTheFinalOutcomeUnknown(t *testing.T) {
	var attempts atomic.Int32
	client := startNode(t, func(n *fakeNode) {
		n.createTopic = func(ctx context.Context) error {
			if attempts.Add(1) == 1 {
				return errProxy
			}
			return refuse(ctx, codes.AlreadyExists, "TOPIC_EXISTS")
		}
	}).client()
	failsWith(t, createTopic(t.Context(), client), "TOPIC_EXISTS", Unknown)
	failsWith(t, createTopic(t.Context(), client), "TOPIC_EXISTS", NotApplied)
}

func TestAnEndedContextOrClientEndsACall(t *testing.T) {
	client := startNode(t).client()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := createTopic(ctx, client)
	failsWith(t, err, "CANCELLED", NotApplied)
	equal(t, errors.Is(err, context.Canceled), true)
	client.Close()
	failsWith(t, createTopic(t.Context(), client), ErrClosed, NotApplied)
}

func TestACallThatTheNodeLacksIsUnsupported(t *testing.T) {
	err := numbers(startNode(t)).Subscription("s").Create(t.Context(), SubscriptionConfig{})
	failsWith(t, err, "UNSUPPORTED", Unknown)
	equal(t, status.Code(err), codes.Unimplemented)
}

func TestAClusterBelowTheLowestLevelIsUnsupported(t *testing.T) {
	n := startNode(t)
	client := n.client()
	for _, use := range []func() error{
		func() error { return createTopic(t.Context(), client) },
		func() error {
			_, err := NewTopic(client, "t", Text()).Send(t.Context(), "a", "1", WithID("one"))
			return err
		},
		func() error {
			return client.Work(t.Context(), anyWorker, func(context.Context, *Task) error { return nil })
		},
	} {
		n.levels <- featureLevelMin - 1
		failure := failsWith(t, use(), ErrUnsupported, NotApplied)
		equal(t, strings.Contains(failure.Message, "upgrade the nodes first"), true)
	}
}

func TestANodeThatDoesNotKnowItsLevelYetIsAskedAgain(t *testing.T) {
	n := startNode(t)
	n.levels <- 0
	n.levels <- featureLevelMin - 1
	failsWith(t, createTopic(t.Context(), n.client()), ErrUnsupported, NotApplied)
	n.levels <- 0
	send(t, n.producer(ProducerConfig{}), "a1")
	n.expect("a1")
}

func TestAProxyWithoutARouteIsRetried(t *testing.T) {
	equal(t, statusError(status.Error(codes.Unimplemented, "404"), nil).Retryable(), true)
}

func TestANameThatIsNotUTF8IsRefused(t *testing.T) {
	client := startNode(t).client()
	ctx, cancel := context.WithTimeout(t.Context(), hangTime)
	defer cancel()
	failsWith(t, NewTopic(client, "\xff", Text()).Create(ctx, TopicConfig{}), "INVALID_ARGUMENT",
		NotApplied)
	err := client.Work(ctx, WorkerConfig{Topic: "t", Subscription: "\xff"}, func(context.Context, *Task) error {
		return nil
	})
	failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
}
