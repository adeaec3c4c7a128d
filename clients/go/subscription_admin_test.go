package seriatim

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestRetryForReachesTheNodeInMilliseconds(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.subscribes = true })
	steps := NewSteps(NewTopic(n.client(), "t", Text()), "s", Text(), Text())
	create := func(limit time.Duration) error {
		return steps.CreateWith(t.Context(), SubscriptionConfig{}, WithRetryFor(limit))
	}
	for limit, want := range map[time.Duration]uint64{0: 0, time.Hour: 3_600_000, Forever: 1<<53 - 1} {
		created := errorInBackground(func() error { return create(limit) })
		request, call := next[*pb.CreateSubscriptionRequest](n)
		equal(t, request.RetryForMs, want)
		call.refuse(codes.NotFound, ErrUnknownTopic)
		failsWith(t, receive(t, created), ErrUnknownTopic, NotApplied)
	}
	failsWith(t, create(3), ErrInvalidArgument, NotApplied)
	failsWith(t, create(-time.Hour), ErrInvalidArgument, NotApplied)
}
