package seriatim

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"time"
)

// ReadOptions says what to read. It needs exactly one of Group, AllGroups and Partitions, so that a
// name that is empty by mistake does not give everybody's messages.
type ReadOptions struct {
	// Group limits the read to one group.
	Group string

	// AllGroups reads the whole topic.
	AllGroups bool

	// Partitions reads all groups of these partitions.
	Partitions []uint32

	// From is where the read begins. [FromAfter] and [FromLast] need a Group.
	From StartPosition
}

// Read gives the stored messages up to the present end. It needs no subscription, and settles
// nothing. The messages of each group come in their order, also after moves.
//
// After a broken stream the read goes on, without a gap or a repeat. It gives up when the context
// ends, or after 30 s of failures if the context has no deadline.
//
// It fails with [ErrReadReset] if the messages that you have are not the stored history any more,
// and with [ErrOffsetOutOfRange] if messages were removed before you have read them. A read from
// the start, a time or the last messages begins with what is still stored. [Topic.ReadEvents]
// reports both cases of a group, and goes on.
//
// A message that can't be decoded comes with [ErrDecode] and without its value, and the
// loop can go on. After any other error the read ends.
func (t *Topic[T]) Read(ctx context.Context, options ReadOptions) iter.Seq2[Record[T], error] {
	return t.read(ctx, options, false)
}

// Follow is like [Topic.Read], but then waits for new messages. It waits for an unavailable cluster
// too. Leave the loop to end it. If the context ends, the loop gets that error last.
//
// A client stays with its cluster. If only another one answers, as after a restore, the read ends
// with [ErrNewCluster] or [ErrWrongCluster]. Continue from the last position with a new client.
func (t *Topic[T]) Follow(ctx context.Context, options ReadOptions) iter.Seq2[Record[T], error] {
	return t.read(ctx, options, true)
}

func (t *Topic[T]) read(ctx context.Context, options ReadOptions, follows bool) iter.Seq2[Record[T], error] {
	return func(yield func(Record[T], error) bool) {
		read := topicRead{client: t.client, topic: t.name, ReadOptions: options, follows: follows}
		err := read.run(ctx, func(batch []fetched) bool {
			for _, m := range batch {
				if !yield(t.recordOf(m)) {
					return false
				}
			}
			return true
		})
		if err != nil {
			yield(Record[T]{}, err)
		}
	}
}

func (t *Topic[T]) recordOf(m fetched) (Record[T], error) {
	record := Record[T]{
		Partition:  m.partition,
		Offset:     m.offset,
		Sequence:   m.sequence,
		RouteEpoch: m.routeEpoch,
		Timestamp:  time.UnixMilli(m.timestampMs),
		history:    m.history,
	}
	err := record.fill(t.codec, m.Message)
	return record, err
}

// topicRead is one read, of a group or of several partitions.
type topicRead struct {
	ReadOptions
	client      *Client
	topic       string
	follows     bool
	givesEvents bool
}

// run gives nil at the end of the read, or when yield returns false.
func (r topicRead) run(ctx context.Context, yield func([]fetched) bool) error {
	kind := r.From.kind
	readsAll := r.AllGroups || len(r.Partitions) > 0
	switch {
	case r.topic == "":
		return refusal(ErrInvalidArgument, "the topic has no name")
	case r.Group != "" && readsAll, r.AllGroups && len(r.Partitions) > 0:
		return refusal(ErrInvalidArgument, "give only one of Group, AllGroups and Partitions")
	case r.Group == "" && !readsAll:
		return refusal(ErrInvalidArgument, "a read needs a Group, AllGroups or Partitions")
	case r.Group == "" && (kind == startAfter || kind == startLast):
		return refusal(ErrInvalidArgument, "FromAfter and FromLast need a group")
	case kind == startOffset && len(r.Partitions) == 0:
		return refusal(ErrInvalidArgument, "FromOffset needs partitions")
	case kind == startMalformed:
		return refusal(ErrInvalidArgument, "a read can't begin at %.100q", r.From.text)
	case kind == startOffset && r.From.text != "" && !r.readsPartitionOf(r.From.text):
		return refusal(ErrInvalidArgument, "the position %s needs its partition, and no other", r.From.text)
	case r.Group != "":
		return r.fetcher(0, r.From).run(ctx, yield)
	}
	return r.mergePartitions(ctx, yield)
}

func (r topicRead) readsPartitionOf(position string) bool {
	return len(r.Partitions) == 1 && strings.HasPrefix(position, fmt.Sprintf("p%d:", r.Partitions[0]))
}

func (r topicRead) fetcher(partition uint32, from StartPosition) *fetcher {
	return &fetcher{
		transport:   r.client.transport,
		topic:       r.topic,
		group:       r.Group,
		follows:     r.follows,
		from:        from,
		partition:   partition,
		givesEvents: r.givesEvents,
	}
}
