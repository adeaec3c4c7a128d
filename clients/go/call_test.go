package seriatim

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// checkedCounter gives steps whose calls need no check of the subscription.
func checkedCounter(n *fakeNode) *Steps[int, int, float64] {
	steps := newCounter(n)
	steps.replyWaits().checkedUntil = time.Now().Add(time.Hour)
	return steps
}

func TestAClientDoesNotRememberEachSubscriptionThatItHasCalled(t *testing.T) {
	c := &Client{replies: map[subscriptionKey]*replyWaits{}}
	for index := range rememberedSubscriptionsMax + 1 {
		key := subscriptionKey{"t", strconv.Itoa(index)}
		if first := c.replyWaits(key); c.replyWaits(key) != first {
			t.Fatalf("the calls to %v share no rounds", key)
		}
	}
	if len(c.replies) > rememberedSubscriptionsMax {
		t.Fatalf("the client remembers %d subscriptions", len(c.replies))
	}
}

func TestACallThatANodeRefusesHaltsNothing(t *testing.T) {
	n := startNode(t)
	steps := checkedCounter(n)
	for range 2 {
		called := inBackground(func() (float64, error) { return steps.Call(t.Context(), "a", 1) })
		n.expect("1").refuse(codes.ResourceExhausted, ErrTooManyGroups)
		failsWith(t, receive(t, called).err, ErrTooManyGroups, NotApplied)
	}
}

func TestACallThatEndsIsWithdrawnOrGivesItsID(t *testing.T) {
	n := startNode(t)
	steps := checkedCounter(n)
	call := func(value int) (*Future, context.CancelFunc) {
		ctx, cancel := context.WithCancel(t.Context())
		f, err := steps.EnqueueCall(ctx, "a", value, Ordered())
		must(t, err)
		return f, cancel
	}
	sent, cancelSent := call(1)
	request := n.expect("1")
	unsent, cancelUnsent := call(2)
	behind, _ := call(3)
	cancelUnsent()
	failsWith(t, errorOf(t, unsent), ErrCanceled, NotApplied)
	failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
	equal(t, isClosed(sent.Done()), false)
	cancelSent()
	equal(t, failsWith(t, errorOf(t, sent), ErrCanceled, Unknown).CallID, request.RunIds[0])
	call(4)
	request.store()
	n.expect("4")
}

func TestTheDeadlineOfACallReplacesTheSendTimeout(t *testing.T) {
	n := startNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
	defer cancel()
	steps := checkedCounter(n)
	f, err := steps.EnqueueCall(ctx, "a", 1)
	must(t, err)
	request := n.expect("1")
	behind, err := steps.topic.Enqueue(ctx, "a", 2)
	must(t, err)
	f.producer.expire(time.Now().Add(time.Hour))
	failsWith(t, errorOf(t, behind), ErrDeadline, NotApplied)
	request.store()
	must(t, errorOf(t, f))
}

func TestAWaitForNoStoredMessageGivesAPlainError(t *testing.T) {
	_, err := newCounter(startNode(t)).AwaitReply(t.Context(), SendResult{})
	equal(t, err, error(failsWith(t, err, ErrInvalidArgument, NotApplied)))
}

func TestSlowWaitsLeaveShortRoundsForNewOnes(t *testing.T) {
	n := startNode(t)
	steps := newCounter(n)
	for i := range longRoundsMax + 1 {
		go steps.AwaitReply(t.Context(), SendResult{Group: "a"})
		request, _ := next[*pb.AwaitRepliesRequest](n)
		equal(t, request.TimeoutMs == 100, i == longRoundsMax)
	}
}

func TestASendAndAWaitTryANewTokenOnce(t *testing.T) {
	n := startNode(t)
	topic := NewTopic(n.open(WithTokenSource(func(context.Context) (string, error) { return "t", nil })),
		"t", Text())
	f, err := topic.Enqueue(t.Context(), "a", "x")
	must(t, err)
	waited := inBackground(func() (struct{}, error) {
		return NewSteps(topic, "s", None(), None()).AwaitReply(t.Context(), SendResult{Group: "a"})
	})
	for range 2 {
		n.expect("x").refuse(codes.Unauthenticated, ErrUnauthenticated)
		_, call := next[*pb.AwaitRepliesRequest](n)
		call.refuse(codes.Unauthenticated, ErrUnauthenticated)
	}
	failsWith(t, errorOf(t, f), ErrUnauthenticated, NotApplied)
	failsWith(t, receive(t, waited).err, ErrUnauthenticated, Unknown)
}

