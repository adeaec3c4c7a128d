package seriatim

import (
	"context"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const batchMessagesMax = 10_000

// RunBatch calls the handler with up to size messages of any groups, at most 10,000, until ctx
// ends. It takes what has arrived, and never waits to fill a batch. Each group's messages are in
// order, and no two handlers have the same group.
//
// After an error, a panic, or a message that can't be decoded, the handler gets each half of the
// batch. Only a message that fails alone counts a failure. So the handler must be atomic or
// idempotent. Its context ends when the batch is lost, and its result then settles nothing.
//
// It runs a [Subscription.MultiGroupWorker], as [Worker.Run] describes.
func (s *Subscription[T]) RunBatch(
	ctx context.Context, size int, options WorkerOptions,
	handler func(ctx context.Context, messages []Delivery[T]) error,
) error {
	return s.MultiGroupWorker(size, options, handler).Run(ctx)
}

// MultiGroupWorker gives the worker of [Subscription.RunBatch], for its status, for [Worker.Start]
// or for a test. Its concurrency counts batches.
func (s *Subscription[T]) MultiGroupWorker(
	size int, options WorkerOptions, handler func(ctx context.Context, messages []Delivery[T]) error,
) *Worker {
	w := s.plainWorker(options, 1, handler != nil, func(ctx context.Context, in *invocation) error {
		messages, err := s.deliveries(partsOf(in.task))
		if err != nil {
			return undecodable(err, Reject)
		}
		return handler(ctx, messages)
	})
	w.batch = toCount(size)
	if size < 1 || size > batchMessagesMax {
		w.invalid = refusal(ErrInvalidArgument, "the size of a batch is %d, not 1 to 10,000", size)
	}
	return w
}

func (s *subscription[T]) deliveries(parts []*pb.Task) ([]Delivery[T], error) {
	deliveries := make([]Delivery[T], 0, messageCount(parts))
	for _, part := range parts {
		in := whole(part)
		for at := range part.Messages {
			deliveries = append(deliveries, Delivery[T]{Attempt: int(part.Attempt), Token: in.token()})
			if err := s.fillRecord(&deliveries[len(deliveries)-1].Record, in, at); err != nil {
				return nil, err
			}
		}
	}
	return deliveries, nil
}
