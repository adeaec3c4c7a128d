package seriatim

import (
	"context"
	"iter"

	"seriatim.invalid/seriatim/seriatimadmin"
)

// Steps is the handle of a subscription whose handlers keep a state of type S for each group, and
// answer calls with replies of type R. The broker records all that a [Step] does in one commit with
// the acknowledgement. A handler can run twice for a message, but only one run takes effect.
type Steps[T, S, R any] struct {
	subscription[T]
	states  Codec[S]
	replies Codec[R]
}

// NewSteps gives the handle of a subscription with steps. It makes no call; [Steps.Create] creates
// the subscription. If you need no states or no replies, pass [None] as their codec.
func NewSteps[T, S, R any](topic *Topic[T], name string, states Codec[S], replies Codec[R]) *Steps[T, S, R] {
	return &Steps[T, S, R]{subscription[T]{topic: topic, name: name, hasSteps: true}, states, replies}
}

// KeepUnknownFields gives the handle itself.
//
// Deprecated: Steps always keep unknown fields.
func (s *Steps[T, S, R]) KeepUnknownFields() *Steps[T, S, R] { return s }

// Worker is like [Subscription.Worker]. The step takes effect if the handler returns nil. A group
// whose state can't be decoded is parked.
func (s *Steps[T, S, R]) Worker(
	options WorkerOptions, handler func(ctx context.Context, message *Delivery[T], step *Step[T, S, R]) error,
) *Worker {
	return s.newWorker(options, 1, handler != nil, func(ctx context.Context, in *invocation) error {
		step, err := s.newStep(in)
		if err != nil {
			return undecodable(err, Park)
		}
		delivery, err := s.delivery(in)
		if err != nil {
			return undecodable(err, Reject)
		}
		return step.end(ctx, in, handler(ctx, delivery, step))
	})
}

// BatchWorker is like [Steps.Worker], but one step has up to size messages of a group. It takes
// effect as a whole, so the batch's field Done has no meaning.
func (s *Steps[T, S, R]) BatchWorker(
	size int, options WorkerOptions,
	handler func(ctx context.Context, batch *Batch[T], step *Step[T, S, R]) error,
) *Worker {
	return s.newWorker(options, size, handler != nil, func(ctx context.Context, in *invocation) error {
		step, err := s.newStep(in)
		if err != nil {
			return undecodable(err, Park)
		}
		batch, err := s.batch(in)
		if err != nil {
			return undecodable(err, Reject) // Several messages first come again one by one.
		}
		return step.end(ctx, in, handler(ctx, batch, step))
	})
}

// State gives the committed state of a group. The result ok is false if the group has none.
func (s *Steps[T, S, R]) State(ctx context.Context, group string) (state S, ok bool, err error) {
	request := seriatimadmin.GetStateRequest{Topic: s.topic.name, Name: s.name, Group: group}
	response, err := s.admin().GetState(ctx, request)
	if err != nil || len(response.State) == 0 {
		return state, false, err
	}
	state, err = decode(s.states, "state", response.State)
	return state, err == nil, err
}

// StateEntry is the committed state of one group.
type StateEntry[S any] struct {
	Group string
	State S
}

// States lists the states of the groups whose names begin with the prefix. The list has no order,
// and is no snapshot. An error that comes with a group concerns only that state, so the loop can go
// on. After any other error the list ends. If groups move meanwhile, that is [ErrReadReset].
func (s *Steps[T, S, R]) States(ctx context.Context, prefix string) iter.Seq2[StateEntry[S], error] {
	return func(yield func(StateEntry[S], error) bool) {
		request := seriatimadmin.ListStatesRequest{Topic: s.topic.name, Name: s.name, Prefix: prefix}
		for {
			page, err := s.admin().ListStates(ctx, request)
			if err != nil {
				yield(StateEntry[S]{}, err)
				return
			}
			for _, listed := range page.States {
				if !yield(s.stateEntry(listed)) {
					return
				}
			}
			if page.NextCursor == "" {
				return
			}
			request.Cursor = page.NextCursor
		}
	}
}

func (s *Steps[T, S, R]) stateEntry(listed seriatimadmin.ListedState) (StateEntry[S], error) {
	if listed.Code != "" {
		err := refusal(Code(listed.Code), "no replica can read the state of %q", listed.Group)
		return StateEntry[S]{Group: listed.Group}, err
	}
	state, err := decode(s.states, "state", listed.State)
	return StateEntry[S]{listed.Group, state}, err
}

// StateCorrection is a state that an operator sets.
type StateCorrection[S any] struct {
	State S
	Clear bool // Removes the state, in place of setting it.

	// HeadSequence comes from the group's explanation. Give it if the new state is derived from the
	// old one, so that it overwrites no later step.
	HeadSequence uint64

	Audit Audit
}

// CorrectState changes the state of a group from outside a step. A parked group stays parked. It
// keeps unknown fields as [Step.SetState] does, unless S can't read the stored state.
func (s *Steps[T, S, R]) CorrectState(
	ctx context.Context, group string, correction StateCorrection[S],
) error {
	if correction.Clear && !isZero(correction.State) {
		return refusal(ErrInvalidArgument, "a correction has a State or Clear, not both")
	}
	request := seriatimadmin.SetStateRequest{
		Topic:        s.topic.name,
		Name:         s.name,
		Group:        group,
		HeadSequence: correction.HeadSequence,
		Who:          correction.Audit.Who,
		Why:          correction.Audit.Why,
	}
	var err error
	if !correction.Clear {
		if request.State, err = s.corrected(ctx, group, correction.State); err != nil {
			return err
		}
	}
	_, err = s.admin().SetState(ctx, request)
	return err
}

// StateChoice says what a rewind does to the group's state.
type StateChoice = seriatimadmin.StateChoice

// The choices of a rewind.
const (
	RewindKeepState  = seriatimadmin.StateChoiceKeep
	RewindClearState = seriatimadmin.StateChoiceClear
)

// Rewind delivers a group's messages again from this sequence on, and gives their number. Their
// steps emit again too.
func (s *Steps[T, S, R]) Rewind(
	ctx context.Context, group string, sequence uint64, state StateChoice, audit Audit,
) (uint64, error) {
	return s.rewind(ctx, group, sequence, state, audit)
}
