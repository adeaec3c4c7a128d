package seriatim

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// handlerCall is a running handler. It ignores its context, and ends as the test says.
type handlerCall struct {
	*Task
	ctx context.Context
	end chan func() error
}

type testWorker struct {
	calls  chan handlerCall
	stop   context.CancelFunc
	ended  chan error
	client *Client
}

func startWorker(n *fakeNode, config WorkerConfig) (*testWorker, *workStream) {
	config.Topic, config.Subscription = "t", "s"
	ctx, stop := context.WithCancel(n.t.Context())
	w := &testWorker{make(chan handlerCall, 10), stop, make(chan error, 1), n.client()}
	go func() {
		w.ended <- w.client.Work(ctx, config, func(ctx context.Context, task *Task) error {
			call := handlerCall{task, ctx, make(chan func() error)}
			w.calls <- call
			return (<-call.end)()
		})
	}()
	return w, receive(n.t, n.streams)
}

func done() error { return nil }

func TestAHandlersEndBecomesTheResult(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{MessagesPerTask: 3, TaskTimeout: 1500 * time.Microsecond})
	equal(t, fmt.Sprint(s.open.AnswersHeartbeats, s.open.MessagesPerTask, s.open.TaskTimeoutMs), "true 3 2")
	for id, c := range []struct {
		end  func() error
		done int
		want string
	}{
		{done, 0, "DONE 0 "},
		{func() error { return errors.New("bad \xff") }, 1, "FAILED 1 bad ?"},
		{func() error { return fmt.Errorf("a: %w", Reject(errors.New("b"))) }, 3, "REJECTED 2 a: b"},
		{func() error { return fmt.Errorf("a: %w", Postpone(0)) }, 1, "POSTPONED 1 a: postponed for 0s"},
		{func() error { return Postpone(24 * time.Hour) }, 0, "POSTPONED 0 postponed"},
		{func() error { return Postpone(25 * time.Hour) }, 0, "FAILED 0 "},
		{func() error { panic("oh") }, -1, "FAILED 0 panic: oh"},
		{func() error { return (*fs.PathError)(nil) }, 0, "FAILED 0 panic: "},
		{func() error { runtime.Goexit(); return nil }, 0, "FAILED 0 the task was lost"},
	} {
		s.give(uint64(id+1), "a", "1", "2", "3")
		call := receive(t, w.calls)
		equal(t, fmt.Sprint(call.Group, call.Sequences, call.Attempt, call.Token), "a[1 2 3] 1 [1 2 3 4]")
		equal(t, call.Messages[1], Message{"a", nil, []byte("2"), map[string]string{"traceparent": "00-1"}})
		s.heartbeat()
		call.Done = c.done
		call.end <- c.end
		r := s.result()
		equal(t, r.PostponeMs >= 1 && r.PostponeMs <= 86_400_000,
			r.Outcome == pb.TaskOutcome_TASK_OUTCOME_POSTPONED)
		got := fmt.Sprintf("%d %v %d %s", r.Task, r.Outcome, r.DoneMessages, r.Reason)
		if !strings.HasPrefix(got, fmt.Sprintf("%d TASK_OUTCOME_%s", id+1, c.want)) {
			t.Fatalf("got %q, want %q", got, c.want)
		}
	}
}

func TestOnlyEffectsThatANodeCanReadAreSent(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{})
	for id, effects := range []*pb.Effects{
		{State: []byte("valid")},
		{State: make([]byte, 9<<20)},
		{Emits: make([]*pb.Emit, 1025)},
		{Emits: []*pb.Emit{{Topic: "\xff"}}},
		{Timers: []*pb.TimerChange{nil, {AfterMs: 1 << 53}}},
		{Timers: []*pb.TimerChange{{Name: "never", AfterMs: 1<<64 - 1}}},
	} {
		s.give(uint64(id+1), "a", "1")
		call := receive(t, w.calls)
		call.Effects = effects
		call.end <- done
		r := s.result()
		equal(t, r.Outcome == pb.TaskOutcome_TASK_OUTCOME_FAILED, id > 0)
		equal(t, r.Effects == nil, id > 0)
	}
}

func TestALostTaskIsCancelledAndItsGroupWaitsForItsHandler(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{Concurrency: 3})
	s.give(1, "a", "first")
	lost := receive(t, w.calls)
	must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{1}}))
	receive(t, lost.ctx.Done())
	s.give(2, "a", "waits, and is lost too")
	s.give(3, "b", "other")
	equal(t, receive(t, w.calls).Group, "b")
	must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{2}}))
	equal(t, s.result().Task, 2)
	s.give(4, "a", "next")
	lost.end <- lost.ctx.Err
	equal(t, s.result().Task, 1)
	equal(t, string(receive(t, w.calls).Messages[0].Value), "next")
}

func TestAHandlerOfAnEndedStreamKeepsItsSlotAndSendsNoResult(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{})
	s.give(7, "a", "old")
	old := receive(t, w.calls)
	s.end <- errProxy
	receive(t, old.ctx.Done())
	s = receive(t, n.streams)
	s.give(1, "b", "new")
	s.heartbeat()
	equal(t, len(w.calls), 0)
	old.end <- done
	receive(t, w.calls).end <- done
	equal(t, s.result().Task, 1)
}

