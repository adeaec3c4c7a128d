package seriatim

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func newCounter(n *fakeNode) *Steps[int, int, float64] {
	return NewSteps(NewTopic(n.client(), "t", JSON[int]()), "s", JSON[int](), JSON[float64]())
}

func TestAStepBecomesEffectsOrTheRightFailure(t *testing.T) {
	n := startNode(t)
	steps := newCounter(n)
	handle := func(_ context.Context, m *Delivery[int], step *Step[int, int, float64]) error {
		sum, _ := step.State()
		step.SetState(sum + m.Value)
		steps.topic.Emit(step, "b", 7)
		step.SetTimer("x", Timer[int]{At: m.Timestamp.Add(time.Second), Value: 8})
		step.Reply(math.Sqrt(float64(m.Value))) // JSON has no NaN.
		return nil
	}
	must(t, steps.Worker(WorkerOptions{}, handle).Start(t.Context()))
	s := receive(t, n.streams)
	give := func(value, state string, isStep bool) {
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{
			Group: "a", Messages: []*pb.Message{{Value: []byte(value)}}, TimestampsMs: []int64{2e12},
			State: []byte(state), CanPark: isStep,
		}}}))
	}
	give("4", "1", true)
	equal(t, proto.Equal(s.ends("DONE 0").Effects, &pb.Effects{
		State:   []byte("5"),
		Emits:   []*pb.Emit{{Topic: "t", Message: &pb.Message{MessageGroup: "b", Value: []byte("7")}}},
		Timers:  []*pb.TimerChange{{Name: "x", AtMs: 2e12 + 1000, Message: &pb.Message{Value: []byte("8")}}},
		Replies: []*pb.Reply{{Value: []byte("2")}},
	}), true)
	give("4", "", false)
	equal(t, s.ends("DONE 0").Effects.Replies, nil)
	give("-1", "", true)
	equal(t, s.ends("FAILED 0").Effects, nil)
	give("bad", "", true)
	s.ends("REJECTED 0")
	give("4", "bad", true)
	s.ends("PARKED 0")
	give("4", "bad", false)
	s.ends("REJECTED 0")
}

func answerFirst(call *otherCall, answer *pb.CallAnswer) {
	call.responses <- &pb.AwaitRepliesResponse{Places: []uint32{0}, Answers: []*pb.CallAnswer{answer}}
	call.end <- nil
}

func TestACallOutlastsBrokenWaitsAndItsErrorLetsYouWaitAgain(t *testing.T) {
	n := startNode(t)
	steps := newCounter(n)
	called := inBackground(func() (float64, error) { return steps.Call(t.Context(), "a", 1) })
	check, call := next[*pb.AwaitRepliesRequest](n)
	equal(t, len(check.Receipts), 0)
	call.end <- nil
	sent := n.expect("1")
	equal(t, len(sent.RunIds[0]) >= 16, true)
	sent.store()
	_, call = next[*pb.AwaitRepliesRequest](n)
	call.end <- errProxy
	for _, code := range []string{"DEADLINE", "GROUP_BLOCKED"} {
		_, call = next[*pb.AwaitRepliesRequest](n)
		answerFirst(call, &pb.CallAnswer{Code: code})
	}
	err := receive(t, called).err
	failsWith(t, err, ErrGroupBlocked, Unknown)
	blocked, _ := errors.AsType[*ReplyError](err)
	equal(t, blocked.Stored, SendResult{Group: "a", Partition: 2, Offset: 40, Sequence: 1})

	for reply, want := range map[string]string{"2.5": "2.5 false", "bad": "0 true"} {
		waited := inBackground(func() (float64, error) {
			return steps.AwaitReply(t.Context(), blocked.Stored)
		})
		request, call := next[*pb.AwaitRepliesRequest](n)
		equal(t, request.Receipts[0].Offset, 40)
		answerFirst(call, &pb.CallAnswer{Reply: []byte(reply)})
		got := receive(t, waited)
		equal(t, fmt.Sprint(got.value, errors.Is(got.err, ErrDecode)), want)
	}
}

