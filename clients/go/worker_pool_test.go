package seriatim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// status sends a heartbeat with a status, and gives the answer.
func (s *workStream) status(missing ...uint32) *pb.WorkRequest {
	s.t.Helper()
	must(s.t, s.Send(&pb.WorkResponse{Status: &pb.WorkStatus{MissingPartitions: missing}}))
	return receive(s.t, s.requests)
}

func (s *workStream) slotsHeader() []string {
	return metadata.ValueFromIncomingContext(s.Context(), "seriatim-worker-slots")
}

func (s *workStream) ends(want string) *pb.TaskResult {
	s.t.Helper()
	r := s.result()
	equal(s.t, fmt.Sprint(r.Outcome, " ", r.DoneMessages), "TASK_OUTCOME_"+want)
	return r
}

func TestAHungHandlerTakesASlotOfTheNextStreamAndItsGroupGoesBack(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{Concurrency: 2, TaskTimeout: time.Millisecond})
	equal(t, s.slotsHeader(), []string{"2"})
	s.give(1, "a", "hangs")
	hung := receive(t, w.calls)
	s.end <- errProxy
	s = receive(t, n.streams)
	equal(t, s.slotsHeader(), []string{"1"})
	equal(t, s.status().Slots, nil)
	s.give(1, "a", "again")
	s.ends("NOT_STARTED 0")
	hung.end <- done
	equal(t, receive(t, s.requests).Slots.GetSlots(), 2)
	equal(t, len(w.calls), 0)
}

func TestBlockedHandlersDelayNoOtherTask(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{Concurrency: 10})
	response := &pb.WorkResponse{}
	for id := range uint64(10) {
		response.Tasks = append(response.Tasks, &pb.Task{
			Id: id, Group: fmt.Sprint(id), Messages: []*pb.Message{{}},
		})
	}
	must(t, s.Send(response))
	var last handlerCall
	for range 10 {
		last = receive(t, w.calls)
	}
	last.end <- done
	s.ends("DONE 0")
}

// startAhead gives a worker a task with more messages than it wants at once, and lets it finish the
// first call. If that has taken too long, the worker gives the rest back, and gets the task again.
func startAhead(t *testing.T) (*testWorker, *workStream, handlerCall) {
	w, s := startWorker(startNode(t), WorkerConfig{MessagesPerTask: 2})
	equal(t, s.status().TakesAhead, true)
	for {
		s.give(1, "a", "1", "2", "3", "4", "5")
		first := receive(t, w.calls)
		equal(t, first.Sequences, []uint64{1, 2})
		_ = append(first.Sequences, 99)
		first.end <- done
		select {
		case second := <-w.calls:
			equal(t, fmt.Sprint(second.Sequences, " ", string(second.Messages[0].Value)), "[3 4] 3")
			return w, s, second
		case <-s.requests:
		}
	}
}

func TestAFailureInATaskWithMessagesAheadCountsFromItsStart(t *testing.T) {
	_, s, call := startAhead(t)
	answer := s.status()
	equal(t, answer.TakesAhead, false)
	equal(t, answer.Progress[0].DoneMessages, 2)
	call.Done = 1
	call.end <- func() error { return io.EOF }
	s.ends("FAILED 3")
}

func TestAStopStartsNoFurtherMessageAhead(t *testing.T) {
	w, s, call := startAhead(t)
	w.stop()
	equal(t, receive(t, s.requests).Stop, true)
	call.end <- done
	s.ends("NOT_STARTED 4")
}

func TestALossStartsNoFurtherMessageAhead(t *testing.T) {
	_, s, call := startAhead(t)
	must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{1}}))
	receive(t, call.ctx.Done())
	call.end <- done
	s.ends("NOT_STARTED 4")
}

func TestResultsShareARequestUpToItsSizeLimit(t *testing.T) {
	s := newTaskStream(&Worker{}, "")
	for _, bytes := range []int{0, 0, resultBytesTarget, 1, 2 * resultBytesTarget} {
		s.results = append(s.results, &answer{effectsBytes: bytes})
	}
	equal(t, []int{len(s.takeResults()), len(s.takeResults()), len(s.takeResults())}, []int{3, 1, 1})
}

func TestSignalsKeepTheirMeaningAndTheirCause(t *testing.T) {
	for want, err := range map[string]error{
		"REJECTED 0":     errors.Join(io.EOF, fmt.Errorf("a: %w", Reject(io.EOF))),
		"POSTPONED 5000": errors.Join(fmt.Errorf("a: %w", Postpone(5*time.Second))),
		"POSTPONED 1000": new(Postpone(time.Second)),
		"PARKED 0":       fmt.Errorf("a: %w", Park(io.EOF)),
	} {
		j := &job{task: &pb.Task{CanPark: true}}
		j.fail(&invocation{to: 1}, err)
		equal(t, fmt.Sprint(j.result.Outcome, " ", j.result.PostponeMs), "TASK_OUTCOME_"+want)
	}
	equal(t, errors.Is(Reject(io.EOF), io.EOF) && errors.Is(Park(io.EOF), io.EOF), true)
}

