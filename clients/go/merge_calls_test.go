package seriatim

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func (n *fakeNode) MergeStates(ctx context.Context, r *pb.MergeStatesRequest) (*pb.MergeStatesResponse, error) {
	if !n.subscribes { // As a node of 0.2.0.
		return n.UnimplementedSubscriptionsServer.MergeStates(ctx, r)
	}
	return relayUnary[*pb.MergeStatesResponse](ctx, n, r)
}

func withMerges(n *fakeNode) { n.subscribes = true }

// raiseLimit starts a worker, and gives it a step.
func raiseLimit(n *fakeNode, codec Codec[card], options WorkerOptions, stored string) *workStream {
	steps := NewSteps(NewTopic(n.client(), "t", Text()), "s", codec, None())
	handle := func(_ context.Context, _ *Delivery[string], step *Step[string, card, struct{}]) error {
		state, _ := step.State()
		step.SetState(card{state.Limit + 1})
		return nil
	}
	must(n.t, steps.Worker(options, handle).Start(n.t.Context()))
	s := receive(n.t, n.streams)
	task := &pb.Task{Id: 1, Group: "a", State: []byte(stored), CanPark: true, Messages: []*pb.Message{{}}}
	must(n.t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
	return s
}

func isPostponed(t *testing.T, result *pb.TaskResult, code Code) {
	t.Helper()
	equal(t, result.Outcome, pb.TaskOutcome_TASK_OUTCOME_POSTPONED)
	equal(t, result.KeepsFailures && result.PostponeMs == 1000 && result.Effects == nil, true)
	equal(t, strings.Contains(result.Reason, string(code)), true)
}

func TestAStateThatItsTypeWritesAlikeNeedsNoMerge(t *testing.T) {
	s := raiseLimit(startNode(t), JSON[card](), WorkerOptions{}, `{"limit":1}`)
	equal(t, string(s.ends("DONE 0").Effects.State), `{"limit":2}`)
}

func TestANodeWithoutTheMergePostponesTheStep(t *testing.T) {
	n := startNode(t)
	isPostponed(t, raiseLimit(n, JSON[card](), WorkerOptions{}, `{"x":1}`).result(), ErrUnsupported)
	n.logged("a task failed", "upgrade the nodes")
}

func TestAMergeGivesUpBeforeItsTaskTimesOut(t *testing.T) {
	s := raiseLimit(startNode(t, withMerges), JSON[card](), WorkerOptions{TaskTimeout: 50 * time.Millisecond}, `{"x":1}`)
	isPostponed(t, s.result(), ErrDeadline)
}

func TestAMergeEndsWithItsTask(t *testing.T) {
	n := startNode(t, withMerges)
	s := raiseLimit(n, JSON[card](), WorkerOptions{}, `{"x":1}`)
	_, call := next[*pb.MergeStatesRequest](n)
	must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{1}}))
	isPostponed(t, s.result(), ErrCanceled)
	receive(t, call.ctx.Done())
}

// unavailableFor can't decode one text for now.
type unavailableFor struct {
	Codec[card]
	text string
}

func (c unavailableFor) Decode(data []byte) (card, error) {
	if string(data) == c.text {
		return card{}, ErrCodecUnavailable
	}
	return c.Codec.Decode(data)
}

func TestAnUnavailableCodecGivesNoVerdict(t *testing.T) {
	n := startNode(t, withMerges)
	const merged = `{"limit":1,"x":1}`
	s := raiseLimit(n, unavailableFor{JSON[card](), merged}, WorkerOptions{}, `{"x":1}`)
	_, call := next[*pb.MergeStatesRequest](n)
	call.responses <- &pb.MergeStatesResponse{Results: []*pb.MergedState{{State: []byte(merged), Last: true}}}
	s.ends("FAILED 0")
}

func TestWaitingMergesShareCallsWithinTheLimits(t *testing.T) {
	n := startNode(t, withMerges)
	calls := n.client().merges
	start := func(size int) <-chan outcome[*pb.MergedState] {
		return inBackground(func() (*pb.MergedState, error) {
			return calls.merge(t.Context(), &pb.StateMerge{Read: make([]byte, size)})
		})
	}
	waiting := func() int {
		calls.mu.Lock()
		defer calls.mu.Unlock()
		return len(calls.waiting)
	}
	refused := start(0)
	_, call := next[*pb.MergeStatesRequest](n)
	start(0)
	next[*pb.MergeStatesRequest](n) // It stays in flight.
	var merges []<-chan outcome[*pb.MergedState]
	for _, size := range append(make([]int, mergesMax), 200<<10, 200<<10, 200<<10) {
		for merges = append(merges, start(size)); waiting() < len(merges); {
			runtime.Gosched()
		}
	}
	call.refuse(codes.PermissionDenied, ErrPermissionDenied)
	failsWith(t, receive(t, refused).err, ErrPermissionDenied, NotApplied)
	for _, count := range []int{mergesMax, 2, 1} {
		request, call := next[*pb.MergeStatesRequest](n)
		equal(t, len(request.Merges), count)
		response := &pb.MergeStatesResponse{}
		for i := range count {
			response.Results = append(response.Results, &pb.MergedState{State: []byte{byte(i)}})
		}
		call.responses <- response
		for i := range count {
			equal(t, receive(t, merges[i]).value.State, []byte{byte(i)})
		}
		merges = merges[count:]
	}
	failsWith(t, receive(t, start(mergeReadBytesMax+1)).err, ErrInvalidMessage, NotApplied)
}
