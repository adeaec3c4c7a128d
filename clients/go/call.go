package seriatim

import (
	"context"
	"fmt"
)

// ReplyError says that the message of a call is stored, but the call has failed. Don't send it
// again under another id. Repeat the call with the same id, or pass Stored to [Steps.AwaitReply].
//
// Its code says what becomes of the message:
//   - [ErrDeadline], [ErrGroupBlocked], [ErrCanceled], [ErrClosed]: it can still be handled.
//   - [ErrCanceled] with [ReplyError.MessageCanceled]: it will never be handled.
//   - [ErrNoReply]: it is settled, and has no reply. See [ReplyError.StepOutcome].
//   - [ErrDecode]: it was handled, but its reply can't be decoded.
//   - [ErrRefused]: its step has refused it, and [ReplyError.Refusal] says why.
type ReplyError struct {
	Stored SendResult
	Err    *Error
}

// Error names the message, and gives the text of Err.
func (e *ReplyError) Error() string {
	return fmt.Sprintf("message %d of group %q was stored: %v", e.Stored.Sequence, e.Stored.Group, e.Err)
}

// Unwrap gives Err.
func (e *ReplyError) Unwrap() error { return e.Err }

// Reason says why the group has failed, was postponed or is paused. It can be the handler's error
// about another caller's message, so never show it to a visitor. It is empty if there is none, or
// if the client has no right to explain the group.
func (e *ReplyError) Reason() string { return e.Err.answer.GetReason() }

// Refusal gives the reply with which a step has refused the call, such as an entity's envelope with
// its field `refusal`. It is nil unless the code is [ErrRefused].
func (e *ReplyError) Refusal() []byte { return e.Err.answer.GetReply() }

// MessageCanceled tells a [Steps.Cancel] of the message from the end of the caller's own context.
// Both have the code [ErrCanceled].
func (e *ReplyError) MessageCanceled() bool { return Code(e.Err.answer.GetCode()) == ErrCanceled }

// StepOutcome says whether the step of a message has taken effect.
type StepOutcome string

// The outcomes of a step.
const (
	StepCommitted    StepOutcome = "committed"     // It refused, gave no reply, or the reply has expired.
	StepNotCommitted StepOutcome = "not-committed" // For example, the message was skipped.
	StepUnknown      StepOutcome = "unknown"
)

// StepOutcome is for [ErrNoReply], [ErrRefused] and a cancelled message. After any other error, it
// gives [StepUnknown].
func (e *ReplyError) StepOutcome() StepOutcome {
	if e.Err.Code == ErrRefused {
		return StepCommitted
	}
	outcome := StepOutcome(e.Err.answer.GetStepOutcome())
	if outcome == StepCommitted || outcome == StepNotCommitted {
		return outcome
	}
	return StepUnknown
}

// Call sends a message, and waits for the reply of its step. It takes at most 30 s if the context
// has no deadline. A call fails alone and never halts its group, so strangers can share a client.
// To keep its order with other pending sends, pass [Ordered].
//
// If the context ends before the message has left, the call is not applied. To repeat a call whose
// outcome is unknown, give it [WithID]: your own id, or the error's CallID. A repeat stores
// nothing, and gets the first reply. If the message is stored, the error is a [*ReplyError].
//
// A call with the context of a running step fails with [ErrInvalidArgument]. Use [Topic.Emit].
func (s *Steps[T, S, R]) Call(
	ctx context.Context, group string, value T, options ...SendOption,
) (reply R, err error) {
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	ctx, end := s.trace(ctx, "call")
	defer func() { end(err) }()
	f, err := s.EnqueueCall(ctx, group, value, options...)
	if err != nil {
		return reply, err
	}
	results, err := f.Results(ctx)
	if err != nil {
		return reply, err
	}
	reply, failure := s.awaitReply(ctx, results[0])
	if failure != nil {
		failure.CallID = f.id
		return reply, &ReplyError{Stored: results[0], Err: failure}
	}
	return reply, nil
}

// EnqueueCall is the first half of [Steps.Call], for many calls at once. It checks that the
// subscription can reply, and enqueues the message. Pass the future's result to [Steps.AwaitReply].
// The context covers the send, so keep it until the future is done.
func (s *Steps[T, S, R]) EnqueueCall(
	ctx context.Context, group string, value T, options ...SendOption,
) (*Future, error) {
	if isInStep(ctx) {
		return nil, refusal(ErrInvalidArgument, "a step can't make a call, because each of its attempts "+
			"would call again; use Topic.Emit to send the message with the step")
	}
	if err := s.checkNames(); err != nil {
		return nil, err
	}
	if err := s.replyWaits().check(ctx); err != nil {
		return nil, err
	}
	return s.topic.submitValues(ctx, formCall, group, []T{value}, options)
}

// AwaitReply waits for the reply to a stored message, and never sends. It takes at most 30 s if the
// context has no deadline. Its error is a [*ReplyError], unless stored describes no stored message.
func (s *Steps[T, S, R]) AwaitReply(ctx context.Context, stored SendResult) (reply R, err error) {
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	ctx, end := s.trace(ctx, "reply")
	defer func() { end(err) }()
	reply, failure := s.awaitReply(ctx, stored)
	switch {
	case failure == nil:
		return reply, nil
	case failure.Code == ErrInvalidArgument, failure.Code == ErrInvalidRequest:
		return reply, failure.with(NotApplied)
	}
	return reply, &ReplyError{Stored: stored, Err: failure}
}

func (s *Steps[T, S, R]) awaitReply(ctx context.Context, stored SendResult) (R, *Error) {
	var reply R
	if err := s.checkNames(); err != nil {
		return reply, asError(err)
	}
	data, err := s.replyWaits().wait(ctx, stored)
	if err == nil {
		reply, err = decode(s.replies, "reply", data)
	}
	if err != nil {
		return reply, asError(err).with(Unknown)
	}
	return reply, nil
}

func (s *Steps[T, S, R]) replyWaits() *replyWaits {
	return s.topic.client.replyWaits(subscriptionKey{s.topic.name, s.name})
}

func (s *Steps[T, S, R]) trace(ctx context.Context, operation string) (context.Context, func(error)) {
	if tracer := s.topic.client.tracer; tracer != nil {
		return tracer.StartCall(ctx, operation, s.topic.name, s.name)
	}
	return ctx, func(error) {}
}
