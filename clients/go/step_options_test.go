package seriatim

import (
	"context"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestAStepIsPostponedAsAWhole(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{MessagesPerTask: 2})
	task := &pb.Task{Id: 1, Messages: []*pb.Message{{}, {}}, CanPark: true}
	must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
	receive(t, w.calls).end <- func() error { return Postpone(time.Second) }
	r := s.ends("POSTPONED 0")
	equal(t, r.PostponesWhole && r.KeepsFailures, true)
}

func TestATimerCanBeShared(t *testing.T) {
	n := startNode(t)
	handle := func(_ context.Context, _ *Delivery[int], step *Step[int, int, float64]) error {
		step.SetSharedTimer("x", Timer[int]{After: time.Second})
		return nil
	}
	must(t, newCounter(n).Worker(WorkerOptions{}, handle).Start(t.Context()))
	s := receive(t, n.streams)
	task := &pb.Task{Id: 1, Messages: []*pb.Message{{Value: []byte("1")}}, CanPark: true}
	must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
	equal(t, s.ends("DONE 0").Effects.Timers[0].Shared, true)
}
