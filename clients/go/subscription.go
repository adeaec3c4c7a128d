package seriatim

import "context"

// Subscription is the handle of a subscription without steps. For one with steps, see [NewSteps].
type Subscription[T any] struct {
	subscription[T]
}

// subscription has what Subscription and Steps share.
type subscription[T any] struct {
	topic    *Topic[T]
	name     string
	hasSteps bool
}

// Delivery is a message that a handler gets.
type Delivery[T any] struct {
	Record[T]
	Attempt int          // 1 for the first delivery, and higher after failures.
	Token   FencingToken // Of the worker's lease of the group.
}

// Batch has the next messages of one group, in order.
type Batch[T any] struct {
	Group    string
	Messages []Record[T]
	Attempt  int          // Of the first message. A batch with a higher attempt has one message.
	Token    FencingToken // Of the worker's lease of the group.

	// Done is for the handler: count the finished messages here. Its error is then about the next
	// one. After an error with Done at 0, the messages come again one by one.
	Done int
}

// Subscription gives the handle of a subscription. It makes no call; [Subscription.Create] creates
// the subscription.
func (t *Topic[T]) Subscription(name string) *Subscription[T] {
	return &Subscription[T]{subscription[T]{topic: t, name: name}}
}

// Name gives the subscription's name.
func (s *subscription[T]) Name() string { return s.name }

func (s *subscription[T]) checkNames() error {
	if s.name == "" {
		return refusal(ErrInvalidArgument, "the subscription has no name")
	}
	return s.topic.checkName()
}

// Worker gives a worker that calls the handler for one message at a time in each group. Run it with
// [Worker.Run] or [Worker.Start].
//
// When the handler returns nil, the message is done. After an error or a panic it comes again; see
// [Reject] and [Postpone] for other ends. A message that can't be decoded is rejected. The
// handler's context ends at its return, when the worker has lost the group, or at a
// [Subscription.Cancel].
//
// If the subscription has steps, the worker ends with [ErrInvalidArgument] at its first task, and
// handles nothing.
func (s *Subscription[T]) Worker(
	options WorkerOptions, handler func(ctx context.Context, message *Delivery[T]) error,
) *Worker {
	return s.plainWorker(options, 1, handler != nil, func(ctx context.Context, in *invocation) error {
		delivery, err := s.delivery(in)
		if err != nil {
			return undecodable(err, Reject)
		}
		return handler(ctx, delivery)
	})
}

// BatchWorker is like [Subscription.Worker], but the handler gets up to size messages of a group,
// at most 1,024. The worker does not wait to fill a batch.
func (s *Subscription[T]) BatchWorker(
	size int, options WorkerOptions, handler func(ctx context.Context, batch *Batch[T]) error,
) *Worker {
	return s.plainWorker(options, size, handler != nil, func(ctx context.Context, in *invocation) error {
		batch, decodeErr := s.batch(in)
		count := len(batch.Messages)
		if count == 0 {
			return undecodable(decodeErr, Reject)
		}
		// Also after a panic. The handler's error is never about a message that it did not get.
		defer func() { in.done = max(in.done, min(batch.Done, count-1)) }()
		if err := handler(ctx, batch); err != nil || decodeErr == nil {
			return err
		}
		in.done = count
		return undecodable(decodeErr, Reject)
	})
}

func (s *Subscription[T]) plainWorker(
	options WorkerOptions, size int, hasHandler bool, invoke invoker,
) *Worker {
	w := s.newWorker(options, size, hasHandler, invoke)
	w.refusesSteps = true
	return w
}

func (s *subscription[T]) newWorker(
	options WorkerOptions, size int, hasHandler bool, invoke invoker,
) *Worker {
	w := s.topic.client.newWorker(WorkerConfig{
		Topic:           s.topic.name,
		Subscription:    s.name,
		Name:            options.Name,
		Concurrency:     toCount(options.Concurrency),
		MessagesPerTask: toCount(size),
		TaskTimeout:     options.TaskTimeout,
	}, options.StopTimeout, invoke)
	if !hasHandler || size < 1 || size > workerCountMax ||
		options.Concurrency < 0 || options.Concurrency > workerCountMax {
		w.invalid = refusal(ErrInvalidArgument,
			"a worker needs a handler, a concurrency up to 1,024, and a batch size from 1 to 1,024")
	}
	return w
}

// workerCountMax limits a worker's concurrency, and the size of its batches.
const workerCountMax = 1024

func (s *subscription[T]) delivery(in *invocation) (*Delivery[T], error) {
	delivery := &Delivery[T]{Attempt: int(in.task.Attempt), Token: in.token()}
	return delivery, s.fillRecord(&delivery.Record, in, in.from)
}

// batch gives the messages before the first one that can't be decoded, and that one's error.
func (s *subscription[T]) batch(in *invocation) (*Batch[T], error) {
	batch := &Batch[T]{Group: in.task.Group, Attempt: int(in.task.Attempt), Token: in.token()}
	batch.Messages = make([]Record[T], in.to-in.from)
	for i := range batch.Messages {
		if err := s.fillRecord(&batch.Messages[i], in, in.from+i); err != nil {
			batch.Messages = batch.Messages[:i]
			return batch, err
		}
	}
	return batch, nil
}

func (s *subscription[T]) fillRecord(record *Record[T], in *invocation, at int) error {
	record.place(in.task, at)
	return record.fill(s.topic.codec, in.task.Messages[at])
}
