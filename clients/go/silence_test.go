package seriatim

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// frozenEndpoint takes connections and answers nothing, as the host of a frozen node does.
func frozenEndpoint(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener.Addr().String()
}

func TestAnAttemptAtASilentNodeEndsWithoutADeadline(t *testing.T) {
	n := startNode(t)
	n.createTopic = func(context.Context) error { return nil }
	client := n.client(frozenEndpoint(t))
	create := func(ctx context.Context, l *link) error {
		return l.Invoke(ctx, pb.Broker_DeclareTopic_FullMethodName, &pb.DeclareTopicRequest{},
			&pb.DeclareTopicResponse{})
	}
	ctx, cancel := context.WithTimeout(t.Context(), hangTime)
	defer cancel()
	err := client.use(ctx, expectIn(callLate), create)
	equal(t, errors.Is(failsWith(t, err, "PEER_UNREACHABLE", NotApplied), errSilent), true)
	equal(t, client.use(ctx, expectIn(callLate), create), nil)
}

func TestAWorkerLeavesASilentNode(t *testing.T) {
	n := startNode(t)
	go n.client(frozenEndpoint(t)).Work(t.Context(), anyWorker, func(context.Context, *Task) error {
		return nil
	})
	receive(t, n.streams)
	n.logged(errSilent.Error())
}

func TestOnlyANodeThatAloneGivesNoAnswerIsSilent(t *testing.T) {
	n := startNode(t)
	frozen, silence := frozenEndpoint(t), n.client().silence
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, closed.Close())
	equal(t, silence.compare(frozen, n.address), true)
	equal(t, silence.compare(n.address, n.address), false)
	equal(t, silence.compare(closed.Addr().String(), n.address), false)
	equal(t, silence.compare(frozen, frozenEndpoint(t)), false)
}

func TestChecksRestOnlyAfterThreeVerdictsInARow(t *testing.T) {
	n := startNode(t)
	frozen := frozenEndpoint(t)
	silence := n.client(frozen).silence
	for range 2 {
		silence.check(frozen)
		equal(t, silence.restUntil, time.Time{})
	}
	silence.check(frozen)
	equal(t, silence.isSilent(n.address), false)
	equal(t, silence.nextCheck[n.address], time.Time{})
}

func TestAProbeShowsTheTokenAndTakesARefusalAsAnAnswer(t *testing.T) {
	tokens := make(chan []string, 1)
	limit := func(ctx context.Context, _ any, _ *grpc.UnaryServerInfo, _ grpc.UnaryHandler) (any, error) {
		tokens <- metadata.ValueFromIncomingContext(ctx, "authorization")
		return nil, refuse(ctx, codes.ResourceExhausted, "LIMIT_EXCEEDED")
	}
	n := startNode(t, func(n *fakeNode) { n.server = []grpc.ServerOption{grpc.UnaryInterceptor(limit)} })
	equal(t, n.client().silence.compare(frozenEndpoint(t), n.address), true)
	equal(t, receive(t, tokens), []string{"Bearer secret"})
}

func TestAProbeOutlivesItsCheck(t *testing.T) {
	n := startNode(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	silence, frozen := n.client().silence, listener.Addr().String()
	equal(t, silence.compare(frozen, n.address), true)
	calls := make(chan string, 1)
	thawed := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		calls <- method
		return nil
	}))
	go thawed.Serve(listener)
	defer thawed.Stop()
	equal(t, receive(t, calls), pb.Broker_GetCapabilities_FullMethodName)
}

func TestAnyAnswerOfTheNodeDropsTheVerdict(t *testing.T) {
	n := startNode(t)
	client := n.client()
	go client.Work(t.Context(), anyWorker, func(context.Context, *Task) error { return nil })
	stream := receive(t, n.streams)
	silence, other, probed := client.silence, "other:1", make(chan bool)
	silence.mu.Lock()
	silence.endpoints, silence.nextCheck[n.address] = []string{n.address, other}, time.Now().Add(hangTime)
	silence.probe = func(endpoint string) {
		if endpoint == other {
			silence.heard(other)
		} else {
			probed <- true
			<-t.Context().Done()
		}
	}
	silence.mu.Unlock()
	checked := make(chan bool)
	check := func() { silence.check(n.address); checked <- true }

	go check()
	receive(t, probed)
	stream.heartbeat()
	receive(t, checked)
	equal(t, silence.isSilent(n.address), false)

	go check()
	receive(t, probed)
	receive(t, checked)
	equal(t, silence.isSilent(n.address), true)
	stream.heartbeat()
	equal(t, silence.isSilent(n.address), false)
}
