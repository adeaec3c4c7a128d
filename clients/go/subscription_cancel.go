package seriatim

import (
	"context"

	"seriatim.invalid/seriatim/internal/rpc"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Cancellation says which messages of a group to cancel. Give either UpTo or All.
type Cancellation struct {
	// UpTo is the sequence of the last message to cancel, such as that of a [SendResult].
	UpTo uint64

	// RouteEpoch is optional, and comes from the same [SendResult]. A group that has expired begins
	// again at sequence 1, and this keeps the call from cancelling its new messages.
	RouteEpoch uint64

	// All cancels the messages that the group has now. The client does not repeat such a call after
	// an unknown outcome, because a repeat would cancel newer messages too.
	All bool

	Audit Audit
}

// Cancel cancels messages of a group for this subscription, and gives the number that it has
// settled. They never start again, store no step, and count no failure. The context of a handler
// that has one ends with [ErrMessageCanceled], and a waiting call fails with [ErrCanceled]. The
// group's next message can start before that handler has returned.
func (s *subscription[T]) Cancel(ctx context.Context, group string, which Cancellation) (uint64, error) {
	if err := s.checkNames(); err != nil {
		return 0, err
	}
	if group == "" || which.All == (which.UpTo > 0) || which.All && which.RouteEpoch > 0 {
		return 0, refusal(ErrInvalidArgument, "give a group, and either All or UpTo with its RouteEpoch")
	}
	request := &pb.CancelMessagesRequest{
		Topic:      s.topic.name,
		Name:       s.name,
		Group:      group,
		UpTo:       which.UpTo,
		All:        which.All,
		RouteEpoch: which.RouteEpoch,
		Who:        which.Audit.Who,
		Why:        which.Audit.Why,
	}
	method := rpc.Method{Name: pb.Subscriptions_CancelMessages_FullMethodName, Repeatable: !which.All}
	var response pb.CancelMessagesResponse
	if err := (adminCaller{s.topic.client.transport}).Call(ctx, method, request, &response); err != nil {
		return 0, err
	}
	return response.Cancelled, nil
}
