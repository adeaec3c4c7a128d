package seriatim

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// eventually waits for a state of the producer that no event shows.
func eventually(t *testing.T, p *Producer, condition func() bool) {
	t.Helper()
	for began := time.Now(); time.Since(began) < hangTime; runtime.Gosched() {
		p.mu.Lock()
		holds := condition()
		p.mu.Unlock()
		if holds {
			return
		}
	}
	t.Fatal("the producer did not reach the state")
}

// fullProducer has a request of group "a" in flight. Only one small message fits beside it.
func fullProducer(t *testing.T) (*fakeNode, *Producer, *produceCall) {
	n := startNode(t)
	p, large := n.producer(ProducerConfig{BufferBytesMax: 2000}), strings.Repeat("a", 1400)
	send(t, p, large)
	return n, p, n.expect(large)
}

// joinLine returns when the send waits for space.
func joinLine(ctx context.Context, t *testing.T, p *Producer, values ...string) <-chan outcome[*Future] {
	p.mu.Lock()
	before := len(p.line.sends)
	p.mu.Unlock()
	ended := inBackground(func() (*Future, error) { return p.Enqueue(ctx, "t", messages(values...)) })
	eventually(t, p, func() bool { return len(p.line.sends) > before })
	return ended
}

func TestSendsThatWaitForSpaceKeepTheirOrder(t *testing.T) {
	n, p, busy := fullProducer(t)
	first := joinLine(t.Context(), t, p, "b1", "b2")
	second := joinLine(t.Context(), t, p, "b3") // It would fit.
	_, err := p.Send("t", messages("b4"))
	failsWith(t, err, ErrBufferFull, NotApplied)
	_, err = p.Enqueue(t.Context(), "t", messages(strings.Repeat("c", 2000)))
	failsWith(t, err, ErrBatchTooLarge, NotApplied)
	busy.store()
	must(t, errors.Join(receive(t, first).err, receive(t, second).err))
	n.expect("b1", "b2", "b3")
}

func TestNoWaitingSendOvertakesOneThatWasCancelled(t *testing.T) {
	n, p, _ := fullProducer(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancelled := joinLine(ctx, t, p, "b1", "b2")
	behind := joinLine(t.Context(), t, p, "b3", "c1")
	behindThat := joinLine(t.Context(), t, p, "c2")
	other := joinLine(t.Context(), t, p, "d1")
	cancel()
	failsWith(t, receive(t, cancelled).err, ErrCanceled, NotApplied)
	failsWith(t, receive(t, behind).err, ErrEarlierFailed, NotApplied)
	failsWith(t, receive(t, behindThat).err, ErrEarlierFailed, NotApplied)
	must(t, receive(t, other).err)
	n.expect("d1")
}

func TestNoWaitingSendOvertakesAQueuedOneThatFails(t *testing.T) {
	_, p, _ := fullProducer(t)
	waiting := joinLine(t.Context(), t, p, "a2", "a3")
	p.expire(time.Now().Add(time.Hour))
	failsWith(t, receive(t, waiting).err, ErrEarlierFailed, NotApplied)
}

func TestAWaitingSendIsNotRetryableIfItsGroupHalts(t *testing.T) {
	_, p, call := fullProducer(t)
	waiting := joinLine(t.Context(), t, p, "a2", "a3")
	call.store(&pb.PartitionError{Code: "TOO_MANY_GROUPS", NotApplied: true, MessageIndexes: []uint32{0}})
	equal(t, failsWith(t, receive(t, waiting).err, ErrEarlierFailed, NotApplied).Retryable(), false)
}

func TestShutdownEndsTheWaitForSpaceAndGivesUpWithItsContext(t *testing.T) {
	_, p, _ := fullProducer(t)
	waiting := joinLine(t.Context(), t, p, "b1", "b2")
	ctx, cancel := context.WithCancel(t.Context())
	ended := errorInBackground(func() error { return p.Shutdown(ctx) })
	failsWith(t, receive(t, waiting).err, ErrClosed, NotApplied)
	cancel()
	err := receive(t, ended)
	failsWith(t, err, ErrClosed, Unknown)
	equal(t, lostSends(err), 1)
	equal(t, errors.Is(err, context.Canceled), true)
}

func lostSends(err error) int {
	if loss, ok := errors.AsType[*LossError](err); ok {
		return loss.Sends
	}
	return 0
}

func TestShutdownReportsTheFailuresThatNobodyHasSeen(t *testing.T) {
	n := startNode(t)
	client := n.client()
	topic := NewTopic(client, "t", Text())
	fail := func(group string) *Future {
		f, err := topic.Enqueue(t.Context(), group, "x")
		must(t, err)
		n.expect("x").refuse(codes.NotFound, ErrUnknownTopic)
		receive(t, f.Done())
		return f
	}
	failsWith(t, errorOf(t, fail("seen")), ErrUnknownTopic, NotApplied)
	must(t, client.Flush(t.Context()))
	flushed := fail("flushed")
	equal(t, lostSends(client.Flush(t.Context())), 1)
	fail("unseen")
	fail("unseen too")
	failsWith(t, errorOf(t, flushed), ErrUnknownTopic, NotApplied)
	err := client.Shutdown(t.Context())
	equal(t, lostSends(err), 2)
	failsWith(t, err, ErrUnknownTopic, Unknown)
	_, err = topic.Send(t.Context(), "a", "late")
	failsWith(t, err, ErrClosed, NotApplied)
}

func TestShutdownWaitsForPendingSends(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	f := send(t, p, "a1")
	call := n.expect("a1")
	ended := errorInBackground(func() error { return p.Shutdown(t.Context()) })
	eventually(t, p, func() bool { return p.closedWith != nil })
	equal(t, len(ended), 0)
	call.store()
	must(t, receive(t, ended))
	must(t, errorOf(t, f))
}
