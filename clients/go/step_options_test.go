package seriatim

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestAStepIsPostponedAsAWholeOnlyIfTheNodeCan(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{MessagesPerTask: 2})
	delay := Postpone(time.Second)
	for id, can := range []bool{true, false, false} {
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{
			Id: uint64(id + 1), Messages: []*pb.Message{{}, {}},
			CanPark: true, CanKeepFailures: true, CanPostponeWhole: can,
		}}}))
		receive(t, w.calls).end <- func() error { return errors.Join(delay.Whole(), delay.KeepFailures()) }
		r := s.ends("POSTPONED 0")
		equal(t, []bool{r.PostponesWhole, r.KeepsFailures}, []bool{can, true})
	}
	n.logged("can't postpone a whole step")
	equal(t, len(n.log), 0)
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
