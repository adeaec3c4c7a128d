package seriatim

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

func sendWith(t *testing.T, p *Producer, value string, options ...SendOption) *Future {
	t.Helper()
	f, err := p.Send("t", messages(value), options...)
	must(t, err)
	return f
}

func TestARepeatUsesNoProducerSequenceAndAReusedIDHaltsNothing(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	repeat := sendWith(t, p, "a1", WithID("one"))
	call := n.expect("a1")
	reused := sendWith(t, p, "a2", WithID("two"))
	equal(t, call.RunIds, []string{"one"})
	call.reply.Statuses = []pb.MessageStatus{pb.MessageStatus_MESSAGE_STATUS_REPEAT}
	call.reply.RouteEpochs = []uint64{7}
	call.store()
	results, err := repeat.Results(t.Context())
	must(t, err)
	equal(t, results, []SendResult{{"a", 2, 40, 1, 7, true}})
	call = n.expect("a2")
	equal(t, call.RunSequences, []uint64{1})
	call.refuse(codes.AlreadyExists, ErrIDReused)
	failsWith(t, errorOf(t, reused), ErrIDReused, NotApplied)
	send(t, p, "a3")
	equal(t, n.expect("a3").RunIds, nil)
}

func TestARetryGivesItsAge(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	send(t, p, "a1")
	lost := n.expect("a1")
	equal(t, lost.RunAgesMs, nil)
	backdate(p, time.Hour)
	lost.end <- errProxy
	retry := n.expect("a1")
	equal(t, retry.RunAgesMs[0] >= 3_600_000 && retry.RunExpectedSequences[0] == 0, true)
}

func TestOnlyTheRunThatTheNodeNamesFails(t *testing.T) {
	n := startNode(t)
	f := send(t, n.producer(ProducerConfig{}), "a", "b", "c")
	call := n.expect("a", "b", "c")
	must(t, grpc.SetTrailer(call.ctx, metadata.Pairs("seriatim-run", "1")))
	call.refuse(codes.InvalidArgument, ErrInvalidTimer)
	n.expect("a", "c").store()
	receipts, _ := f.Wait(t.Context())
	failsWith(t, receipts[1].Err, ErrInvalidTimer, NotApplied)
	equal(t, []error{receipts[0].Err, receipts[2].Err}, []error{nil, nil})
}

func TestTypedTimersAndCancelResults(t *testing.T) {
	n := startNode(t)
	topic := NewTopic(n.client(), "t", JSON[int]())
	for _, bad := range []Timer[int]{
		{}, {After: time.Second, At: time.Now()}, {After: 1<<63 - 1}, {At: time.UnixMilli(2e9)}, {After: 900},
	} {
		failsWith(t, topic.Schedule(t.Context(), "a", "x", bad), ErrInvalidTimer, NotApplied)
	}
	_, err := topic.Enqueue(t.Context(), "a", 1, WithKey([]byte("k")),
		topic.WithTimer("soon", Timer[int]{After: 1001 * time.Microsecond, Value: 2}),
		topic.WithTimer("past", Timer[int]{At: time.Unix(1e9, 0)}))
	must(t, err)
	call := n.expect("1")
	soon, past := call.Timers[0], call.Timers[1]
	equal(t, string(call.Messages[0].Key)+string(soon.Message.Value)+soon.Group, "k2a")
	equal(t, []uint64{soon.AfterMs, past.AtMs}, []uint64{2, 1e12})
	call.store()

	cancelled := inBackground(func() (CancelResult, error) {
		return topic.CancelTimer(t.Context(), "a", "soon")
	})
	call = n.expect("")
	equal(t, call.Timers[0].Cancel && call.Timers[0].TimersOnly, true)
	call.reply.CancelResults = []pb.CancelResult{pb.CancelResult_CANCEL_RESULT_NOT_PENDING}
	call.store()
	equal(t, receive(t, cancelled), outcome[CancelResult]{value: CancelNotPending})
}

// startNamed gives a named producer whose first request, with the value "a1", is in flight.
func startNamed(t *testing.T) (*fakeNode, *Producer, *Future, *produceCall) {
	n := startNode(t)
	p, err := n.client().NewNamedProducer(t.Context(), "import", ProducerConfig{})
	must(t, err)
	f := send(t, p, "a1")
	first, call := next[*pb.OpenWriterRequest](n)
	call.responses <- &pb.OpenWriterResponse{Epoch: 4}
	second, call := next[*pb.OpenWriterRequest](n)
	equal(t, second.PreviousEpoch == 4 && second.Instance == first.Instance, true)
	call.responses <- &pb.OpenWriterResponse{ProducerId: 9, Epoch: 5, Opened: true}
	question, call := next[*pb.OpenWriterRequest](n)
	equal(t, question.Groups, []string{"a"})
	call.responses <- &pb.OpenWriterResponse{LastProducerSequences: []uint64{20}}
	return n, p, f, n.expect("a1")
}