func TestAWaitThatEndsGivesTheNodesLastReason(t *testing.T) {
	n := startNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	waited := inBackground(func() (float64, error) {
		return newCounter(n).AwaitReply(ctx, SendResult{Group: "a"})
	})
	_, call := next[*pb.AwaitRepliesRequest](n)
	answerFirst(call, &pb.CallAnswer{Code: "DEADLINE", Message: "no worker"})
	next[*pb.AwaitRepliesRequest](n)
	cancel()
	equal(t, failsWith(t, receive(t, waited).err, ErrCanceled, Unknown).Message, "no worker")
}

func TestACallSendsNothingIfNoReplyCanCome(t *testing.T) {
	n := startNode(t)
	called := inBackground(func() (float64, error) { return newCounter(n).Call(t.Context(), "a", 1) })
	_, call := next[*pb.AwaitRepliesRequest](n)
	call.refuse(codes.InvalidArgument, ErrInvalidSubscription)
	failsWith(t, receive(t, called).err, ErrInvalidSubscription, NotApplied)
}

func TestStatesComeFromAllPagesAndABadOneEndsNothing(t *testing.T) {
	n := startNode(t)
	listed := inBackground(func() (lines []string, _ error) {
		for state, err := range newCounter(n).States(t.Context(), "") {
			lines = append(lines, fmt.Sprint(state, err != nil))
		}
		return lines, nil
	})
	_, call := next[*pb.ListStatesRequest](n)
	call.responses <- &pb.ListStatesResponse{NextCursor: "more", States: []*pb.ListedState{
		{Group: "a", State: []byte("bad")}, {Group: "b", Code: "RECORDS_DAMAGED"},
	}}
	request, call := next[*pb.ListStatesRequest](n)
	equal(t, request.Cursor, "more")
	call.responses <- &pb.ListStatesResponse{States: []*pb.ListedState{{Group: "c", State: []byte("3")}}}
	equal(t, receive(t, listed).value, []string{"{a 0} true", "{b 0} true", "{c 3} false"})
}

type positive struct{ N int }

var errNotPositive = errors.New("not positive")

func (p *positive) Validate() error {
	if p.N <= 0 {
		return errNotPositive
	}
	return nil
}

func TestCodecsValidateAndKeepTheirCause(t *testing.T) {
	_, err := encode(JSON[positive](), "value", positive{})
	equal(t, errors.Is(failsWith(t, err, ErrInvalidMessage, NotApplied), errNotPositive), true)
	for text, isValid := range map[string]bool{`{"N":1}`: true, `{}`: false, `null`: false} {
		_, err := JSON[*positive]().Decode([]byte(text))
		equal(t, err == nil, isValid)
	}
	data, err := Protobuf[*pb.Header]().Encode(&pb.Header{Name: "n"})
	must(t, err)
	header, err := Protobuf[*pb.Header]().Decode(data)
	must(t, err)
	equal(t, header.Name, "n")
}

type failingCodec struct {
	textCodec
	err error
}

func (c failingCodec) Decode([]byte) (string, error) { return "", c.err }

func TestOnlyAnErrorOfTheBytesIsASignal(t *testing.T) {
	isSignal := func(_ any, err error) bool {
		_, ok := errors.AsType[rejection](undecodable(err, Reject))
		return ok
	}
	for _, err := range []error{ErrCodecUnavailable, context.DeadlineExceeded, Postpone(time.Second)} {
		equal(t, isSignal(decode(failingCodec{err: fmt.Errorf("a: %w", err)}, "message", nil)), false)
	}
	equal(t, isSignal(decode(JSON[fmt.Stringer](), "message", []byte("1"))), false)
	equal(t, isSignal(decode(JSON[string](), "message", []byte("1"))), true)
}

func TestTheTextOfATokenSortsAndCanBeRead(t *testing.T) {
	older, newer := FencingToken{1, 9, 0, 1 << 60}, FencingToken{1, 16, 0, 0}
	equal(t, older.String() < newer.String(), true)
	var read FencingToken
	must(t, read.UnmarshalText([]byte(older.String())))
	equal(t, read, older)
	failsWith(t, read.UnmarshalText([]byte("12")), ErrInvalidArgument, NotApplied)
}