func TestSendsKeepWaitingBehindACallThatMayBeStored(t *testing.T) {
	n := startNode(t)
	steps := checkedCounter(n)
	for _, isStored := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		call, err := steps.EnqueueCall(ctx, "a", 1, Ordered())
		must(t, err)
		request := n.expect("1")
		behind, err := steps.topic.Enqueue(t.Context(), "a", 2)
		must(t, err)
		cancel()
		failsWith(t, errorOf(t, call), ErrCanceled, Unknown)
		eventually(t, call.producer, func() bool { return true }) // The withdrawal has ended.
		equal(t, isClosed(behind.Done()), false)
		if isStored {
			request.store()
			n.expect("2").store()
			must(t, errorOf(t, behind))
		} else {
			request.refuse(codes.ResourceExhausted, ErrTooManyGroups)
			failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
		}
	}
}

func TestTheReasonIsInNoTextOfTheError(t *testing.T) {
	n := startNode(t)
	steps := newCounter(n)
	for _, code := range []string{"GROUP_BLOCKED", "DEADLINE"} {
		ctx, cancel := context.WithCancel(t.Context())
		waited := inBackground(func() (float64, error) { return steps.AwaitReply(ctx, SendResult{Group: "a"}) })
		_, call := next[*pb.AwaitRepliesRequest](n)
		answerFirst(call, &pb.CallAnswer{Code: code, Reason: "Ann's card"})
		if code == "DEADLINE" {
			next[*pb.AwaitRepliesRequest](n)
			cancel()
		}
		failure := receive(t, waited).err.(*ReplyError)
		cancel()
		equal(t, failure.Reason(), "Ann's card")
		data, err := json.Marshal(failure)
		must(t, err)
		equal(t, strings.Contains(fmt.Sprintf("%v %#v %s", failure, failure.Err, data), "card"), false)
	}
}

func TestNoReplySaysWhetherTheStepWasCommitted(t *testing.T) {
	n := startNode(t)
	steps := newCounter(n)
	for text, want := range map[string]StepOutcome{
		"committed": StepCommitted, "not-committed": StepNotCommitted, "": StepUnknown, "new": StepUnknown,
	} {
		waited := inBackground(func() (float64, error) {
			return steps.AwaitReply(t.Context(), SendResult{Group: "a"})
		})
		_, call := next[*pb.AwaitRepliesRequest](n)
		answerFirst(call, &pb.CallAnswer{Code: "NO_REPLY", StepOutcome: text})
		equal(t, receive(t, waited).err.(*ReplyError).StepOutcome(), want)
	}
}

func TestOnlyTheSendWithAReusedIDGetsTheFirstReceipt(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	for _, isStatus := range []bool{true, false} {
		reused, err := p.Send("t", messages("a1"), WithID("key"))
		must(t, err)
		request := n.expect("a1")
		behind := send(t, p, "a2")
		if isStatus {
			must(t, grpc.SetTrailer(request.ctx, metadata.Pairs("seriatim-first-receipt", "1:2:3:4")))
			request.refuse(codes.AlreadyExists, ErrIDReused)
		} else {
			request.store(&pb.PartitionError{
				Code: "ID_REUSED", NotApplied: true, MessageIndexes: []uint32{0},
				FirstReceipt: &pb.FirstReceipt{Partition: 1, Offset: 2, Sequence: 3, RouteEpoch: 4},
			})
		}
		failure := failsWith(t, errorOf(t, reused), ErrIDReused, NotApplied)
		equal(t, asError(errorOf(t, behind)).Last.FirstReceipt, nil)
		equal(t, failure.FirstReceipt, &SendResult{"a", 1, 2, 3, 4, false})
		equal(t, failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied).FirstReceipt, nil)
	}
	for _, malformed := range []string{"", "1:2:3", "1:2:3:4:5", "1:2:3:-4"} {
		equal(t, parseFirstReceipt(malformed), nil)
	}
}

