package seriatim

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
)

// A follower of a whole topic looks for new partitions this often.
const partitionLookInterval = 5 * time.Second

// ReadOptions says what to read. It needs one of Group, AllGroups and Partitions, so that a name
// that is empty by mistake does not give everybody's messages.
type ReadOptions struct {
	// Group limits the read to one group. Its messages come in their order, also after moves.
	Group string

	// AllGroups reads the whole topic.
	AllGroups bool

	// Partitions reads all groups of these partitions.
	Partitions []uint32

	// From is where the read begins. [FromAfter] and [FromLast] need a Group.
	From StartPosition
}

// Read gives the stored messages up to the present end. It needs no subscription, and settles
// nothing. Without a Group, only the messages of one partition come in their order.
//
// After a broken stream the read goes on, without a gap or a repeat. It gives up when the context
// ends, or after 30 s of failures if the context has no deadline.
//
// A message that can't be decoded comes with [ErrDecode] and without its value, and the
// loop can go on. After any other error the read ends.
func (t *Topic[T]) Read(ctx context.Context, options ReadOptions) iter.Seq2[Record[T], error] {
	return t.read(ctx, options, false)
}

// Follow is like [Topic.Read], but then waits for new messages. It waits for an unavailable cluster
// too. Leave the loop to end it. If the context ends, the loop gets that error last.
//
// If you keep what you have read, use [Topic.FollowEvents], which says when to drop it.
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
		Missed:     m.missed,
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
	case r.Group != "" && readsAll:
		return refusal(ErrInvalidArgument, "read one group or all groups, not both")
	case r.Group == "" && !readsAll:
		return refusal(ErrInvalidArgument, "a read needs a Group, AllGroups or Partitions")
	case r.Group == "" && (kind == startAfter || kind == startLast):
		return refusal(ErrInvalidArgument, "FromAfter and FromLast need a group")
	case kind == startOffset && len(r.Partitions) == 0:
		return refusal(ErrInvalidArgument, "FromOffset needs partitions")
	case kind == startMalformed:
		return refusal(ErrInvalidArgument, "%.100q is not a position", r.From.text)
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
		asksNotices: r.givesEvents,
	}
}

// mergePartitions reads each partition in a goroutine, and calls yield in the caller's.
func (r topicRead) mergePartitions(caller context.Context, yield func([]fetched) bool) error {
	ctx, cancel := context.WithCancel(caller)
	defer cancel()
	batches, failure := make(chan []fetched), make(chan error, 1)
	var readers sync.WaitGroup
	report := func(err error) {
		if err == nil {
			return
		}
		select {
		case failure <- err:
			cancel()
		default:
		}
	}
	pass := func(batch []fetched) bool {
		select {
		case batches <- batch:
			return true
		case <-ctx.Done():
			report(contextError(ctx, NotApplied, "the context ended before the read"))
			return false
		}
	}
	go func() {
		report(r.findPartitions(ctx, func(partition uint32, from StartPosition) {
			readers.Go(func() { report(r.fetcher(partition, from).run(ctx, pass)) })
		}))
		readers.Wait()
		close(batches)
	}()
	for batch := range batches {
		if !yield(batch) {
			return nil
		}
	}
	select {
	case err := <-failure:
		return err
	default:
		return nil
	}
}

// findPartitions calls begin for each partition. A follower also gets those that are added later.
func (r topicRead) findPartitions(
	ctx context.Context, begin func(partition uint32, from StartPosition),
) error {
	if len(r.Partitions) > 0 {
		for _, partition := range slices.Compact(slices.Sorted(slices.Values(r.Partitions))) {
			begin(partition, r.From)
		}
		return nil
	}
	known, from := uint32(0), r.From
	for {
		description, err := r.client.admin.DescribeTopic(ctx,
			seriatimadmin.DescribeTopicRequest{Name: r.topic})
		if err != nil && (!r.follows || !asError(err).Retryable()) {
			return err
		}
		if err == nil {
			for ; known < uint32(len(description.Partitions)); known++ {
				begin(known, from)
			}
			if from.kind == startLatest {
				from = FromStart() // All messages of a new partition are new.
			}
		}
		if !r.follows {
			return nil
		}
		if !sleep(ctx, partitionLookInterval) {
			return contextError(ctx, NotApplied, "the context has ended")
		}
	}
}
