package seriatim

import (
	"context"

	"google.golang.org/protobuf/proto"
	"seriatim.invalid/seriatim/internal/rpc"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// adminCaller makes the generated admin calls.
type adminCaller struct{ *transport }

func (a adminCaller) Call(ctx context.Context, method rpc.Method, request, response proto.Message) error {
	rule := repeatNotApplied
	if method.Repeatable {
		rule = repeatAlways
	}
	return a.retry(ctx, rule, func(ctx context.Context, l *link) error {
		return l.Invoke(ctx, method.Name, request, response)
	})
}

// Stream does not repeat a list that has begun, since its items would come twice. An overview
// replaces the one before it, so that stream goes on.
func (a adminCaller) Stream(
	ctx context.Context, method rpc.Method, request, sample proto.Message, yield func(proto.Message) bool,
) error {
	resumes := method.Name == pb.Desk_WatchOverview_FullMethodName
	retry := streamRetry{security: a.security, endless: resumes}
	for {
		err := a.useQuiet(ctx, func(ctx context.Context, l *link) error {
			return l.receiveAll(ctx, method.Name, request, sample, func(response proto.Message) bool {
				retry.progressed()
				return yield(response)
			})
		})
		switch {
		case err == nil:
			return nil
		case hasEnded(ctx):
			return gaveUp(ctx, err.Outcome, err)
		case retry.accepted && !resumes, err.Outcome == Unknown && !method.Repeatable:
			return err
		}
		if err := retry.pause(ctx, err); err != nil {
			return err
		}
	}
}

func (a adminCaller) Refuse(reason error) error { return refusal(ErrInvalidArgument, "%w", reason) }
