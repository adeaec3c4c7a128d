package seriatim

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
)

// CallError says that the message of a call is stored, but the caller has no reply. Don't send it
// again under another id. Repeat the call with the same id, or pass Stored to [Steps.AwaitReply].
//
// Its code says what becomes of the message:
//   - [ErrDeadline], [ErrGroupBlocked], [ErrCancelled], [ErrClosed]: it can still be handled.
//   - [ErrNoReply]: it is settled, and has no reply.
//   - [ErrInvalidMessage]: it was handled, but its reply can't be decoded.
type CallError struct {
	Stored SendResult
	Err    *Error
}

// Error names the message and the reason.
func (e *CallError) Error() string {
	return fmt.Sprintf("message %d of group %q is stored: %v", e.Stored.Sequence, e.Stored.Group, e.Err)
}

// Unwrap gives the reason.
func (e *CallError) Unwrap() error { return e.Err }

// Call sends a message, and waits for the reply of its step. It takes at most 30 s if the context
// has no deadline. The message keeps its order with the topic's other sends.
//
// Give it [WithID], so that you can repeat a call whose outcome is unknown. A repeat stores
// nothing, and gets the first reply. If the message is stored, the error is a [*CallError].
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
	return s.awaitReply(ctx, results[0])
}

// EnqueueCall is the first half of [Steps.Call], for many calls in a certain order. It checks that
// the subscription can reply, and enqueues the message. Pass the future's result to
// [Steps.AwaitReply].
func (s *Steps[T, S, R]) EnqueueCall(
	ctx context.Context, group string, value T, options ...SendOption,
) (*Future, error) {
	if err := s.replyWaits().check(ctx); err != nil {
		return nil, err
	}
	options = slices.Concat([]SendOption{WithID(rand.Text())}, options) // The caller's id replaces it.
	return s.topic.Enqueue(ctx, group, value, options...)
}

// AwaitReply waits for the reply to a stored message, and never sends. It takes at most 30 s if the
// context has no deadline. Its error is a [*CallError].
func (s *Steps[T, S, R]) AwaitReply(ctx context.Context, stored SendResult) (reply R, err error) {
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	ctx, end := s.trace(ctx, "reply")
	defer func() { end(err) }()
	return s.awaitReply(ctx, stored)
}

func (s *Steps[T, S, R]) awaitReply(ctx context.Context, stored SendResult) (reply R, err error) {
	data, err := s.replyWaits().wait(ctx, stored)
	if err == nil {
		reply, err = decode(s.replies, "reply", data)
	}
	if err != nil {
		return reply, &CallError{Stored: stored, Err: asError(err).with(Unknown)}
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
