package seriatim

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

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
		return l.Invoke(ctx, pb.Broker_CreateTopic_FullMethodName, &pb.CreateTopicRequest{}, &pb.CreateTopicResponse{})
	}
	ctx, cancel := context.WithTimeout(t.Context(), hangTime)
	defer cancel()
	err := client.use(ctx, expectIn(callLate), create)
	equal(t, errors.Is(failsWith(t, err, "PEER_UNREACHABLE", NotApplied), errSilent), true)
	equal(t, client.use(ctx, expectIn(callLate), create), nil)
}

func TestAWorkerLeavesASilentNode(t *testing.T) {
	n := startNode(t)
	go n.client(frozenEndpoint(t)).Work(t.Context(), WorkerConfig{}, func(context.Context, *Task) error { return nil })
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

func TestNoCheckFollowsSoonAfterAVerdict(t *testing.T) {
	n := startNode(t)
	frozen := frozenEndpoint(t)
	silence := n.client(frozen).silence
	silence.check(frozen)
	equal(t, silence.isSilent(n.address), false)
	equal(t, silence.nextCheck[n.address], time.Time{})
}
