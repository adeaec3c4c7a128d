package seriatim

import (
	"context"
	"strconv"
	"testing"

	"google.golang.org/grpc/codes"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// startBusy gives a producer whose group "a" has a request in flight, so that further sends wait.
func startBusy(t *testing.T) (*fakeNode, *Producer, *produceCall) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	send(t, p, "a0")
	return n, p, n.expect("a0")
}

// sendParts sends "a1", "a2" and so on, each with its value as its id.
func sendParts(t *testing.T, p *Producer, count int, options ...SendOption) (sends []*Future) {
	for i := range count {
		value := "a" + strconv.Itoa(i+1)
		sends = append(sends, sendWith(t, p, value, append(options, WithID(value))...))
	}
	return sends
}

// judge answers that one message is a repeat, and that another one reuses an id.
func (c *produceCall) judge(repeat, reused uint32) {
	c.reply.Statuses = make([]pb.MessageStatus, len(c.Messages))
	c.reply.Statuses[repeat] = pb.MessageStatus_MESSAGE_STATUS_REPEAT
	failure := refusedAt("ID_REUSED", reused)
	failure.FirstReceipt = &pb.FirstReceipt{Sequence: 9}
	c.store(failure)
}

func resultOfPart(t *testing.T, f *Future) SendResult {
	t.Helper()
	results, err := f.Results(t.Context())
	must(t, err)
	return results[0]
}

func TestASharedRunEndsAtAnEqualIDAConditionOrAnotherKindOfSend(t *testing.T) {
	n, p, busy := startBusy(t)
	sendParts(t, p, 2)
	plain := send(t, p, "a3", "a4")
	sendWith(t, p, "a1", WithID("a1"))
	sendWith(t, p, "a5", WithID("a5"), ExpectSequence(6))
	sendAlone(t, p, "a6")
	sendAlone(t, p, "a7")
	send(t, p, "a8")
	busy.store()
	call := n.expect("a1", "a2", "a3", "a4")
	equal(t, [][]uint32{call.RunParts, call.PartLengths}, [][]uint32{{3}, {1, 1, 2}})
	equal(t, [][]string{call.RunIds, call.PartIds}, [][]string{nil, {"a1", "a2", ""}})
	call.store()
	equal(t, resultOfPart(t, plain).Sequence, 4)
	n.expect("a1").store()
	n.expect("a5").store()
	n.expect("a6", "a7").store()
	equal(t, n.expect("a8").RunSequences, []uint64{10})
}

func TestNoOrderedPartOvertakesAReusedID(t *testing.T) {
	for _, outcome := range []Outcome{NotApplied, Unknown} {
		t.Run(string(outcome), func(t *testing.T) {
			n, p, busy := startBusy(t)
			sends := sendParts(t, p, 4)
			busy.store()
			if outcome == Unknown {
				n.expect("a1", "a2", "a3", "a4").end <- errProxy
			}
			n.expect("a1", "a2", "a3", "a4").judge(1, 2)
			rest := n.expect("a1")
			equal(t, rest.RunSequences[0] == 2 && rest.RunParts[0] == 1 && !isClosed(sends[1].done), true)
			waiting := send(t, p, "a5")
			rest.store()
			equal(t, resultOfPart(t, sends[0]).Duplicate, false)
			equal(t, resultOfPart(t, sends[1]).Duplicate, true)
			equal(t, failsWith(t, errorOf(t, sends[2]), ErrIDReused, outcome).FirstReceipt.Group, "a")
			equal(t, failsWith(t, errorOf(t, sends[3]), ErrEarlierFailed, outcome).FirstReceipt, nil)
			failsWith(t, errorOf(t, waiting), ErrEarlierFailed, NotApplied)
			eventually(t, p, func() bool { return p.bufferBytes == 0 })
			send(t, p, "a6")
			equal(t, n.expect("a6").RunSequences, []uint64{3})
		})
	}
}

func TestIndependentPartsPassAReusedID(t *testing.T) {
	n, p, busy := startBusy(t)
	sends := sendParts(t, p, 4, Independent())
	busy.store()
	n.expect("a1", "a2", "a3", "a4").judge(2, 0)
	n.expect("a2", "a4").store()
	failsWith(t, errorOf(t, sends[0]), ErrIDReused, NotApplied)
	equal(t, resultOfPart(t, sends[3]).Sequence, 3)
}

