package seriatim

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
)

// lose enqueues a message that the node refuses.
func lose(n *fakeNode, topic *Topic[string], group string) {
	f, err := topic.Enqueue(n.t.Context(), group, "x")
	must(n.t, err)
	n.expect("x").refuse(codes.NotFound, ErrUnknownTopic)
	receive(n.t, f.Done())
}

func endedContext() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

func TestAFlushHidesNoLossFromAnotherTopicOrFromAFlushThatHasBegun(t *testing.T) {
	n := startNode(t)
	client := n.client()
	topic := NewTopic(client, "t", Text())
	lose(n, topic, "a")
	equal(t, topic.HaltedGroups(), []string{"a"})
	must(t, NewTopic(client, "other", Text()).Flush(t.Context()))
	slow := client.losses.beginReport(lossScope{}, nil)
	equal(t, lostSends(topic.Flush(t.Context())), 1)
	lose(n, topic, "later")
	equal(t, lostSends(slow.end()), 1)
	equal(t, lostSends(topic.Flush(t.Context())), 1)
	must(t, topic.Flush(t.Context()))
}

func TestALossOutlastsAFlushThatGivesUpAndItsProducer(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	lose(n, NewTopic(p.client, "t", Text()).Via(p), "a")
	send(t, p, "b1")
	n.expect("b1")
	failsWith(t, p.Flush(endedContext()), ErrCanceled, Unknown)
	p.expire(time.Now().Add(time.Hour))
	p.cancel()
	loss, _ := errors.AsType[*LossError](p.client.Shutdown(t.Context()))
	equal(t, []int{loss.Sends, loss.Messages, loss.UnknownMessages}, []int{2, 2, 1})
}

func TestShutdownLeavesOutASendWhoseCallerGetsTheError(t *testing.T) {
	n := startNode(t)
	client := n.client()
	sent := inBackground(func() (SendResult, error) {
		return NewTopic(client, "t", Text()).Send(t.Context(), "a", "x")
	})
	call := n.expect("x")
	p := client.existingShared()
	ended := errorInBackground(func() error { return client.Shutdown(t.Context()) })
	eventually(t, p, func() bool { return p.closedWith != nil })
	_, err := client.NewProducer(t.Context(), ProducerConfig{})
	failsWith(t, err, ErrClosed, NotApplied)
	call.refuse(codes.NotFound, ErrUnknownTopic)
	equal(t, failsWith(t, receive(t, sent).err, ErrUnknownTopic, NotApplied).Halted, true)
	must(t, receive(t, ended))
}

func TestCloseWaitsForThePendingSendsAndReportsTheLostOnes(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	stored := send(t, p, "a1")
	first := n.expect("a1")
	send(t, p, "b1")
	second := n.expect("b1")
	closed := errorInBackground(p.client.Close)
	eventually(t, p, func() bool { return p.closedWith != nil })
	first.store()
	second.refuse(codes.NotFound, ErrUnknownTopic)
	equal(t, lostSends(receive(t, closed)), 1)
	must(t, errorOf(t, stored))
	must(t, p.client.Close())
}

func TestCloseLogsHowManyFailuresHaveNoLine(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	p.failureLog = rateLimit{interval: time.Hour, burst: 1}
	for i := range 5 {
		send(t, p, fmt.Sprint("a", i))
	}
	p.expire(time.Now().Add(time.Hour))
	p.Close()
	n.logged("a send failed")
	n.logged("further sends failed", "count=4")
}

// stuckTracer never ends the span of a send, and adds a header.
type stuckTracer struct {
	Tracer
	t *testing.T
}

func (s stuckTracer) StartSend(_ context.Context, _ string, messages []Message) func([]Receipt) {
	messages[0].Headers["traceparent"] = "00-1"
	return func([]Receipt) { <-s.t.Context().Done() }
}

func TestATracerNeitherFailsASendNorHoldsUpShutdown(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.bytesMax = 10 })
	p, err := n.open(WithTracer(stuckTracer{t: t})).NewProducer(t.Context(), ProducerConfig{})
	must(t, err)
	f := send(t, p, "a1")
	n.expect("a1").store()
	must(t, errorOf(t, f))
	must(t, p.Shutdown(endedContext()))
}

func TestABatchGivesTheResultsOfItsStoredPart(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.messagesMax = 1 })
	sent := inBackground(func() ([]SendResult, error) {
		return NewTopic(n.client(), "t", Text()).SendBatch(t.Context(), "a", []string{"1", "2"})
	})
	n.expect("1").store()
	n.expect("2").refuse(codes.NotFound, ErrUnknownTopic)
	got := receive(t, sent)
	failsWith(t, got.err, ErrUnknownTopic, Unknown)
	equal(t, len(got.value), 1)
}

func TestClosingTheClientLogsHowManyFailuresHaveNoLine(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	p.failureLog = rateLimit{interval: time.Hour, burst: 1}
	send(t, p, "a1")
	send(t, p, "a2")
	p.client.Shutdown(endedContext())
	n.logged("a send failed")
	n.logged("further sends failed", "count=1")
}

func TestTheLossesOfForgottenProducersShareOneCount(t *testing.T) {
	n := startNode(t)
	client := n.client()
	for range 3 {
		p, err := client.NewProducer(t.Context(), ProducerConfig{})
		must(t, err)
		lose(n, NewTopic(client, "t", Text()).Via(p), "a")
		p.cancel()
	}
	for began, counts := time.Now(), 3; counts > 1; runtime.GC() {
		equal(t, time.Since(began) < hangTime, true)
		client.losses.mu.Lock()
		counts = len(client.losses.counts)
		client.losses.mu.Unlock()
	}
	equal(t, lostSends(client.Flush(t.Context())), 3)
}
