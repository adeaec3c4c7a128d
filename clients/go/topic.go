package seriatim

import (
	"cmp"
	"context"
	"slices"
)

// Topic is a topic whose values have the type T. It is only a handle: it costs nothing, and many
// goroutines can share it.
type Topic[T any] struct {
	client   *Client
	name     string
	codec    Codec[T]
	producer *Producer // Nil: the client's shared producer.
	invalid  error     // Why the handle can't send.
}

// NewTopic gives the handle of a topic. It makes no call; [Topic.Create] creates the topic.
func NewTopic[T any](client *Client, name string, codec Codec[T]) *Topic[T] {
	return &Topic[T]{client: client, name: name, codec: codec}
}

// Name gives the topic's name.
func (t *Topic[T]) Name() string { return t.name }

func (t *Topic[T]) checkName() error {
	if t.name == "" {
		return refusal(ErrInvalidArgument, "the topic has no name")
	}
	return nil
}

// Via gives a handle that sends with this producer, for example a named one. By default, all topics
// of a client share one producer. Only the sends of one producer keep their order.
func (t *Topic[T]) Via(producer *Producer) *Topic[T] {
	via := &Topic[T]{client: t.client, name: t.name, codec: t.codec, producer: producer}
	if producer == nil {
		via.invalid = refusal(ErrInvalidArgument, "the producer of Via is nil")
	}
	return via
}

// Send stores one message, and waits until it is stored. If the context ends first, the error's
// outcome says whether the send goes on.
func (t *Topic[T]) Send(
	ctx context.Context, group string, value T, options ...SendOption,
) (SendResult, error) {
	results, err := t.SendBatch(ctx, group, []T{value}, options...)
	if err != nil {
		return SendResult{}, err
	}
	return results[0], nil
}

// SendBatch is [Topic.Send] for several messages of one group. Without [WithID], [ExpectSequence]
// or timers, the broker can store only the first ones. Their results then come with the error.
func (t *Topic[T]) SendBatch(
	ctx context.Context, group string, values []T, options ...SendOption,
) ([]SendResult, error) {
	f, err := t.submitValues(ctx, formAwait, group, values, options)
	if err != nil {
		return nil, err
	}
	return f.Results(ctx)
}

// Enqueue gives a message its place in its group, and does not wait until it is stored. It waits
// while the buffer is full: see [Producer.Enqueue]. The client's first send also waits for a node's
// limits. You may drop the future, because [Topic.Flush] and [Client.Close] report the sends
// that have failed.
func (t *Topic[T]) Enqueue(
	ctx context.Context, group string, value T, options ...SendOption,
) (*Future, error) {
	return t.EnqueueBatch(ctx, group, []T{value}, options...)
}

// EnqueueBatch is [Topic.Enqueue] for several messages of one group.
func (t *Topic[T]) EnqueueBatch(
	ctx context.Context, group string, values []T, options ...SendOption,
) (*Future, error) {
	return t.submitValues(ctx, formEnqueue, group, values, options)
}

// Flush is [Producer.Flush] for the sends to this topic, so it neither reports nor hides the losses
// of other topics.
func (t *Topic[T]) Flush(ctx context.Context) error {
	if err := cmp.Or(t.invalid, t.checkName()); err != nil {
		return err
	}
	producer := t.existingProducer()
	if producer == nil {
		return nil
	}
	return producer.client.flush(ctx, lossScope{producer.number, t.name})
}

func (t *Topic[T]) submitValues(
	ctx context.Context, form sendForm, group string, values []T, options []SendOption,
) (*Future, error) {
	messages := make([]Message, len(values))
	for i, value := range values {
		data, err := encode(t.codec, "value", value)
		if err != nil {
			return nil, t.producer.refused(form, t.name, []Message{{Group: group}}, options, err)
		}
		messages[i] = Message{Group: group, Value: data}
	}
	return t.submit(ctx, form, messages, options)
}

// WithTimer gives the option that sets or replaces a timer of the group, in one commit with a send.
// A name has 1 to 128 bytes.
func (t *Topic[T]) WithTimer(name string, timer Timer[T]) SendOption {
	change, err := timer.change(t.codec, name)
	return func(f *Future) {
		if err != nil {
			f.invalid = err
			return
		}
		f.timers = append(f.timers, change)
	}
}

// Schedule sets or replaces a timer without sending a message. It keeps its order with the sends.
func (t *Topic[T]) Schedule(
	ctx context.Context, group, name string, timer Timer[T], options ...SendOption,
) error {
	_, err := t.changeTimer(ctx, group, t.WithTimer(name, timer), options)
	return err
}

// CancelTimer cancels a timer without sending a message. It keeps its order with the sends.
func (t *Topic[T]) CancelTimer(
	ctx context.Context, group, name string, options ...SendOption,
) (CancelResult, error) {
	return t.changeTimer(ctx, group, WithTimerCancel(name), options)
}

// ResumeGroup lets a group take messages again, after a failed send has halted it in the producer.
func (t *Topic[T]) ResumeGroup(group string) {
	if producer := t.existingProducer(); producer != nil {
		producer.ResumeGroup(t.name, group)
	}
}

// HaltedGroups gives the groups that wait for [Topic.ResumeGroup], by name.
func (t *Topic[T]) HaltedGroups() []string {
	if producer := t.existingProducer(); producer != nil {
		return producer.HaltedGroups(t.name)
	}
	return nil
}

// existingProducer gives nil before the first send of the shared producer.
func (t *Topic[T]) existingProducer() *Producer {
	if t.producer != nil {
		return t.producer
	}
	return t.client.existingShared()
}

func (t *Topic[T]) changeTimer(
	ctx context.Context, group string, change SendOption, options []SendOption,
) (CancelResult, error) {
	options = slices.Concat([]SendOption{change, TimersOnly()}, options)
	f, err := t.submit(ctx, formAwait, []Message{{Group: group}}, options)
	if err != nil {
		return CancelUnknown, err
	}
	results, err := f.CancelResults(ctx)
	if err != nil {
		return CancelUnknown, err
	}
	return results[0], nil
}

func (t *Topic[T]) submit(
	ctx context.Context, form sendForm, messages []Message, options []SendOption,
) (*Future, error) {
	if t.invalid != nil {
		return nil, t.invalid
	}
	producer := t.producer
	if producer == nil {
		var err error
		if producer, err = t.client.sharedProducer(ctx); err != nil {
			return nil, err
		}
	}
	return producer.submit(ctx, form, t.name, messages, options)
}