func TestAStopFinishesTheTasksThatAreStillOnTheirWay(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{})
	w.stop()
	equal(t, receive(t, s.requests).Stop, true)
	s.give(1, "a", "late")
	call := receive(t, w.calls)
	must(t, call.ctx.Err())
	call.end <- done
	equal(t, s.result().Outcome, pb.TaskOutcome_TASK_OUTCOME_DONE)
	equal(t, len(w.ended), 0)
	s.end <- nil
	must(t, receive(t, w.ended))
}

func TestClosingTheClientCancelsTheTasksOfAStop(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{})
	s.give(1, "a", "slow")
	call := receive(t, w.calls)
	w.stop()
	equal(t, receive(t, s.requests).Stop, true)
	w.client.Close()
	receive(t, call.ctx.Done())
	call.end <- call.ctx.Err
	failsWith(t, receive(t, w.ended), ErrClosed, Unknown)
}

func TestAWorkerEndsOnlyAtAnErrorThatANewStreamCannotFix(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{})
	for _, code := range []Code{"SHUTTING_DOWN", "INTERNAL"} {
		s.end <- refuse(s.Context(), codes.Unavailable, code)
		s = receive(t, n.streams)
	}
	s.end <- refuse(s.Context(), codes.NotFound, "UNKNOWN_SUBSCRIPTION")
	failsWith(t, receive(t, w.ended), "UNKNOWN_SUBSCRIPTION", NotApplied)
}

func TestAHandlersFailureIsLogged(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{})
	for id, end := range []func() error{
		done, func() error { return errors.New("no stock") }, func() error { panic("oh") },
	} {
		s.give(uint64(id+1), "a", "1")
		receive(t, w.calls).end <- end
		s.result()
	}
	equal(t, len(n.log), 2)
	n.logged("a task failed", "group=a", "sequence=1", "attempt=1", "no stock")
	n.logged("panic: oh", "worker_test.go")
}

func TestLongRetriesAreLoggedLessAndLess(t *testing.T) {
	var logged []uint32
	for attempt := uint32(1); attempt <= 200; attempt++ {
		if isLogged(attempt) {
			logged = append(logged, attempt)
		}
	}
	equal(t, logged, []uint32{1, 2, 3, 4, 5, 8, 16, 32, 64, 128})
}

func TestAGroupOrAPartitionsMessagesWithoutAGroupHaveOneHandler(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{Concurrency: 8})
	give := func(id uint64, group string, partition uint32) {
		task := &pb.Task{
			Id: id, Group: group, Partition: partition, Messages: []*pb.Message{{}}, Offsets: []uint64{id},
		}
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
	}
	give(1, "", 4)
	old := receive(t, w.calls)
	give(2, "moves", 4)
	receive(t, w.calls)
	s.end <- errProxy
	s = receive(t, n.streams)
	give(3, "", 4)
	give(4, "moves", 5)
	give(5, "", 5)
	other := receive(t, w.calls)
	equal(t, fmt.Sprint(other.Partition, other.Offsets), "5 [5]")
	must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{3, 4}}))
	equal(t, s.result().Task+s.result().Task, 3+4) // Only a task that still waits ends by itself.
	give(6, "", 4)
	old.end <- done
	equal(t, receive(t, w.calls).Offsets, []uint64{6})
}

func TestAWorkerNumbersItsStreams(t *testing.T) {
	name := func(s *workStream) string {
		return strings.Join(metadata.ValueFromIncomingContext(s.Context(), "seriatim-worker-stream"), ",")
	}
	n := startNode(t)
	_, first := startWorker(n, WorkerConfig{})
	id, number, _ := strings.Cut(name(first), "/")
	equal(t, fmt.Sprint(len(id) >= 16, " ", number), "true 1")
	first.end <- errProxy
	equal(t, name(receive(t, n.streams)), id+"/2")
	_, other := startWorker(n, WorkerConfig{})
	equal(t, strings.HasPrefix(name(other), id), false)
}

func TestAHandlersContextHasNoMetadataOfTheClient(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{})
	s.give(1, "a", "1")
	md, _ := metadata.FromOutgoingContext(receive(t, w.calls).ctx)
	equal(t, len(md), 0)
}

func TestAPostponementKeepsFailuresByDefault(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{})
	delay := Postpone(time.Second)
	for id, c := range []struct {
		err  error
		want string
	}{
		{delay, "POSTPONED 1000 true"},
		{fmt.Errorf("a: %w", delay.KeepFailures()), "POSTPONED 1000 true"},
		{fmt.Errorf("a: %w", delay.ForgetFailures()), "POSTPONED 1000 false"},
		{errors.Join(delay, Reject(nil)), "REJECTED 0 false"},
	} {
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{
			Id: uint64(id + 1), Messages: []*pb.Message{{}}, Attempt: 2,
		}}}))
		receive(t, w.calls).end <- func() error { return c.err }
		r := s.result()
		equal(t, fmt.Sprint(r.Outcome, r.PostponeMs, r.KeepsFailures), "TASK_OUTCOME_"+c.want)
	}
}

func TestTheLogEscapesNamesAndErrors(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{})
	s.give(1, "a\x1b[2J", "1")
	receive(t, w.calls).end <- func() error { return errors.New("b\u009b\n\u202e") }
	n.logged(`group="a\x1b[2J"`, `error="b\u009b\n\u202e"`)
}
