package seriatim

import (
	"context"
	"slices"
	"strings"
	"testing"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const baggageBytes = 1500

type baggageTracer struct{ Tracer }

func (baggageTracer) Inject(_ context.Context, headers map[string]string) {
	headers["baggage"] = strings.Repeat("b", baggageBytes)
}

func (b baggageTracer) StartSend(ctx context.Context, _ string, messages []Message) func([]Receipt) {
	for _, m := range messages {
		b.Inject(ctx, m.Headers)
	}
	return func([]Receipt) {}
}

func TestATraceDoesNotPushAStepOverItsLimits(t *testing.T) {
	timer := []*pb.TimerChange{{Message: &pb.Message{}}}
	emit := []*pb.Emit{{Message: &pb.Message{Value: make([]byte, 1000)}}}
	for effects, isTraced := range map[*pb.Effects]bool{
		{Timers: timer, Emits: emit}:        true,
		{Timers: slices.Repeat(timer, 100)}: false,
		{Emits: slices.Repeat(emit, 1000)}:  false,
	} {
		j := &job{task: &pb.Task{}}
		must(t, j.attachEffects(t.Context(), &invocation{effects: effects}, baggageTracer{}))
		equal(t, strings.Contains(string(j.result.ProtoReflect().GetUnknown()), "baggage"), isTraced)
	}
}

func TestATraceDoesNotMakeABatchTooLarge(t *testing.T) {
	n := startNode(t)
	client := n.client()
	client.tracer = baggageTracer{}
	producer, err := client.NewProducer(t.Context(), ProducerConfig{BufferBytesMax: 2 * baggageBytes})
	must(t, err)
	_, err = producer.Send("t", []Message{{Group: "a"}, {Group: "a"}})
	must(t, err)
}
