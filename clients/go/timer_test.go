package seriatim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
)

func TestASendWithTimersHasItsOwnRunAndARetryRepeatsIt(t *testing.T) {
	n := startNode(t)
	p, value := n.producer(ProducerConfig{}), []byte("late")
	send(t, p, "a1")
	first := n.expect("a1")
	send(t, p, "a2")
	_, err := p.Send("t", messages("a3", "a4"), SetTimer(Timer{Name: "x", After: 1, Value: value}), CancelTimer("y"))
	must(t, err)
	_, err = p.SendTimers("t", "a", CancelTimer("x"))
	must(t, err)
	last := send(t, p, "a5")
	value[0] = 'g'
	first.store()
	n.expect("a2").store()
	lost := n.expect("a3", "a4")
	set := lost.Timers[0]
	equal(t, []any{set.AfterMs, string(set.Message.Value), set.TimersOnly, lost.Timers[1].Cancel}, []any{uint64(1), "late", false, true})
	lost.end <- errProxy
	retry := n.expect("a3", "a4")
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

func TestScheduleGivesTheNameThatCancelsItsTimer(t *testing.T) {
	n := startNode(t)
	p, ended := n.producer(ProducerConfig{}), make(chan error)
	go func() {
		name, _ := p.Schedule(t.Context(), "t", "a", Timer{At: time.Unix(1e9, 1)})
		ended <- p.CancelTimer(t.Context(), "t", "a", name)
	}()
	set := n.expect("")
	equal(t, []any{set.Timers[0].AtMs, set.Timers[0].TimersOnly}, []any{uint64(1e12 + 1), true})
	set.store()
	cancel := n.expect("")
	change := cancel.Timers[0]
	equal(t, []any{change.Name, change.Cancel, change.TimersOnly}, []any{set.Timers[0].Name, true, true})
	cancel.store()
	must(t, receive(t, ended))
}

func TestSendRefusesABadTimerAtOnce(t *testing.T) {
	p := startNode(t).producer(ProducerConfig{})
	for _, timer := range []Timer{
		{After: 1}, {Name: strings.Repeat("ü", 65), After: 1}, {Name: "x"}, {Name: "x", After: -1},
		{Name: "x", After: timerDelayMax + 1}, {Name: "x", After: 1, At: time.Now()},
		{Name: "x", At: time.UnixMilli(2e9)}, {Name: "x", At: time.Unix(2e12, 0)},
	} {
		_, err := p.SendTimers("t", "a", SetTimer(timer))
		failsWith(t, err, "INVALID_TIMER", NotApplied)
	}
	_, err := p.SendTimers("t", "a", SetTimer(Timer{Name: "x", After: 1, Value: make([]byte, timerBytesMax)}))
	failsWith(t, err, "MESSAGE_TOO_LARGE", NotApplied)
	_, err = p.SendTimers("t", "a")
	failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
	_, err = p.Send("t", messages("a", "b"), CancelTimer("x"))
	failsWith(t, err, "INVALID_ARGUMENT", NotApplied)
}

func TestAnUnsupportedRunDoesNotFailTheOtherGroupsOfItsRequest(t *testing.T) {
	n := startNode(t)
	n.serve(func(call *produceCall) {
		if slices.Contains(call.values(), "a") {
			call.refuse(codes.Unimplemented, "UNSUPPORTED")
		} else {
			call.store()
		}
	})
	receipts, _ := n.producer(ProducerConfig{}).SendOrderedMessages(t.Context(), "t", messages("a", "b"))
	failsWith(t, receipts[0].Err, "UNSUPPORTED", NotApplied)
	must(t, receipts[1].Err)
}

func TestTheRetryOfAPlaceholderIsLateEvenWithoutRetention(t *testing.T) {
	n := startNode(t)
	p := n.producer(ProducerConfig{})
	_, err := p.SendTimers("t", "a", CancelTimer("x"))
	must(t, err)
	lost := n.expect("")
	backdate(p, 5*time.Minute)
	lost.end <- errProxy
	equal(t, n.expect("").RunExpectedSequences, []uint64{neverSequence})
}