func TestANamedProducerContinuesItsSequenceUntilItIsFenced(t *testing.T) {
	n, p, f, call := startNamed(t)
	equal(t, []uint64{call.ProducerId, uint64(call.ProducerEpoch), call.RunSequences[0]}, []uint64{9, 5, 21})

	progress := inBackground(func() ([]GroupProgress, error) { return p.Progress(t.Context(), "other", "b") })
	fence, other := next[*pb.OpenWriterRequest](n)
	equal(t, fence.Topic == "other" && len(fence.Groups) == 0, true)
	other.responses <- &pb.OpenWriterResponse{}
	_, other = next[*pb.OpenWriterRequest](n)
	other.responses <- &pb.OpenWriterResponse{
		LastProducerSequences: []uint64{2}, LastGroupSequences: []uint64{3},
	}
	equal(t, receive(t, progress).value, []GroupProgress{{Group: "b", Sent: 2, LastSequence: 3}})

	call.refuse(codes.FailedPrecondition, ErrProducerFenced)
	failsWith(t, errorOf(t, f), ErrProducerFenced, NotApplied)
	_, err := p.Send("t", messages("b1"))
	failsWith(t, err, ErrProducerFenced, NotApplied)
}

func TestAGroupThatHasForgottenANameFailsAfterOneMoreQuestion(t *testing.T) {
	n, _, f, call := startNamed(t)
	call.refuse(codes.FailedPrecondition, ErrWriterUnknown)
	question, other := next[*pb.OpenWriterRequest](n)
	equal(t, slices.Equal(question.Groups, []string{"a"}), true)
	other.responses <- &pb.OpenWriterResponse{
		PartitionErrors: []*pb.PartitionError{refusedAt("WRITER_UNKNOWN", 0)},
	}
	failsWith(t, errorOf(t, f), ErrWriterUnknown, NotApplied)
}

func TestATimeoutHaltsANamedProducersGroupUntilItsProgressIsCertain(t *testing.T) {
	n, p, f, call := startNamed(t)
	p.expire(time.Now().Add(time.Hour))
	failsWith(t, errorOf(t, f), ErrDeadline, Unknown)
	_, err := p.Progress(endedContext(), "t", "a")
	failsWith(t, err, ErrCanceled, NotApplied)
	progress := inBackground(func() ([]GroupProgress, error) { return p.Progress(t.Context(), "t", "a") })
	call.store()
	_, question := next[*pb.OpenWriterRequest](n)
	eventually(t, p, func() bool { return p.groups[groupKey{"t", "a"}].stored == 21 })
	_, err = p.Enqueue(t.Context(), "t", messages("a2"))
	halt := failsWith(t, err, ErrEarlierFailed, NotApplied)
	equal(t, halt.Halted && halt.Last.Code == ErrDeadline, true)
	question.responses <- &pb.OpenWriterResponse{LastProducerSequences: []uint64{21}}
	equal(t, receive(t, progress).value[0].Sent, 21)
	send(t, p, "a2")
	equal(t, n.expect("a2").RunSequences, []uint64{22})
}

func TestProgressWithoutGroupsTakesTheNameOver(t *testing.T) {
	n := startNode(t)
	p, err := n.client().NewNamedProducer(t.Context(), "import", ProducerConfig{})
	must(t, err)
	progress := inBackground(func() ([]GroupProgress, error) { return p.Progress(t.Context(), "t") })
	_, call := next[*pb.OpenWriterRequest](n)
	call.responses <- &pb.OpenWriterResponse{Opened: true}
	must(t, receive(t, progress).err)
}

func TestASendThatIsRefusedAtTheCallHaltsANamedProducersGroup(t *testing.T) {
	_, p, earlier, request := startNamed(t)
	numbers := NewTopic(p.client, "t", JSON[float64]()).Via(p)
	_, err := numbers.Enqueue(t.Context(), "a", math.NaN())
	equal(t, failsWith(t, err, ErrInvalidMessage, NotApplied).Halted, true)
	_, err = numbers.Enqueue(endedContext(), "b", 1)
	failsWith(t, err, ErrCanceled, NotApplied)
	_, err = p.Send("t", messages("c", strings.Repeat("d", 2<<20)))
	failsWith(t, err, ErrMessageTooLarge, NotApplied)
	_, err = p.Send("t", messages("a", "e"))
	equal(t, strings.Contains(failsWith(t, err, ErrEarlierFailed, NotApplied).Message, "call Progress"), true)
	_, err = numbers.submitValues(t.Context(), formCall, "call", []float64{math.Inf(1)}, nil)
	failsWith(t, err, ErrInvalidMessage, NotApplied)
	equal(t, numbers.HaltedGroups(), []string{"a", "b", "c", "d", "e"})
	request.store()
	must(t, errorOf(t, earlier))
}

func TestNewCallsRefuseAForgottenUnitAndOtherSlips(t *testing.T) {
	client := startNode(t).client()
	topic := NewTopic(client, "t", Text())
	plain, handle := topic.Subscription("s"), func(context.Context, *Delivery[string]) error { return nil }
	_, named := client.NewNamedProducer(t.Context(), "import", ProducerConfig{SendTimeout: 30})
	_, nilOption := topic.Enqueue(t.Context(), "a", "x", nil)
	for _, err := range []error{
		named, nilOption,
		topic.Create(t.Context(), TopicConfig{Retention: 86_400_000}),
		topic.Create(t.Context(), TopicConfig{IDWindow: 600}),
		topic.Create(t.Context(), TopicConfig{Partitions: -1}),
		plain.Create(t.Context(), SubscriptionConfig{Backoff: 5}),
		plain.Create(t.Context(), SubscriptionConfig{MaxDeliveries: -1}),
		plain.Worker(WorkerOptions{TaskTimeout: 30}, handle).Start(t.Context()),
		plain.Worker(WorkerOptions{StopTimeout: 30}, handle).Start(t.Context()),
	} {
		failsWith(t, err, ErrInvalidArgument, NotApplied)
	}
}
