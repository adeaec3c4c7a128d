package seriatim

import (
	"context"
	"strings"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestAStepIsPostponedAsAWholeOrFails(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{MessagesPerTask: 2})
	postpone := func(id uint64, can bool) {
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{
			Id: id, Messages: []*pb.Message{{}, {}}, CanPark: true, CanKeepFailures: true, CanPostponeWhole: can,
		}}}))
		receive(t, w.calls).end <- func() error { return Postpone(time.Second) }
	}
	postpone(1, true)
	r := s.ends("POSTPONED 0")
	equal(t, r.PostponesWhole && r.KeepsFailures, true)
	postpone(2, false)
	equal(t, s.ends("FAILED 0").PostponesWhole, false)
	n.logged("UNSUPPORTED")
}

func TestASharedTimerIsSharedOrFailsTheStep(t *testing.T) {
	n := startNode(t)
	handle := func(_ context.Context, _ *Delivery[int], step *Step[int, int, float64]) error {
		step.SetSharedTimer("x", Timer[int]{After: time.Second})
		return nil
	}
	must(t, newCounter(n).Worker(WorkerOptions{}, handle).Start(t.Context()))
	s := receive(t, n.streams)
	giveAt := func(level int) {
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{
			Messages: []*pb.Message{{Value: []byte("1")}}, CanReply: level >= 9, CanShareTimers: level >= 10,
		}}}))
	}
	giveAt(10)
	equal(t, s.ends("DONE 0").Effects.Timers[0].Shared, true)
	giveAt(9)
	equal(t, strings.Contains(s.ends("FAILED 0").Reason, "UNSUPPORTED"), true)
	giveAt(8)
	equal(t, s.ends("DONE 0").Effects.Timers[0].Shared, false)
}
