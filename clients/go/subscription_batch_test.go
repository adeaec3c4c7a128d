package seriatim

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

type batchCall struct {
	messages []Delivery[int]
	ctx      context.Context
	end      chan func() error
}

func startBatches(client *Client, n *fakeNode, options WorkerOptions) (*Worker, *workStream, chan batchCall) {
	calls := make(chan batchCall, 10)
	w := NewTopic(client, "t", JSON[int]()).Subscription("s").MultiGroupWorker(500, options,
		func(ctx context.Context, messages []Delivery[int]) error {
			call := batchCall{messages, ctx, make(chan func() error)}
			calls <- call
			return (<-call.end)()
		})
	must(n.t, w.Start(context.Background()))
	return w, receive(n.t, n.streams), calls
}

// partOf makes its partition, attempt and token from the number.
func partOf(group string, number uint32, values ...string) *pb.Task {
	task := &pb.Task{
		Group: group, Partition: number, Attempt: number, Token: &pb.FencingToken{RouteEpoch: uint64(number)},
	}
	for at, value := range values {
		task.Messages = append(task.Messages, &pb.Message{MessageGroup: group, Value: []byte(value)})
		task.Sequences = append(task.Sequences, uint64(at+1))
		task.Offsets = append(task.Offsets, uint64(at))
	}
	return task
}

func (s *workStream) giveBatch(id uint64, parts ...*pb.Task) {
	must(s.t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{Id: id, Parts: parts}}}))
}

type taskTracer struct {
	Tracer
	tasks chan *Task
}

func (r taskTracer) StartProcess(ctx context.Context, _, _ string, task *Task) (context.Context, func(error)) {
	r.tasks <- task
	return ctx, func(error) {}
}

func TestEachMessageOfABatchHasItsOwnPlace(t *testing.T) {
	n := startNode(t)
	client, tracer := n.client(), taskTracer{tasks: make(chan *Task, 1)}
	client.tracer = tracer
	_, s, calls := startBatches(client, n, WorkerOptions{})
	equal(t, fmt.Sprint(s.open.Batch, s.open.MessagesPerTask, s.status().TakesAhead), "500 1 false")
	s.giveBatch(7, partOf("a", 1, "10", "11"), partOf("b", 2, "20"))
	call := receive(t, calls)
	var got, ids []string
	for _, m := range call.messages {
		got = append(got, fmt.Sprint(m.Group, m.Value, m.Sequence, m.Partition, m.Attempt, m.Token[1]))
		ids = append(ids, m.messageID("t"))
	}
	equal(t, got, []string{"a10 1 1 1 1", "a11 2 1 1 1", "b20 1 2 2 2"})
	equal(t, MessageIDs(call.ctx), ids)
	traced := receive(t, tracer.tasks)
	equal(t, fmt.Sprint(len(traced.Messages), len(traced.Parts), traced.Sequences), "3 2 [1 2 1]")
	call.end <- done
	equal(t, s.ends("DONE 0").Task, 7)
}

func TestTheEndOfABatchHandlerIsAboutTheWholeBatch(t *testing.T) {
	n := startNode(t)
	_, s, calls := startBatches(n.client(), n, WorkerOptions{})
	for want, end := range map[string]func() error{
		"DONE 0":      done,
		"FAILED 0":    func() error { panic("oh") },
		"REJECTED 0":  func() error { return Reject(errors.New("no")) },
		"POSTPONED 0": func() error { return Postpone(time.Second) },
	} {
		for _, parts := range [][]*pb.Task{{partOf("a", 1, "1", "2")}, {partOf("a", 1, "1"), partOf("b", 1, "2")}} {
			s.giveBatch(3, parts...)
			call := receive(t, calls)
			equal(t, len(call.messages), 2)
			call.end <- end
			equal(t, s.ends(want).Task, 3)
		}
	}
	s.giveBatch(4, partOf("a", 1, "1"), partOf("b", 1, "2", "no number"))
	s.ends("REJECTED 0")
	equal(t, len(calls), 0)

	s.give(5, "a", "1") // A node of 0.2.0 sends no parts.
	receive(t, calls).end <- done
	s.ends("DONE 0")
}

func TestABatchOfAnEndedStreamKeepsAllItsGroupsAndSettlesNothing(t *testing.T) {
	n := startNode(t)
	_, s, calls := startBatches(n.client(), n, WorkerOptions{Concurrency: 3})
	s.giveBatch(1, partOf("a", 1, "1"), partOf("b", 1, "1"))
	old := receive(t, calls)
	s.end <- errProxy
	receive(t, old.ctx.Done())
	s = receive(t, n.streams)
	s.giveBatch(1, partOf("c", 1, "1"), partOf("b", 1, "1"))
	s.giveBatch(2, partOf("d", 1, "1"), partOf("e", 1, "1"))
	other := receive(t, calls)
	equal(t, other.messages[0].Group, "d")
	s.heartbeat()
	equal(t, len(calls), 0)
	old.end <- done
	next := receive(t, calls)
	equal(t, next.messages[0].Group, "c")
	s.heartbeat()
	must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{1}}))
	receive(t, next.ctx.Done())
	equal(t, other.ctx.Err(), nil)
}

func TestABatchThatAStopCancelsSettlesNothing(t *testing.T) {
	n := startNode(t)
	w, s, calls := startBatches(n.client(), n, WorkerOptions{StopTimeout: time.Millisecond})
	s.giveBatch(1, partOf("a", 1, "1"), partOf("b", 1, "1"))
	call := receive(t, calls)
	w.stop()
	receive(t, call.ctx.Done())
	call.end <- done
	failsWith(t, w.Wait(t.Context()), ErrDeadline, Unknown)
	receive(t, s.Context().Done())
	for len(s.requests) > 0 {
		equal(t, len((<-s.requests).Results), 0)
	}
}
