package seriatim

import (
	"context"
	"errors"
	"fmt"
	"testing"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func (n *fakeNode) CancelMessages(
	ctx context.Context, request *pb.CancelMessagesRequest,
) (*pb.CancelMessagesResponse, error) {
	return relayUnary[*pb.CancelMessagesResponse](ctx, n, request)
}

func TestOnlyACancelWithASequenceIsRepeated(t *testing.T) {
	n := startNode(t)
	cancel := func(which Cancellation) func() (uint64, error) {
		return func() (uint64, error) { return newCounter(n).Cancel(t.Context(), "a", which) }
	}
	cancelled := inBackground(cancel(Cancellation{UpTo: 3, RouteEpoch: 7, Audit: Audit{Who: "me"}}))
	_, call := next[*pb.CancelMessagesRequest](n)
	call.end <- errProxy
	request, call := next[*pb.CancelMessagesRequest](n)
	equal(t, fmt.Sprintln(request.Group, request.UpTo, request.RouteEpoch, request.All, request.Who), "a 3 7 false me\n")
	call.responses <- &pb.CancelMessagesResponse{Cancelled: 2}
	equal(t, receive(t, cancelled).value, 2)

	cancelled = inBackground(cancel(Cancellation{All: true}))
	request, call = next[*pb.CancelMessagesRequest](n)
	equal(t, request.All, true)
	call.end <- errProxy
	failsWith(t, receive(t, cancelled).err, ErrPeerUnreachable, Unknown)
}

func TestAHandlerCanTellACancelFromALostLease(t *testing.T) {
	n := startNode(t)
	w, s := startWorker(n, WorkerConfig{})
	for id, cancelled := range [][]uint64{{1}, nil} {
		s.give(uint64(id+1), "a", "1")
		call := receive(t, w.calls)
		must(t, s.Send(&pb.WorkResponse{LostTasks: []uint64{uint64(id + 1)}, CancelledTasks: cancelled}))
		receive(t, call.ctx.Done())
		equal(t, errors.Is(context.Cause(call.ctx), ErrMessageCanceled), cancelled != nil)
		call.end <- call.ctx.Err
		s.result()
		s.heartbeat()
		if cancelled == nil {
			n.logged("is lost")
		}
		equal(t, len(n.log), 0)
	}
}

func TestACallerCanTellACancelledMessageFromItsOwnCancel(t *testing.T) {
	n := startNode(t)
	for _, isOwn := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		waited := inBackground(func() (float64, error) { return newCounter(n).AwaitReply(ctx, SendResult{Group: "a"}) })
		_, call := next[*pb.AwaitRepliesRequest](n)
		if isOwn {
			cancel()
		} else {
			call.responses <- &pb.AwaitRepliesResponse{Places: []uint32{0}, Answers: []*pb.CallAnswer{{Code: "CANCELLED"}}}
		}
		err := receive(t, waited).err
		failsWith(t, err, ErrCanceled, Unknown)
		failure, _ := errors.AsType[*ReplyError](err)
		equal(t, failure.MessageCanceled(), !isOwn)
		equal(t, errors.Is(err, context.Canceled), isOwn)
	}
}
