package seriatim

import (
	"context"
	"math"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
)

func sendAlone(t *testing.T, p *Producer, values ...string) *Future {
	t.Helper()
	f, err := p.Send("t", messages(values...), Independent())
	must(t, err)
	return f
}

func TestAnIndependentSendHasItsOwnRunAndFailsAlone(t *testing.T) {
	n := startNode(t, func(n *fakeNode) { n.messagesMax = 2 })
	p := n.producer(ProducerConfig{})
	send(t, p, "a1")
	first := n.expect("a1")
	send(t, p, "a2")
	bad := sendAlone(t, p, "a3", "a4", "a5")
	good, ordered := sendAlone(t, p, "a6"), send(t, p, "a7")
	first.store()
	n.expect("a2").store()
	n.expect("a3", "a4").refuse(codes.InvalidArgument, ErrInvalidMessage)
	n.expect("a6").store()
	last := n.expect("a7")
	equal(t, last.RunSequences, []uint64{4})
	last.store()
	failsWith(t, errorOf(t, bad), ErrInvalidMessage, NotApplied)
	must(t, errorOf(t, good))
	must(t, errorOf(t, ordered))
	eventually(t, p, func() bool { return p.bufferBytes+len(p.halted)+len(p.unreported) == 0 })
}

func TestIndependentSendsPassAFailureAndAHalt(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	send(t, p, "a1")
	bad := n.expect("a1")
	sendAlone(t, p, "a2", "a3")
	behind := send(t, p, "a4")
	bad.refuse(codes.InvalidArgument, ErrInvalidMessage)
	failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
	later := sendAlone(t, p, "a5")
	n.expect("a2", "a3").store()
	n.expect("a5").store()
	must(t, errorOf(t, later))
	equal(t, p.HaltedGroups("t"), []string{"a"})
}

func TestAnIndependentCallThatEndsFailsNoOtherSend(t *testing.T) {
	n := startNode(t)
	steps := checkedCounter(n)
	for _, mayBeStored := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		sent, err := steps.EnqueueCall(ctx, "a", 1, Independent())
		must(t, err)
		request := n.expect("1")
		unsent, err := steps.EnqueueCall(ctx, "a", 2, Independent())
		must(t, err)
		behind, err := steps.topic.Enqueue(t.Context(), "a", 3)
		must(t, err)
		cancel()
		equal(t, failsWith(t, errorOf(t, sent), ErrCanceled, Unknown).CallID, request.RunIds[0])
		failsWith(t, errorOf(t, unsent), ErrCanceled, NotApplied)
		if mayBeStored {
			request.end <- errProxy
			n.expect("1").refuse(codes.ResourceExhausted, ErrTooManyGroups)
		} else {
			request.refuse(codes.ResourceExhausted, ErrOverloaded)
		}
		after := n.expect("3")
		equal(t, after.ProducerId != request.ProducerId, mayBeStored)
		after.store()
		must(t, errorOf(t, behind))
	}
}

func TestEachIndependentSendGetsItsOwnTimeoutOrClose(t *testing.T) {
	n := startNode(t)
	for code, end := range map[Code]func(*Producer){
		ErrDeadline: func(p *Producer) { p.expire(time.Now().Add(time.Hour)) },
		ErrClosed:   func(p *Producer) { p.client.Shutdown(endedContext()) },
	} {
		p := n.producer(ProducerConfig{})
		sent := sendAlone(t, p, "a1", "a2")
		n.expect("a1", "a2")
		waiting := []*Future{sendAlone(t, p, "a3", "a4"), send(t, p, "a5"), sendAlone(t, p, "a6")}
		for range 50 {
			waiting = append(waiting, sendAlone(t, p, "a7"))
		}
		end(p)
		failsWith(t, errorOf(t, sent), code, Unknown)
		for _, f := range waiting {
			failsWith(t, errorOf(t, f), code, NotApplied)
		}
		p.client.cancel()
	}
}

func TestAWaitForSpaceFailsAloneIfEitherSendIsIndependent(t *testing.T) {
	n := startNode(t)
	for _, options := range [][2][]SendOption{{{Independent()}, nil}, {nil, {Independent()}}} {
		p := n.producer(ProducerConfig{BufferBytesMax: overheadBytes + 100})
		send(t, p, "a1")
		first := n.expect("a1")
		wait := func(ctx context.Context, place int, value string) <-chan outcome[[]Receipt] {
			ended := inBackground(func() ([]Receipt, error) {
				return p.SendOrderedMessages(ctx, "t", messages(value), options[place]...)
			})
			eventually(t, p, func() bool { return len(p.line.sends) > place })
			return ended
		}
		ctx, cancel := context.WithCancel(t.Context())
		leaving, staying := wait(ctx, 0, "a2"), wait(t.Context(), 1, "a3")
		cancel()
		failsWith(t, receive(t, leaving).err, ErrCanceled, NotApplied)
		first.store()
		n.expect("a3").store()
		must(t, receive(t, staying).err)
	}
}

func TestARefusedIndependentSendHaltsNoGroupOfANamedProducer(t *testing.T) {
	client := startNode(t).client()
	p, err := client.NewNamedProducer(t.Context(), "importer", ProducerConfig{})
	must(t, err)
	topic := NewTopic(client, "t", JSON[float64]()).Via(p)
	_, err = topic.Send(t.Context(), "a", math.NaN(), Independent())
	failsWith(t, err, ErrInvalidMessage, NotApplied)
	_, err = topic.Send(t.Context(), "a", 1, WithID(""), Independent())
	failsWith(t, err, ErrInvalidArgument, NotApplied)
	equal(t, topic.HaltedGroups(), nil)
}