func TestThePartsOfARefusedRunTryAlone(t *testing.T) {
	n, p, busy := startBusy(t)
	sends := sendParts(t, p, 2, Independent())
	busy.store()
	n.expect("a1", "a2").refuse(codes.InvalidArgument, ErrInvalidMessage)
	n.expect("a1").refuse(codes.InvalidArgument, ErrInvalidMessage)
	n.expect("a2").store()
	failsWith(t, errorOf(t, sends[0]), ErrInvalidMessage, NotApplied)
	equal(t, resultOfPart(t, sends[1]).Sequence, 2)
}

func TestAllPartsFailIfARefusedRunMightBeStored(t *testing.T) {
	n, p, busy := startBusy(t)
	sends := sendParts(t, p, 2)
	busy.store()
	n.expect("a1", "a2").end <- errProxy
	n.expect("a1", "a2").refuse(codes.PermissionDenied, ErrPermissionDenied)
	for _, f := range sends {
		equal(t, failsWith(t, errorOf(t, f), ErrPermissionDenied, Unknown).Halted, true)
	}
}

func TestARunThatMightBeStoredTriesOnePartAtATime(t *testing.T) {
	begin := func(t *testing.T, options ...SendOption) (*fakeNode, []*Future) {
		n, p, busy := startBusy(t)
		sends := sendParts(t, p, 3, options...)
		busy.store()
		n.expect("a1", "a2", "a3").end <- errProxy
		n.expect("a1", "a2", "a3").refuse(codes.InvalidArgument, ErrMessageTooLarge)
		return n, sends
	}
	t.Run("independent", func(t *testing.T) {
		n, sends := begin(t, Independent())
		n.expect("a1").refuse(codes.InvalidArgument, ErrMessageTooLarge)
		second := n.expect("a2")
		equal(t, second.RunSequences, []uint64{2})
		second.store()
		n.expect("a3").store()
		failsWith(t, errorOf(t, sends[0]), ErrMessageTooLarge, Unknown)
		equal(t, resultOfPart(t, sends[2]).Sequence, 3)
	})
	t.Run("ordered", func(t *testing.T) {
		n, sends := begin(t)
		n.expect("a1").store()
		n.expect("a2").refuse(codes.InvalidArgument, ErrMessageTooLarge)
		equal(t, resultOfPart(t, sends[0]).Sequence, 2)
		failsWith(t, errorOf(t, sends[2]), ErrEarlierFailed, NotApplied)
	})
}

func TestACallThatGivesUpInASharedRun(t *testing.T) {
	begin := func(t *testing.T, order SendOption) (*fakeNode, *produceCall, *Future) {
		n, p, busy := startBusy(t)
		options := []SendOption{order}
		sendParts(t, p, 1, options...)
		ctx, cancel := context.WithCancel(t.Context())
		call, err := p.submit(ctx, formCall, "t", messages("a2"), append(options, WithID("call")))
		must(t, err)
		behind := sendWith(t, p, "a3", options...)
		busy.store()
		request := n.expect("a1", "a2", "a3")
		cancel()
		failsWith(t, errorOf(t, call), ErrCanceled, Unknown)
		return n, request, behind
	}
	t.Run("stays while the run might be stored", func(t *testing.T) {
		n, request, behind := begin(t, Ordered())
		request.end <- errProxy
		n.expect("a1", "a2", "a3").store()
		equal(t, resultOfPart(t, behind).Sequence, 4)
	})
	t.Run("is not overtaken", func(t *testing.T) {
		n, request, behind := begin(t, Ordered())
		request.refuse(codes.InvalidArgument, ErrInvalidMessage)
		n.expect("a1")
		failsWith(t, errorOf(t, behind), ErrEarlierFailed, NotApplied)
	})
	t.Run("leaves after verdicts if it is independent", func(t *testing.T) {
		n, request, _ := begin(t, Independent())
		request.judge(2, 0)
		n.expect("a1", "a3")
	})
	t.Run("leaves alone if it is independent", func(t *testing.T) {
		n, request, _ := begin(t, Independent())
		request.refuse(codes.ResourceExhausted, ErrOverloaded)
		n.expect("a1", "a3")
	})
}
