package seriatim

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// A node allows 2 MiB, and says exactly what is wrong. Far more would end the stream.
const effectsBytesMax, effectsCountMax = 4 << 20, 1024

// A trace leaves out its headers if a message would then be larger than a node allows by default.
const stepTimerBytesMax, emitBytesMax = 2 << 10, 1 << 20

// It leaves out all of them if the step's messages, or its timers, would be too large together.
const stepBytesMax, groupTimersBytesMax = 2 << 20, 128 << 10

const fieldEffects = 6 // Of TaskResult.

func hasEffects(e *pb.Effects) bool {
	return e != nil && (e.ClearsState || len(e.State)+len(e.Emits)+len(e.Timers)+len(e.Replies) > 0)
}

// attachEffects encodes the effects into the job's result. It refuses what would end the stream,
// and the node checks the rest.
func (j *job) attachEffects(ctx context.Context, in *invocation, tracer Tracer) error {
	effects := in.effects
	if in.to-in.from < len(j.task.Messages) && !j.task.CanPark { // The node would not see them.
		return errors.New("the handler has effects, but the subscription has no steps")
	}
	if !j.task.CanPark && len(effects.Replies) > 0 { // Without steps, nobody waits for a reply.
		effects = proto.CloneOf(effects) // Handlers might share them.
		effects.Replies = nil
	}
	if err := checkEffects(effects); err != nil {
		return err
	}
	if tracer != nil {
		if traced := withTrace(ctx, effects, tracer); fitsStep(traced) {
			effects = traced
		}
	}
	wire, err := proto.Marshal(effects)
	if err != nil {
		return fmt.Errorf("the effects can't be encoded: %w", err)
	}
	if len(wire) > effectsBytesMax {
		return fmt.Errorf("the effects have %d bytes, far more than the limit of 2 MiB", len(wire))
	}
	// Protobuf writes an unknown field as it is, so the effects are encoded only once.
	j.result.ProtoReflect().SetUnknown(appendField(nil, fieldEffects, wire))
	j.effectsBytes = len(wire)
	return nil
}

func checkEffects(effects *pb.Effects) error {
	if len(effects.Emits)+len(effects.Timers) > effectsCountMax || len(effects.Replies) > effectsCountMax {
		return fmt.Errorf("a step has at most %d emits and timers, and as many replies", effectsCountMax)
	}
	for _, change := range effects.Timers {
		if change.GetAfterMs() > wireNumberMax || change.GetAtMs() > wireNumberMax {
			return fmt.Errorf("the time of the timer %q is out of range", change.Name)
		}
	}
	for _, reply := range effects.Replies {
		if reply.GetSequence() > wireNumberMax {
			return fmt.Errorf("a reply names the sequence %d, which is not in the step", reply.Sequence)
		}
	}
	for _, m := range messagesOf(effects) {
		if len(m.Headers) > headersMax {
			return fmt.Errorf("an emit or a timer has %d headers, the limit is %d", len(m.Headers),
				headersMax)
		}
	}
	return nil
}

// withTrace gives a copy, since a handler might use one message in many steps.
func withTrace(ctx context.Context, effects *pb.Effects, tracer Tracer) *pb.Effects {
	headers := map[string]string{}
	tracer.Inject(ctx, headers)
	effects = proto.CloneOf(effects)
	const countMax = timerHeadersMax - 1 // A node of 0.2.0 allows no more in a step's timer.
	for _, emit := range effects.Emits {
		if m := emit.GetMessage(); m != nil {
			addMissingHeaders(m, headers, countMax, emitBytesMax)
		}
	}
	for _, change := range effects.Timers {
		if m := change.GetMessage(); m != nil {
			addMissingHeaders(m, headers, countMax, stepTimerBytesMax)
		}
	}
	return effects
}

func fitsStep(effects *pb.Effects) bool {
	return fitGroup(effects.Timers) && proto.Size(effects) <= stepBytesMax
}

func fitGroup(timers []*pb.TimerChange) bool {
	bytes := 0
	for _, change := range timers {
		bytes += proto.Size(change)
	}
	return bytes <= groupTimersBytesMax
}

func messagesOf(effects *pb.Effects) []*pb.Message {
	var messages []*pb.Message
	for _, emit := range effects.Emits {
		if m := emit.GetMessage(); m != nil {
			messages = append(messages, m)
		}
	}
	for _, change := range effects.Timers {
		if m := change.GetMessage(); m != nil {
			messages = append(messages, m)
		}
	}
	return messages
}