// startBlocking starts a worker whose handlers never return. It gives their contexts.
func startBlocking(n *fakeNode, options WorkerOptions) (*Worker, *workStream, chan context.Context) {
	contexts := make(chan context.Context, 1)
	w := NewTopic(n.client(), "t", Text()).Subscription("s").Worker(options,
		func(ctx context.Context, _ *Delivery[string]) error {
			contexts <- ctx
			<-n.t.Context().Done()
			return nil
		})
	must(n.t, w.Start(context.Background()))
	return w, receive(n.t, n.streams), contexts
}

func TestAWorkerHasAStatusAndLogsTheErrorThatEndsIt(t *testing.T) {
	n := startNode(t)
	w, s, contexts := startBlocking(n, WorkerOptions{StopTimeout: time.Millisecond})
	equal(t, w.Status().State, WorkerDisconnected)
	s.status(1, 3)
	equal(t, fmt.Sprint(w.Status().State, w.Status().MissingPartitions), "partial[1 3]")
	s.status()
	must(t, w.WaitConnected(t.Context()))
	s.give(1, "a", "hangs")
	receive(t, contexts)
	s.end <- refuse(s.Context(), codes.NotFound, ErrUnknownSubscription)
	n.logged("tasks are lost", "count=1")
	n.logged("a worker has ended", "UNKNOWN_SUBSCRIPTION")
	failsWith(t, w.Wait(t.Context()), ErrUnknownSubscription, NotApplied)
	failsWith(t, w.WaitConnected(t.Context()), ErrUnknownSubscription, NotApplied)
	failsWith(t, w.Run(t.Context()), ErrClosed, NotApplied)
}

func TestAStopTimeoutCancelsAndLeavesAHungHandler(t *testing.T) {
	w, s, contexts := startBlocking(startNode(t), WorkerOptions{StopTimeout: time.Millisecond})
	s.give(1, "a", "hangs")
	ctx := receive(t, contexts)
	failsWith(t, w.Shutdown(t.Context()), ErrDeadline, Unknown)
	receive(t, ctx.Done())
}

func TestShutdownGivesUpAHungHandlerWithItsContext(t *testing.T) {
	w, s, contexts := startBlocking(startNode(t), WorkerOptions{})
	s.give(1, "a", "hangs")
	handlers := receive(t, contexts)
	ctx, cancel := context.WithCancel(t.Context())
	ended := errorInBackground(func() error { return w.client.Shutdown(ctx) })
	equal(t, receive(t, s.requests).Stop, true)
	must(t, handlers.Err())
	cancel()
	failsWith(t, receive(t, ended), ErrCanceled, Unknown)
	receive(t, handlers.Done())
}

func TestABatchEndsBeforeAMessageThatCannotBeDecoded(t *testing.T) {
	n, sizes := startNode(t), make(chan int, 1)
	w := NewTopic(n.client(), "t", JSON[int]()).Subscription("s").BatchWorker(5, WorkerOptions{},
		func(_ context.Context, batch *Batch[int]) error {
			sizes <- len(batch.Messages)
			batch.Done = len(batch.Messages)
			if batch.Messages[0].Value == 0 {
				return io.EOF
			}
			return nil
		})
	must(t, w.Start(t.Context()))
	s := receive(t, n.streams)
	s.give(1, "a", "1", "2", "bad", "4")
	equal(t, receive(t, sizes), 2)
	s.ends("REJECTED 2")
	s.give(2, "a", "0", "2", "bad")
	s.ends("FAILED 1")
}

func TestEachCallOfAHandlerHasAContextThatEndsAtItsReturn(t *testing.T) {
	var contexts []context.Context
	w := startNode(t).client().newWorker(anyWorker, 0, func(ctx context.Context, in *invocation) error {
		must(t, ctx.Err())
		if in.from == 1 {
			equal(t, contexts[0].Err(), context.Canceled)
		}
		contexts = append(contexts, ctx)
		return nil
	})
	w.caller, w.values = t.Context(), context.Background()
	for len(contexts) < 2 { // A slow first call gives the rest back.
		contexts = nil
		w.runJob(newJob(w.values, nil, &pb.Task{Messages: []*pb.Message{{}, {}}}))
	}
	equal(t, contexts[1].Err(), context.Canceled)
}

func TestAContextThatIsFirstUsedAfterItsEndHasEnded(t *testing.T) {
	ctx := &handlerContext{parent: context.Background()}
	ctx.end()
	equal(t, isClosed(ctx.Done()) && context.Cause(ctx) == context.Canceled, true)
}

func TestTheOuterOneOfRejectAndParkCounts(t *testing.T) {
	j := &job{task: &pb.Task{CanPark: true}}
	j.fail(&invocation{to: 1}, Reject(Park(io.EOF)))
	equal(t, j.result.Outcome, pb.TaskOutcome_TASK_OUTCOME_REJECTED)
}

func TestAWorkerDoesNotWriteToTheEffectsOfAHandler(t *testing.T) {
	effects := &pb.Effects{Replies: []*pb.Reply{{}}}
	must(t, (&job{task: &pb.Task{}}).attachEffects(t.Context(), &invocation{effects: effects}, nil))
	equal(t, len(effects.Replies), 1)
}
