package seriatim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// messages makes one message of each value. The value's first letter is its group.
func messages(values ...string) (made []Message) {
	for _, value := range values {
		made = append(made, Message{Group: value[:1], Value: []byte(value)})
	}
	return made
}

func send(t *testing.T, p *Producer, values ...string) *Future {
	t.Helper()
	f, err := p.Send("t", messages(values...))
	must(t, err)
	return f
}

func errorOf(t *testing.T, f *Future) error {
	t.Helper()
	receive(t, f.Done())
	_, err := f.Wait(t.Context())
	return err
}

// serve answers all requests until the test ends.
func (n *fakeNode) serve(answer func(*produceCall)) {
	go func() {
		for {
			select {
			case call := <-n.calls:
				answer(call)
			case <-n.t.Context().Done():
				return
			}
		}
	}()
}

func TestASendCopiesItsMessagesAndGivesReceipts(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{})
	sent := []Message{{"a", []byte("key"), []byte("a1"), map[string]string{"traceparent": "00-1"}}}
	f, err := p.Send("t", append(sent, messages("b1", "a2")...))
	must(t, err)
	sent[0].Value[0] = 'x'
	call := n.expect("a1", "a2", "b1")
	m := call.Messages[0]
	equal(t, []string{m.MessageGroup, string(m.Key), m.Headers[0].Name, string(m.Headers[0].Value)},
		[]string{"a", "key", "traceparent", "00-1"})
	call.store()
	receipts, err := f.Wait(t.Context())
	must(t, err)
	equal(t, receipts, []Receipt{{2, 40, 1, nil}, {2, 40, 1, nil}, {2, 40, 2, nil}})
}

func TestManyGoroutinesKeepTheirOrderWithinTheNodesLimits(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.messagesMax = 3 })
	n.serve(func(call *produceCall) {
		if len(call.Messages) > 3 {
			t.Errorf("a request has %d messages", len(call.Messages))
		}
		call.store()
	})
	p := n.client().NewProducer(ProducerConfig{})
	var senders sync.WaitGroup
	for _, group := range strings.Split("abcdefgh", "") {
		senders.Go(func() {
			first, _ := p.SendSingleOrderedMessage(t.Context(), "t", group, nil, []byte("1"))
			batch, _ := p.SendMessageGroupBatch(t.Context(), "t", group, make([]Message, 7))
			last, _ := p.SendOrderedMessages(t.Context(), "t", messages(group, group))
			var sequences []uint64
			for _, receipt := range slices.Concat([]Receipt{first}, batch, last) {
				sequences = append(sequences, receipt.Sequence)
			}
			if fmt.Sprint(sequences) != "[1 2 3 4 5 6 7 8 9 10]" {
				t.Errorf("group %s got %v", group, sequences)
			}
		})
	}
	senders.Wait()
}

func TestARetryHasTheSameRunAndANewConnection(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{})
	first := send(t, p, "a1")
	lost := n.expect("a1")
	second := send(t, p, "a2")
	lost.end <- errProxy
	retry := n.expect("a1")
	equal(t, retry.String(), lost.String())
	equal(t, retry.connection() == lost.connection(), false)
	retry.store()
	next := n.expect("a2")
	equal(t, next.RunSequences, []uint64{2})
	next.store()
	must(t, errorOf(t, first))
	must(t, errorOf(t, second))
}

func TestARefusalHaltsOnlyItsGroupUntilItIsResumed(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{})
	both := send(t, p, "a1", "b1")
	call := n.expect("a1", "b1")
	behind := send(t, p, "a2")
	call.store(&pb.PartitionError{Code: "TOO_MANY_GROUPS", NotApplied: true, MessageIndexes: []uint32{0}})
	receipts, err := both.Wait(t.Context())
	failsWith(t, err, "TOO_MANY_GROUPS", Unknown)
	failsWith(t, receipts[0].Err, "TOO_MANY_GROUPS", NotApplied)
	must(t, receipts[1].Err)
	failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
	_, err = p.Send("t", messages("b2", "a3"))
	failsWith(t, err, ErrEarlierFailed, NotApplied)
	p.ResumeGroup("t", "a")
	send(t, p, "a4")
	equal(t, n.expect("a4").RunSequences, []uint64{1})
}

func TestOneBadMessageDoesNotFailTheOtherGroupsOfItsRequest(t *testing.T) {
	n := startNode(t)
	n.serve(func(call *produceCall) {
		if slices.Contains(call.values(), "d-bad") {
			call.refuse(codes.InvalidArgument, "MESSAGE_TOO_LARGE")
		} else {
			call.store()
		}
	})
	receipts, _ := n.client().NewProducer(ProducerConfig{}).
		SendOrderedMessages(t.Context(), "t", messages("a", "b", "c", "d-bad", "e", "f", "g"))
	failsWith(t, receipts[3].Err, "MESSAGE_TOO_LARGE", NotApplied)
	for _, receipt := range slices.Delete(receipts, 3, 4) {
		must(t, receipt.Err)
	}
}

func TestAConflictFailsTheSendsBehindItAndDoesNotHalt(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{})
	send(t, p, "a1")
	conditional, err := p.Send("t", messages("a2", "a3"), ExpectSequence(1))
	must(t, err)
	behind := send(t, p, "a4")
	n.expect("a1").store()
	n.expect("a2", "a3").end <- errProxy
	call := n.expect("a2", "a3")
	equal(t, call.RunExpectedSequences, []uint64{2})
	call.store(&pb.PartitionError{Code: "SEQUENCE_CONFLICT", NotApplied: true, MessageIndexes: []uint32{0, 1}, CurrentSequence: 5})
	equal(t, failsWith(t, errorOf(t, conditional), ErrSequenceConflict, NotApplied).CurrentSequence, 5)
	failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
	send(t, p, "a5")
	equal(t, n.expect("a5").RunSequences, []uint64{2})
}

