package seriatim

import (
	"fmt"
	"io"
	"testing"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestAWorkerTakesStepsAheadOnlyIfTheNodeGivesThem(t *testing.T) {
	n := startNode(t)
	for _, gives := range []bool{false, true} {
		_, s := startWorker(n, WorkerConfig{})
		must(t, s.Send(&pb.WorkResponse{Status: &pb.WorkStatus{GivesStepsAhead: gives}}))
		equal(t, receive(t, s.requests).TakesStepsAhead, gives)
	}
}

func TestEachStepAheadHasItsOwnResultUntilOneFails(t *testing.T) {
	w, s := startWorker(startNode(t), WorkerConfig{})
	task := &pb.Task{Id: 1, Group: "a", CanPark: true, Messages: []*pb.Message{{}, {}, {}}}
	for { // On a busy machine, the worker gives the task back after its first call.
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
		first := receive(t, w.calls)
		first.Effects.State = []byte("1")
		first.end <- done
		equal(t, string(s.ends("DONE 0").Effects.State), "1")
		if len(s.results) > 0 {
			s.ends("NOT_STARTED 1")
			continue
		}
		select {
		case second := <-w.calls:
			equal(t, string(second.State), "1")
			second.end <- func() error { return io.EOF }
			equal(t, s.ends("FAILED 1").Effects == nil, true)
			return
		case <-s.requests:
		}
	}
}

func TestAChainPassesTheStateOnAndKnowsWhenToStop(t *testing.T) {
	large := &pb.Message{Value: make([]byte, 2048)}
	for _, c := range []struct {
		effects *pb.Effects
		bytes   int
		want    string
	}{
		{nil, 0, "true 3"},
		{&pb.Effects{ClearsState: true}, 0, "true 0"},
		{&pb.Effects{Timers: []*pb.TimerChange{{AtMs: 11}, {AfterMs: 7}, {Cancel: true}}}, 0, "true 3"},
		{&pb.Effects{Timers: []*pb.TimerChange{{AfterMs: 6}}}, 0, "false 3"},
		{&pb.Effects{Timers: []*pb.TimerChange{{}}}, 0, "false 3"},
		{&pb.Effects{Timers: []*pb.TimerChange{{AtMs: 10}}}, 0, "false 3"},
		{&pb.Effects{State: make([]byte, 65537)}, 0, "false 65537"},
		{&pb.Effects{Replies: []*pb.Reply{{Value: make([]byte, 65536)}}}, 0, "true 3"},
		{&pb.Effects{Replies: []*pb.Reply{{Value: make([]byte, 65537)}}}, 0, "false 3"},
		{&pb.Effects{Timers: []*pb.TimerChange{{AtMs: 11, Message: large}}}, 0, "false 3"},
		{nil, chainBytesMax, "false 3"},
	} {
		chain := stepChain{state: []byte("old")}
		task := &pb.Task{TimestampsMs: []int64{4, 10}, TimerHorizonMs: 10}
		mayFollow := chain.follow(task, c.effects, c.bytes)
		equal(t, fmt.Sprint(mayFollow, len(task.State)), c.want)
	}
}

func TestARequestHasNoMoreResultsThanANodeTakes(t *testing.T) {
	s := newTaskStream(&Worker{}, "")
	for range 1025 {
		s.queue(&answer{})
	}
	equal(t, []int{len(s.takeResults()), len(s.takeResults())}, []int{1024, 1})
}
