package seriatim

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// startWorkers gives the numbers of workers on the connections of one client, in rising order.
func startWorkers(n *fakeNode, token string, count int) []int {
	n.createTopic = func(context.Context) error { return nil }
	client, workers := n.client(), map[string]int{}
	if token == "" {
		client.security.tokenSource = nil
	}
	must(n.t, createTopic(n.t.Context(), client))
	for range count {
		go client.Work(n.t.Context(), anyWorker, func(context.Context, *Task) error { return nil })
	}
	for range count {
		s := receive(n.t, n.streams)
		must(n.t, s.Send(&pb.WorkResponse{ExtraWaitMs: uint32(hangTime.Milliseconds())}))
		workers[connectionOf(s.Context())]++
	}
	must(n.t, createTopic(n.t.Context(), client))
	return slices.Sorted(maps.Values(workers))
}

func TestManyWorkersLeaveSpaceForOtherCalls(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.server = []grpc.ServerOption{grpc.MaxConcurrentStreams(100)} })
	equal(t, startWorkers(n, "", 130), []int{2, 64, 64})
}

func TestWorkersOfAnIdentityLeaveItsConnectionsToOthers(t *testing.T) {
	equal(t, startWorkers(startNode(t, func(*fakeNode) {}), "secret", 70), []int{70})
}

func TestWorkersShareOneConnectionIfTheyGetNoOther(t *testing.T) {
	var first atomic.Value
	admit := func(
		ctx context.Context, in any, _ *grpc.UnaryServerInfo, answer grpc.UnaryHandler,
	) (any, error) {
		if first.CompareAndSwap(nil, connectionOf(ctx)); first.Load() != connectionOf(ctx) {
			return nil, refuse(ctx, codes.ResourceExhausted, "LIMIT_EXCEEDED")
		}
		return answer(ctx, in)
	}
	n := startNode(t, func(n *fakeNode) { n.server = []grpc.ServerOption{grpc.UnaryInterceptor(admit)} })
	equal(t, startWorkers(n, "", 70), []int{70})
}
