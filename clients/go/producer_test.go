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
	p := n.producer(ProducerConfig{})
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
	p := n.producer(ProducerConfig{})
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
	p := n.producer(ProducerConfig{})
	first := send(t, p, "a1")
	lost := n.expect("a1")
	second := send(t, p, "a2")
	lost.end <- errProxy
	retry := n.expect("a1")
	retry.RunAgesMs = nil // Only the age differs.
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
	p := n.producer(ProducerConfig{})
	both := send(t, p, "a1", "b1")
	call := n.expect("a1", "b1")
	behind := send(t, p, "a2")
	call.store(&pb.PartitionError{Code: "TOO_MANY_GROUPS", NotApplied: true, MessageIndexes: []uint32{0}})
	receipts, err := both.Wait(t.Context())
	failsWith(t, err, "TOO_MANY_GROUPS", Unknown)
	failsWith(t, receipts[0].Err, "TOO_MANY_GROUPS", NotApplied)
	must(t, receipts[1].Err)
	equal(t, failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied).Retryable(), false)
	_, err = p.Send("t", messages("b2", "a3"))
	equal(t, failsWith(t, err, ErrEarlierFailed, NotApplied).Retryable(), false)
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
	receipts, _ := n.producer(ProducerConfig{}).
		SendOrderedMessages(t.Context(), "t", messages("a", "b", "c", "d-bad", "e", "f", "g"))
	failsWith(t, receipts[3].Err, "MESSAGE_TOO_LARGE", NotApplied)
	for _, receipt := range slices.Delete(receipts, 3, 4) {
		must(t, receipt.Err)
	}
}

func TestAConflictFailsTheSendsBehindItAndDoesNotHalt(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	send(t, p, "a1")
	conditional, err := p.Send("t", messages("a2", "a3"), ExpectSequence(1))
	must(t, err)
	behind := send(t, p, "a4")
	n.expect("a1").store()
	n.expect("a2", "a3").end <- errProxy
	call := n.expect("a2", "a3")
	equal(t, call.RunExpectedSequences, []uint64{2})
	call.store(&pb.PartitionError{
		Code: "SEQUENCE_CONFLICT", NotApplied: true, MessageIndexes: []uint32{0, 1}, CurrentSequence: 5,
	})
	equal(t, failsWith(t, errorOf(t, conditional), ErrSequenceConflict, NotApplied).CurrentSequence, 5)
	equal(t, failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied).Retryable(), true)
	send(t, p, "a5")
	equal(t, n.expect("a5").RunSequences, []uint64{2})
}

