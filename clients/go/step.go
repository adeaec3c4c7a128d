package seriatim

import (
	"cmp"
	"context"
	"slices"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Step collects what one call of a handler does. Each method copies its arguments. If one of them
// is invalid or can't be encoded, the step fails when the handler returns.
//
// A step is valid only during its handler, and only for one goroutine at a time.
type Step[T, S, R any] struct {
	steps    *Steps[T, S, R]
	state    S
	hasState bool
	wasRead  bool
	reading  *stateReading[S] // Nil: the new state has nothing to keep.
	effects  pb.Effects
	err      error // The first one.
}

// Emitter is any [*Step]. See [Topic.Emit].
type Emitter interface {
	emit(topic string, message Message, err error)
}

func (s *Steps[T, S, R]) newStep(in *invocation) (*Step[T, S, R], error) {
	step := &Step[T, S, R]{steps: s, hasState: len(in.task.State) > 0}
	if !step.hasState {
		return step, nil
	}
	var err error
	if step.state, step.reading, err = readState(s.states, in.task.State); err != nil {
		return nil, decodeError("state", err)
	}
	return step, nil
}

// State gives the group's state. If it has none, the state is the zero value and ok is false. A
// change counts only after [Step.SetState].
func (s *Step[T, S, R]) State() (state S, ok bool) {
	s.wasRead = true
	return s.state, s.hasState
}

// SetState sets the group's state, up to 64 KiB. A state whose encoding is empty counts as none.
//
// A JSON state keeps the stored fields that S does not declare, so an old worker does not erase what
// a newer one has added. If it is unclear to which record such a field belongs, the step fails.
func (s *Step[T, S, R]) SetState(state S) {
	data, err := encodeState(s.steps.states, state)
	if !s.accepts(err) {
		return
	}
	s.state, s.hasState = state, len(data) > 0
	s.effects.State, s.effects.ClearsState = slices.Clone(data), len(data) == 0
}

// ReplaceState is like [Step.SetState], but stores exactly this value. It drops the unknown fields,
// so use it to migrate a state.
func (s *Step[T, S, R]) ReplaceState(state S) {
	s.reading = nil
	s.SetState(state)
}

// ClearState removes the group's state.
func (s *Step[T, S, R]) ClearState() {
	var none S
	s.state, s.hasState, s.reading = none, false, nil
	s.effects.State, s.effects.ClearsState = nil, true
}

// SetTimer sets or replaces a timer of the group. Its After counts from the Timestamp of the step's
// last message, however late the handler runs.
func (s *Step[T, S, R]) SetTimer(name string, timer Timer[T]) { s.setTimer(name, timer, false) }

// SetSharedTimer is like [Step.SetTimer], but the topic's other subscriptions with steps also get
// the message, and can cancel or replace the timer.
func (s *Step[T, S, R]) SetSharedTimer(name string, timer Timer[T]) { s.setTimer(name, timer, true) }

func (s *Step[T, S, R]) setTimer(name string, timer Timer[T], isShared bool) {
	if change, err := timer.change(s.steps.topic.codec, name); s.accepts(err) {
		change.Shared = isShared
		s.effects.Timers = append(s.effects.Timers, change)
	}
}

// CancelTimer cancels a timer of the group, if there is one.
func (s *Step[T, S, R]) CancelTimer(name string) {
	if s.accepts(checkTimerName(name)) {
		s.effects.Timers = append(s.effects.Timers, &pb.TimerChange{Name: name, Cancel: true})
	}
}

// Reply answers the caller of the step's last message, with up to 64 KiB. A message has at most one
// reply. If nobody has called, the reply does no harm.
func (s *Step[T, S, R]) Reply(reply R) { s.ReplyTo(0, reply) }

// ReplyTo is [Step.Reply] for the message of a batch that has this sequence.
func (s *Step[T, S, R]) ReplyTo(sequence uint64, reply R) {
	if data, err := encode(s.steps.replies, "reply", reply); s.accepts(err) {
		s.effects.Replies = append(s.effects.Replies, &pb.Reply{
			Sequence: sequence, Value: slices.Clone(data),
		})
	}
}

// Emit adds a message for this topic to a step. The broker stores it once, if the step takes
// effect. The step's subscription must have the topic in EmitsTo.
func (t *Topic[T]) Emit(step Emitter, group string, value T) {
	t.EmitWith(step, group, value, EmitOptions{})
}

// EmitOptions has the other parts of an emitted message.
type EmitOptions struct {
	Key     []byte
	Headers map[string]string
}

// EmitWith is [Topic.Emit] for a message with a key or headers.
func (t *Topic[T]) EmitWith(step Emitter, group string, value T, options EmitOptions) {
	data, err := encode(t.codec, "emitted value", value)
	err = cmp.Or(t.checkName(), err)
	step.emit(t.name, Message{Group: group, Key: options.Key, Value: data, Headers: options.Headers}, err)
}

func (s *Step[T, S, R]) emit(topic string, m Message, err error) {
	if !s.accepts(err) || !s.accepts(m.check()) {
		return
	}
	s.effects.Emits = append(s.effects.Emits, &pb.Emit{Topic: topic, Message: &pb.Message{
		MessageGroup: m.Group,
		Key:          slices.Clone(m.Key),
		Value:        slices.Clone(m.Value),
		Headers:      encodeHeaders(m.Headers),
	}})
}

// accepts keeps the first error, and tells whether this is none.
func (s *Step[T, S, R]) accepts(err error) bool {
	if s.err == nil {
		s.err = err
	}
	return err == nil
}

// end gives the error of the handler's call.
func (s *Step[T, S, R]) end(ctx context.Context, in *invocation, handlerErr error) (err error) {
	if handlerErr != nil {
		return handlerErr
	}
	if s.err != nil {
		return s.err
	}
	in.effects = &s.effects
	if s.wasRead && len(s.effects.State) == 0 && s.reading.hasGeneratedValue() {
		s.effects.State = s.reading.read // The next step must see the same value.
	}
	if s.reading != nil && len(s.effects.State) > 0 {
		ctx, cancel := in.job.beforeTimeout(ctx)
		defer cancel()
		s.effects.State, err = s.reading.merge(ctx, s.steps.topic.client.merges, s.effects.State)
	}
	return err
}
