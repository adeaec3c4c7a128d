package seriatim

import (
	"context"
	"errors"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestALostTaskAndItsHungHandlerAreLogged(t *testing.T) {
	n := startNode(t)
	for timeout, line := range map[time.Duration]string{time.Hour: "is lost", time.Minute: "time limit"} {
		w, s, contexts := startBlocking(n, WorkerOptions{TaskTimeout: timeout})
		s.give(1, "a", "hangs")
		ctx := receive(t, contexts)
		w.pool.mu.Lock()
		w.pool.returnWait = 0
		w.pool.stream.jobs[1].came -= 60_000
		w.pool.mu.Unlock()
		must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{1, 1}}))
		n.logged(line, "topic=t", "group=a")
		n.logged("has not returned", "group=a")
		equal(t, errors.Is(context.Cause(ctx), context.Canceled), true)
		equal(t, errors.Is(context.Cause(ctx), context.DeadlineExceeded), timeout == time.Minute)
	}
}

func TestAHandlerThatHasReturnedDoesNotCountAsHung(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{})
	s.give(1, "a", "1")
	call := receive(t, w.calls)
	pool := &snapshot(&w.client.partsMu, w.client.workers)[0].pool
	pool.mu.Lock()
	j := pool.stream.jobs[1]
	pool.mu.Unlock()
	s.end <- errProxy
	s = receive(t, n.streams)
	s.status()
	equal(t, pool.holds(j), true)
	call.end <- done
	equal(t, receive(t, s.requests).Slots.GetSlots(), 1)
	equal(t, pool.holds(j), false)
}

func TestAPlainWorkerGivesTheTasksOfStepsBackAndEnds(t *testing.T) {
	w, s, contexts := startBlocking(startNode(t), WorkerOptions{})
	s.status()
	must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{Id: 1, Messages: []*pb.Message{{}}, CanPark: true}}}))
	request := receive(t, s.requests)
	equal(t, request.Results[0].Outcome, pb.TaskOutcome_TASK_OUTCOME_NOT_STARTED)
	equal(t, request.Stop || receive(t, s.requests).Stop, true)
	s.end <- nil
	failsWith(t, w.Wait(t.Context()), ErrInvalidArgument, NotApplied)
	equal(t, len(contexts), 0)
}

func TestAWorkerThatStartsWithADeadlineLogsItsStop(t *testing.T) {
	n := startNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	cancel()
	handle := func(context.Context, *Delivery[string]) error { return nil }
	must(t, NewTopic(n.client(), "t", Text()).Subscription("s").Worker(WorkerOptions{}, handle).Start(ctx))
	n.logged("the context of Start has ended")
}