func TestAForgottenProducerTakesANewIDUnlessTheRunMightBeStored(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{})
	send(t, p, "a1")
	n.expect("a1").store()
	f := send(t, p, "a2")
	refused := n.expect("a2")
	refused.refuse(codes.FailedPrecondition, "WRITER_UNKNOWN")
	again := n.expect("a2")
	equal(t, []uint64{again.ProducerId, again.RunSequences[0]}, []uint64{refused.ProducerId + 1, 1})
	again.end <- errProxy
	n.expect("a2").refuse(codes.FailedPrecondition, "WRITER_UNKNOWN")
	failsWith(t, errorOf(t, f), "WRITER_UNKNOWN", Unknown)
	p.ResumeGroup("t", "a")
	send(t, p, "a3")
	equal(t, n.expect("a3").ProducerId, again.ProducerId+1)
}

func TestALateRetryOnlyAsksForTheReceipt(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.groupTTLMs = 2 })
	f := send(t, n.client().NewProducer(ProducerConfig{}), "a1")
	n.expect("a1").end <- errProxy
	probe := n.expect("a1")
	equal(t, probe.RunExpectedSequences, []uint64{neverSequence})
	probe.store(&pb.PartitionError{Code: "SEQUENCE_CONFLICT", NotApplied: true, MessageIndexes: []uint32{0}})
	failsWith(t, errorOf(t, f), "WRITER_UNKNOWN", Unknown)
}

// timeOut does what the producer's timer does when the first send of group "a" is too old.
func timeOut(p *Producer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fail(p.groups[groupKey{"t", "a"}], refusal(ErrDeadline, "too old"))
}

func TestARunThatTimedOutStaysAheadOfLaterSends(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{})
	first := send(t, p, "a1")
	lost := n.expect("a1")
	behind := send(t, p, "a2")
	timeOut(p)
	failsWith(t, errorOf(t, first), ErrDeadline, Unknown)
	failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
	unsent := send(t, p, "a3")
	timeOut(p)
	failsWith(t, errorOf(t, unsent), ErrDeadline, NotApplied)
	later := send(t, p, "a4")
	lost.end <- errProxy
	n.expect("a1").store()
	call := n.expect("a4")
	equal(t, call.RunSequences, []uint64{2})
	call.store()
	must(t, errorOf(t, later))
	p.mu.Lock()
	defer p.mu.Unlock()
	equal(t, p.bufferBytes, 0)
}

func TestCloseWaitsUntilPendingSendsTimeOut(t *testing.T) {
	p := startNode(t).client().NewProducer(ProducerConfig{SendTimeout: time.Millisecond})
	f := send(t, p, "a1")
	p.Close()
	equal(t, f.receipts[0].Err.(*Error).Code, ErrDeadline)
	_, err := p.Send("t", messages("a2"))
	failsWith(t, err, ErrClosed, NotApplied)
}

func TestAnEndedContextOrClientEndsTheWait(t *testing.T) {
	n := startNode(t)
	client := n.client()
	p := client.NewProducer(ProducerConfig{})
	f := send(t, p, "a1")
	n.expect("a1")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := f.Wait(ctx)
	failsWith(t, err, "CANCELLED", Unknown)
	_, err = p.SendSingleOrderedMessage(ctx, "t", "a", nil, nil)
	failsWith(t, err, "CANCELLED", NotApplied)
	client.Close()
	failsWith(t, errorOf(t, f), ErrClosed, Unknown)
}

func TestSendRefusesBadInputAtOnce(t *testing.T) {
	p := startNode(t).client().NewProducer(ProducerConfig{BufferBytesMax: 1000, MessageBytesMax: 600})
	send(t, p, strings.Repeat("a", 500))
	for code, sent := range map[Code][]Message{
		"INVALID_ARGUMENT":  nil,
		"INVALID_GROUP":     {{Group: "a"}, {Group: "\xff"}},
		"INVALID_MESSAGE":   {{Group: "a", Headers: map[string]string{"": "x"}}},
		"MESSAGE_TOO_LARGE": messages(strings.Repeat("a", 600)),
		"BATCH_TOO_LARGE":   messages(strings.Split("abcdefgh", "")...),
		ErrBufferFull:       messages(strings.Repeat("b", 500)),
	} {
		_, err := p.Send("t", sent)
		failsWith(t, err, code, NotApplied)
	}
	_, err := p.Send("t", messages("a", "b"), ExpectSequence(0))
	failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
	_, err = p.Send("t", messages("a"), ExpectSequence(1<<64-1))
	failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
}

func TestAForgottenGroupBeginsAgainWithANewID(t *testing.T) {
	n := startNode(t)
	p := n.client().NewProducer(ProducerConfig{IdleGroupsMax: 2})
	var ids []uint64
	for _, value := range []string{"a", "b", "c", "a"} {
		f := send(t, p, value)
		call := n.expect(value)
		equal(t, call.RunSequences, []uint64{1})
		ids = append(ids, call.ProducerId)
		call.store()
		must(t, errorOf(t, f))
	}
	equal(t, ids, []uint64{1, 1, 2, 2})
}