func TestEachReusedIDGetsItsFirstReceiptIfTheNodeNamesNoRun(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	var held []*produceCall
	for _, value := range []string{"w", "x", "y", "z"} { // They occupy all senders.
		send(t, p, value)
		held = append(held, n.expect(value))
	}
	reused := map[string]*Future{"a": sendWith(t, p, "a", WithID("key")), "b": sendWith(t, p, "b", WithID("key"))}
	held[0].store()
	n.expect("a", "b").refuse(codes.AlreadyExists, ErrIDReused)
	n.serve(func(request *produceCall) {
		_ = grpc.SetTrailer(request.ctx, metadata.Pairs("seriatim-first-receipt", "1:2:3:4"))
		request.refuse(codes.AlreadyExists, ErrIDReused)
	})
	for group, f := range reused {
		equal(t, asError(errorOf(t, f)).FirstReceipt, &SendResult{group, 1, 2, 3, 4, false})
	}
}

func TestAFlushGivesNoFirstReceipt(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	reused, err := p.Send("t", messages("a1"), WithID("key"), Independent())
	must(t, err)
	request := n.expect("a1")
	must(t, grpc.SetTrailer(request.ctx, metadata.Pairs("seriatim-first-receipt", "1:2:3:4")))
	request.refuse(codes.AlreadyExists, ErrIDReused)
	loss := asError(p.Flush(t.Context()))
	equal(t, loss.Code, ErrIDReused)
	equal(t, loss.FirstReceipt, nil)
	equal(t, asError(errorOf(t, reused)).FirstReceipt, &SendResult{"a", 1, 2, 3, 4, false})
}

func TestACallFailsAlone(t *testing.T) {
	n := startNode(t)
	steps := checkedCounter(n)
	reused, err := steps.EnqueueCall(t.Context(), "a", 1, WithID("key"))
	must(t, err)
	request := n.expect("1")
	behind, err := steps.EnqueueCall(t.Context(), "a", 2)
	must(t, err)
	request.refuse(codes.AlreadyExists, ErrIDReused)
	n.expect("2").store()
	failsWith(t, errorOf(t, reused), ErrIDReused, NotApplied)
	must(t, errorOf(t, behind))
}

func TestARefusalIsAnErrorWithItsReply(t *testing.T) {
	n := startNode(t)
	steps := checkedCounter(n)
	called := inBackground(func() (float64, error) { return steps.Call(t.Context(), "a", 1) })
	n.expect("1").store()
	_, call := next[*pb.AwaitRepliesRequest](n)
	answerFirst(call, &pb.CallAnswer{Reply: []byte(`{"refusal":"no money"}`), Refused: true})
	err := receive(t, called).err
	equal(t, failsWith(t, err, ErrRefused, Unknown).Retryable(), false)
	equal(t, err.(*ReplyError).StepOutcome(), StepCommitted)
	equal(t, string(err.(*ReplyError).Refusal()), `{"refusal":"no money"}`)
}

func TestOnlyACallFromARunningStepFails(t *testing.T) {
	n := startNode(t)
	n.serve(func(request *produceCall) { request.store() })
	steps := checkedCounter(n)
	call := func(ctx context.Context) {
		f, err := steps.EnqueueCall(context.WithoutCancel(ctx), "b", 1)
		must(t, err)
		must(t, errorOf(t, f))
	}
	contexts, release := make(chan context.Context), make(chan error)
	handle := func(ctx context.Context, _ *Task) error {
		contexts <- ctx
		return <-release
	}
	go steps.topic.client.Work(t.Context(), WorkerConfig{Topic: "t", Subscription: "s"}, handle)
	s := receive(t, n.streams)
	during := func(isStep bool, act func(context.Context)) context.Context {
		task := &pb.Task{Group: "a", Messages: []*pb.Message{{}}, CanPark: isStep}
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
		ctx := receive(t, contexts)
		act(ctx)
		release <- nil
		s.ends("DONE 0")
		return ctx
	}
	during(false, call)
	ended := during(true, func(context.Context) { call(t.Context()) })
	call(ended)
	during(true, func(ctx context.Context) {
		for range 2 {
			_, err := steps.Call(context.WithoutCancel(ctx), "b", 1)
			equal(t, strings.Contains(failsWith(t, err, ErrInvalidArgument, NotApplied).Message, "Emit"), true)
			ctx.Value(handlerKey{}).(*handlerContext).end() // A lost step still runs.
		}
	})
}
