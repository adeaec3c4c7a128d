package seriatim

import (
	"context"
	"iter"
)

// ReadEvent is a message, a reset, a gap, or only a position. The first event says where the read
// has begun.
type ReadEvent[T any] struct {
	// Position lets [FromPosition] continue after this event. Keep the whole text.
	Position string

	// Reset is empty, or says why you must drop all that you have read of the group, or without a
	// Group of the Partition. The read goes on with the oldest stored message.
	Reset ResetReason

	Record    *Record[T] // Nil unless the event is a message.
	Missed    uint64     // Messages of the group just before this event that are not stored any more.
	Partition uint32
}

// ResetReason says why a position does not continue the stored history. A later release can have
// further reasons.
type ResetReason string

// The reasons for a reset.
const (
	ResetDeleted  ResetReason = "deleted"  // The group was deleted.
	ResetEnded    ResetReason = "ended"    // The group has ended.
	ResetReplaced ResetReason = "replaced" // For example by a restore, or by a new topic of that name.
)

// ReadEvents is like [Topic.Read], but reports positions, resets and a group's gaps as events.
func (t *Topic[T]) ReadEvents(ctx context.Context, options ReadOptions) iter.Seq2[ReadEvent[T], error] {
	return t.readEvents(ctx, options, false)
}

// FollowEvents is like [Topic.Follow], but reports positions, resets and a group's gaps as events.
func (t *Topic[T]) FollowEvents(ctx context.Context, options ReadOptions) iter.Seq2[ReadEvent[T], error] {
	return t.readEvents(ctx, options, true)
}

func (t *Topic[T]) readEvents(
	ctx context.Context, options ReadOptions, follows bool,
) iter.Seq2[ReadEvent[T], error] {
	read := topicRead{
		client: t.client, topic: t.name, ReadOptions: options, follows: follows, givesEvents: true,
	}
	return func(yield func(ReadEvent[T], error) bool) {
		err := read.run(ctx, func(batch []fetched) bool {
			for _, m := range batch {
				if !yield(t.eventOf(m)) {
					return false
				}
			}
			return true
		})
		if err != nil {
			yield(ReadEvent[T]{}, err)
		}
	}
}

func (t *Topic[T]) eventOf(m fetched) (ReadEvent[T], error) {
	event := ReadEvent[T]{Position: m.position, Reset: m.reset, Missed: m.missed, Partition: m.partition}
	if m.Message == nil {
		return event, nil
	}
	record, err := t.recordOf(m)
	event.Record = &record
	return event, err
}
