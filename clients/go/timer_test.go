package seriatim

import (
	"testing"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// withChanges gives a send timer changes that the client has not checked.
func withChanges(changes ...*pb.TimerChange) SendOption {
	return func(f *Future) { f.timers = append(f.timers, changes...) }
}

var cancelOnly = []SendOption{WithTimerCancel("x"), TimersOnly()}

func TestASendWithTimersHasItsOwnRunAndARetryRepeatsIt(t *testing.T) {
	n := startNode(t)
	p, value := n.producer(ProducerConfig{}), []byte("late")
	send(t, p, "a1")
	first := n.expect("a1")
	send(t, p, "a2")
	_, err := p.Send("t", messages("a3", "a4"), withChanges(
		&pb.TimerChange{Name: "x", AfterMs: 1,
			Message: &pb.Message{Value: value}}, &pb.TimerChange{Name: "y", Cancel: true}))
	must(t, err)
	_, err = p.Send("t", []Message{{Group: "a"}}, cancelOnly...)
	must(t, err)
	last := send(t, p, "a5")
	value[0] = 'g'
	first.store()
	n.expect("a2").store()
	lost := n.expect("a3", "a4")
	set := lost.Timers[0]
	equal(t, []any{set.AfterMs, string(set.Message.Value), set.TimersOnly, lost.Timers[1].Cancel}, []any{
		uint64(1), "late", false, true,
	})
	lost.end <- errProxy
	retry := n.expect("a3", "a4")
	retry.RunAgesMs = nil // Only the age differs.
	equal(t, retry.String(), lost.String())
	retry.store()
	placeholder := n.expect("")
	equal(t, placeholder.Timers[0].TimersOnly, true)
	placeholder.store()
	call := n.expect("a5")
	equal(t, []int{int(call.RunSequences[0]), len(call.Timers)}, []int{6, 0})
	call.store()
	must(t, errorOf(t, last))
	p.mu.Lock()
	defer p.mu.Unlock()
	equal(t, p.bufferBytes, 0)
}

func TestASendWithTimersHasOneGroupAndCountsTheirBytes(t *testing.T) {
	p := startNode(t).producer(ProducerConfig{BufferBytesMax: 1000})
	_, err := p.Send("t", messages("a", "b"), cancelOnly...)
	failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
	_, err = p.Send("t", messages("a"),
		withChanges(&pb.TimerChange{Message: &pb.Message{Value: make([]byte, 1000)}}))
	failsWith(t, err, "BATCH_TOO_LARGE", NotApplied)
}

func TestATimerNameThatIsNotUTF8FailsOnlyItsGroup(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	var busy []*produceCall // While all requests are in flight, the next two groups share one.
	for _, value := range []string{"c", "d", "e", "f"} {
		send(t, p, value)
		busy = append(busy, n.expect(value))
	}
	bad, err := p.Send("t", messages("a"), withChanges(&pb.TimerChange{Name: "\xff"}))
	must(t, err)
	good := send(t, p, "b")
	for _, call := range busy {
		call.store()
	}
	n.expect("b").store()
	must(t, errorOf(t, good))
	failsWith(t, errorOf(t, bad), "INVALID_ARGUMENT", NotApplied)
}