func TestAForgottenProducerTakesANewIDUnlessTheRunMightBeStored(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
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

// timeOut does what the producer's timer does when the first send of group "a" is too old.
func timeOut(p *Producer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fail(p.groups[groupKey{"t", "a"}], refusal(ErrDeadline, "too old"))
}

func TestARunThatTimedOutStaysAheadOfLaterSends(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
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
	p := startNode(t).producer(ProducerConfig{SendTimeout: time.Millisecond})
	f := send(t, p, "a1")
	equal(t, lostSends(p.Close()), 1)
	equal(t, f.receipts[0].Err.(*Error).Code, ErrDeadline)
	_, err := p.Send("t", messages("a2"))
	failsWith(t, err, ErrClosed, NotApplied)
}

func TestAnEndedContextOrClientEndsTheWait(t *testing.T) {
	n := startNode(t)
	client := n.client()
	p, err := client.NewProducer(t.Context(), ProducerConfig{})
	must(t, err)
	f := send(t, p, "a1")
	n.expect("a1")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = f.Wait(ctx)
	failsWith(t, err, "CANCELLED", Unknown)
	_, err = p.SendSingleOrderedMessage(ctx, "t", "a", nil, nil)
	failsWith(t, err, "CANCELLED", NotApplied)
	equal(t, lostSends(client.Shutdown(ctx)), 1)
	failsWith(t, errorOf(t, f), ErrClosed, Unknown)
}

func TestSendRefusesBadInputAtOnce(t *testing.T) {
	p := startNode(t, func(n *fakeNode) { n.bytesMax = 600 }).producer(ProducerConfig{BufferBytesMax: 1000})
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
	p := n.producer(ProducerConfig{})
	p.keptGroups = 2 - idleGroupsMax // The producer forgets idle groups as soon as it has two.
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

func refusedAt(code string, indexes ...uint32) *pb.PartitionError {
	return &pb.PartitionError{Code: code, NotApplied: true, MessageIndexes: indexes}
}

func TestAGroupRefusesSendsUntilItsFailedSendIsDone(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	p.keptGroups = 2 - idleGroupsMax // The producer forgets idle groups as soon as it has two.
	conditional, err := p.Send("t", messages("a1"), ExpectSequence(5))
	must(t, err)
	conflict := n.expect("a1")
	both := send(t, p, "a2", "b1")
	slow := n.expect("b1")
	conflict.store(refusedAt("SEQUENCE_CONFLICT", 0))
	failsWith(t, errorOf(t, conditional), ErrSequenceConflict, NotApplied)
	send(t, p, "c1") // The producer now forgets its idle groups.
	n.expect("c1").store()
	p.ResumeGroup("t", "a")
	_, err = p.Send("t", messages("a3"))
	failsWith(t, err, ErrEarlierFailed, NotApplied)
	slow.store()
	failsWith(t, errorOf(t, both), ErrEarlierFailed, Unknown)
	send(t, p, "a4")
	n.expect("a4")
}

func TestTheNodesLimitDecidesWhichMessageIsTooLarge(t *testing.T) {
	for _, limit := range []int{100, 2 << 20} {
		t.Run(fmt.Sprint(limit), func(t *testing.T) {
			n := startNode(t, func(n *fakeNode) { n.bytesMax = uint32(limit) })
			p, allowed := n.producer(ProducerConfig{}), strings.Repeat("a", limit-10)
			f := send(t, p, allowed)
			_, err := p.Send("t", messages(strings.Repeat("a", limit)))
			failsWith(t, err, "MESSAGE_TOO_LARGE", NotApplied)
			n.expect(allowed).store()
			must(t, errorOf(t, f))
		})
	}
}

func TestAPartitionsErrorCausesAFailOverOnlyIfNothingIsStored(t *testing.T) {
	n := startNode(t)
	send(t, n.producer(ProducerConfig{}), "a1", "b1")
	mixed := n.expect("a1", "b1")
	mixed.store(refusedAt("DISK_FULL", 0))
	alone := n.expect("a1")
	equal(t, alone.connection(), mixed.connection())
	alone.store(refusedAt("NO_LEADER", 0))
	equal(t, n.expect("a1").connection() == alone.connection(), false)
}

// backdate moves the first attempt of group "a" into the past. Its run must be in a request.
func backdate(p *Producer, age time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.groups[groupKey{"t", "a"}].began = time.Now().Add(-age)
}

func TestOnlyTimeoutsLengthenTheDeadlineOfARequest(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	send(t, p, "a1")
	call := n.expect("a1")
	backdate(p, time.Hour)
	call.refuse(codes.Unavailable, "NO_LEADER")
	call = n.expect("a1")
	deadline, _ := call.ctx.Deadline()
	equal(t, time.Until(deadline) < 4*time.Second, true)
	refused := time.Now()
	call.refuse(codes.DeadlineExceeded, ErrDeadline)
	deadline, _ = n.expect("a1").ctx.Deadline()
	equal(t, deadline.Sub(refused) > 4500*time.Millisecond, true)
}

func TestATimeoutGivesALargeRequestTimeForItsBytes(t *testing.T) {
	n := startNode(t)
	large := strings.Repeat("a", 640<<10)
	send(t, n.producer(ProducerConfig{}), large)
	call := n.expect(large)
	deadline, _ := call.ctx.Deadline()
	equal(t, time.Until(deadline) < 4*time.Second, true)
	refused := time.Now()
	call.refuse(codes.DeadlineExceeded, ErrDeadline)
	deadline, _ = n.expect(large).ctx.Deadline()
	equal(t, deadline.Sub(refused) > 14*time.Second, true)
}

func TestAFailedSendThatNobodyWaitsForIsLogged(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	send(t, p, "a1")
	n.expect("a1").refuse(codes.NotFound, "UNKNOWN_TOPIC")
	p.Close()
	equal(t, len(n.log), 1)
	n.logged("a send failed", "topic=t", "group=a", "UNKNOWN_TOPIC")
}

func TestWaitPrefersTheResultToAnEndedContext(t *testing.T) {
	n := startNode(t)
	f := send(t, n.producer(ProducerConfig{}), "a1")
	n.expect("a1").store()
	receive(t, f.Done())
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range 100 {
		_, err := f.Wait(ctx)
		must(t, err)
	}
}

func TestAnEndedWaitNamesTheLastError(t *testing.T) {
	n := startNode(t)
	f := send(t, n.producer(ProducerConfig{}), "a1")
	n.expect("a1").refuse(codes.Unavailable, "NO_LEADER")
	retry := n.expect("a1")
	_, err := f.Wait(endedContext())
	failure := failsWith(t, err, ErrCanceled, Unknown)
	equal(t, failure.Last != nil && failure.Last.Code == "NO_LEADER", true)
	equal(t, failure.Message, "the context ended, but the send goes on; its last error: "+failure.Last.Error())
	retry.store()
}

func TestATimeoutOfTheFirstAttemptNamesNoLastError(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	f := send(t, p, "a1")
	call := n.expect("a1")
	p.expire(time.Now().Add(time.Hour))
	equal(t, failsWith(t, errorOf(t, f), ErrDeadline, Unknown).Message, "the send timed out")
	call.store()
}
