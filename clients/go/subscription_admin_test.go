package seriatim

import (
	"fmt"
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
		request, call := next[*pb.DeclareSubscriptionRequest](n)
		equal(t, request.Subscription.RetryForMs, want)
		call.refuse(codes.NotFound, ErrUnknownTopic)
		failsWith(t, receive(t, created), ErrUnknownTopic, NotApplied)
	}
	failsWith(t, create(3), ErrInvalidArgument, NotApplied)
	failsWith(t, create(-time.Hour), ErrInvalidArgument, NotApplied)
}

func TestOnlyAnOptionNamesAFalseOrAZero(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.subscribes = true })
	steps := NewSteps(NewTopic(n.client(), "t", Text()), "s", Text(), Text())
	for want, options := range map[string][]SubscriptionOption{
		"[steps] 0":                               nil,
		"[steps] 60000":                           {WithExpireAfter(time.Minute), WithRetainUnread(true)},
		"[expire_after_ms retry_for_ms steps] 0":  {WithRetryFor(0), WithExpireAfter(0)},
		"[retain_unread timers_in_order steps] 0": {WithRetainUnread(false), WithTimersInOrder(false)},
	} {
		created := errorInBackground(func() error {
			return steps.CreateWith(t.Context(), SubscriptionConfig{}, options...)
		})
		request, call := next[*pb.DeclareSubscriptionRequest](n)
		equal(t, fmt.Sprint(request.Named, request.Subscription.ExpireAfterMs), want)
		call.refuse(codes.NotFound, ErrUnknownTopic)
		failsWith(t, receive(t, created), ErrUnknownTopic, NotApplied)
	}
	withoutUnit := steps.CreateWith(t.Context(), SubscriptionConfig{}, WithExpireAfter(3600))
	failsWith(t, withoutUnit, ErrInvalidArgument, NotApplied)
}

func TestCreateAndEnsureGiveTheNodesReport(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.subscribes = true })
	topic := numbers(n)
	answer := &pb.DeclarationReport{Kept: []*pb.SettingDifference{{Setting: "a", Found: "1", Wanted: "2"}}}
	const want = "{false [] [{a 1 2}] 0}"

	var report DeclarationReport
	created := errorInBackground(func() error {
		return topic.Create(t.Context(), TopicConfig{Retention: time.Hour, Report: &report})
	})
	ofTopic, call := next[*pb.DeclareTopicRequest](n)
	equal(t, fmt.Sprint(ofTopic.Ensure, ofTopic.Topic.RetentionMs), "false 3600000")
	call.responses <- &pb.DeclareTopicResponse{Report: answer}
	must(t, receive(t, created))
	equal(t, fmt.Sprint(report), want)

	ensured := inBackground(func() (*DeclarationReport, error) {
		return topic.Subscription("s").Ensure(t.Context(), SubscriptionConfig{})
	})
	request, call := next[*pb.DeclareSubscriptionRequest](n)
	equal(t, fmt.Sprint(request.Ensure, request.Named, request.Subscription.Steps), "true [steps] false")
	call.responses <- &pb.DeclareSubscriptionResponse{Report: answer}
	equal(t, fmt.Sprint(*receive(t, ensured).value), want)
	equal(t, len(n.log), 0)
}

func TestCreateLogsThatRetentionHasRemovedMessages(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.subscribes = true })
	var report DeclarationReport
	created := errorInBackground(func() error {
		return numbers(n).Subscription("s").Create(t.Context(), SubscriptionConfig{Report: &report})
	})
	_, call := next[*pb.DeclareSubscriptionRequest](n)
	call.responses <- &pb.DeclareSubscriptionResponse{Report: &pb.DeclarationReport{RemovedMessages: 7}}
	must(t, receive(t, created))
	equal(t, report.RemovedMessages, 7)
	n.logged("retention has removed", "subscription=s", "upTo=7")
}

func TestRetryingGroupsAreListedAndResolvedLikeTheOthers(t *testing.T) {
	n := startNode(t)
	billing := numbers(n).Subscription("s")
	go firstError(billing.WaitingGroups(t.Context()))
	list, _ := next[*pb.ListWaitingGroupsRequest](n)
	equal(t, list.WithRetrying, true)
	go billing.Resolve(t.Context(), "a", Resolution[int]{Action: ResolveRetry})
	resolve, _ := next[*pb.ResolveGroupRequest](n)
	equal(t, resolve.WithRetrying, true)
}
