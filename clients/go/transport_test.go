package seriatim

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestAnOutageCausesFewLinksAndTwoLogLines(t *testing.T) {
	n := startNode(t)
	client, links := n.client(), map[*link]bool{}
	client.failOvers.interval = time.Hour
	for range 100 {
		client.use(t.Context(), nil, func(_ context.Context, l *link) error {
			links[l] = true
			return refusal(ErrNoLeader, "down")
		})
	}
	equal(t, len(links), 1+client.failOvers.burst)
	for range 3 {
		equal(t, client.use(t.Context(), nil, func(context.Context, *link) error { return nil }), nil)
	}
	equal(t, len(n.log), 2)
	n.logged("NO_LEADER")
	n.logged("answers again")
}

func TestARateLimitAllowsABurstAndThenOneEventInEachInterval(t *testing.T) {
	limit, began := rateLimit{interval: time.Second, burst: 2}, time.Now()
	var allowed []bool
	for _, ms := range []time.Duration{0, 0, 0, 999, 1000, 1000, 9000, 9000, 9000} {
		allowed = append(allowed, limit.allow(began.Add(ms*time.Millisecond)))
	}
	equal(t, allowed, []bool{true, true, false, false, true, false, true, true, false})
}

func TestClientsBeginAtDifferentEndpoints(t *testing.T) {
	first := map[int]bool{}
	for range 200 {
		client, err := Open(Config{Endpoints: []string{"localhost:1", "localhost:2", "localhost:3"}})
		must(t, err)
		first[client.current] = true
	}
	equal(t, len(first), 3)
}

func TestACallerThatLeavesCausesNoFailOver(t *testing.T) {
	n := startNode(t)
	client := n.client()
	ctx, cancel := context.WithCancel(t.Context())
	ended := errorInBackground(func() error { return NewTopic(client, "t", Text()).Delete(ctx) })
	next[*pb.DeleteTopicRequest](n)
	cancel()
	failsWith(t, receive(t, ended), ErrCanceled, Unknown)
	equal(t, client.link != nil && len(n.log) == 0, true)
}

func TestTheNodeOrTheTableMakesACodeRetryable(t *testing.T) {
	retryable := func(pairs ...string) bool {
		return statusError(status.Error(codes.Unavailable, ""), metadata.Pairs(pairs...)).Retryable()
	}
	equal(t, retryable("seriatim-code", "OF_A_LATER_RELEASE", "seriatim-retry", "yes"), true)
	equal(t, retryable("seriatim-code", "OF_A_LATER_RELEASE"), false)
	equal(t, retryable("seriatim-code", "NO_LEADER"), true)
	failures := partitionErrors([]*pb.PartitionError{
		{Code: "LATER", Retryable: true, MessageIndexes: []uint32{3}},
	})
	equal(t, failures[3].Retryable(), true)
}

func TestACallThatIsNotRepeatableIsRetriedOnlyIfItWasNotApplied(t *testing.T) {
	n := startNode(t)
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, closed.Close())
	client := n.client(closed.Addr().String())
	client.cluster.Store(new("ours"))
	ended := errorInBackground(func() error { return NewTopic(client, "t", Text()).Delete(t.Context()) })
	_, call := next[*pb.DeleteTopicRequest](n)
	call.refuse(codes.Unavailable, ErrNoMetaLeader)
	_, call = next[*pb.DeleteTopicRequest](n)
	call.end <- errProxy
	failsWith(t, receive(t, ended), ErrPeerUnreachable, Unknown)
}

func TestAdminCallsUseDurationsAndRefuseThoseOutOfRange(t *testing.T) {
	n := startNode(t)
	topic := NewTopic(n.client(), "t", Text())
	failsWith(t, topic.Create(t.Context(), TopicConfig{Retention: -time.Hour}), ErrInvalidArgument,
		NotApplied)
	err := topic.Subscription("s").Create(t.Context(), SubscriptionConfig{Lease: 1 << 32 * time.Millisecond})
	failsWith(t, err, ErrInvalidArgument, NotApplied)

	described := inBackground(func() (*TopicDescription, error) { return topic.Describe(t.Context()) })
	_, call := next[*pb.DescribeTopicRequest](n)
	call.responses <- &pb.DescribeTopicResponse{
		Topic: &pb.TopicInfo{GroupTtlMs: 1500, RetentionMs: 1<<53 - 1},
	}
	info := receive(t, described).value.Topic
	equal(t, []time.Duration{info.GroupTTL, info.Retention}, []time.Duration{
		1500 * time.Millisecond, 1<<63 - 1,
	})
}

func TestAListIsRetriedOnlyBeforeItsFirstPage(t *testing.T) {
	n := startNode(t)
	listed := inBackground(func() (groups []GroupInfo, err error) {
		for group, groupErr := range NewTopic(n.client(), "t", Text()).Groups(t.Context(), "") {
			groups, err = append(groups, group), errors.Join(err, groupErr)
		}
		return groups, err
	})
	_, call := next[*pb.ListRoutesRequest](n)
	call.end <- errProxy
	_, call = next[*pb.ListRoutesRequest](n)
	call.responses <- &pb.ListRoutesResponse{Routes: []*pb.Route{{Group: "a", LastAccessMs: 5}, {Group: "b"}}}
	call.end <- errProxy
	got := receive(t, listed)
	equal(t, got.value, []GroupInfo{{Group: "a", LastAccess: time.UnixMilli(5)}, {Group: "b"}, {}})
	failsWith(t, got.err, ErrPeerUnreachable, Unknown)
}
