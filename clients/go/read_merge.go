package seriatim

import (
	"context"
	"slices"
	"sync"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
)

// A follower of a whole topic looks for new partitions this often.
const partitionLookInterval = 5 * time.Second

// mergePartitions reads each partition in a goroutine, and calls yield in the caller's.
func (r topicRead) mergePartitions(caller context.Context, yield func([]fetched) bool) error {
	ctx, cancel := context.WithCancel(caller)
	defer cancel()
	batches, failure := make(chan []fetched), make(chan error, 1)
	progress := newReadProgress(r.Partitions)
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
		case batches <- batch: // It has no buffer, so no later batch can overtake.
			return true
		case <-ctx.Done():
			report(contextError(ctx, NotApplied, "the context ended before the read"))
			return false
		}
	}
	go func() {
		report(r.findPartitions(ctx, func(partition uint32, from StartPosition) {
			f := r.fetcher(partition, from)
			if len(r.Partitions) != 1 {
				f.progress = progress
			}
			progress.begin(partition)
			readers.Go(func() {
				defer progress.end(partition)
				report(f.run(ctx, pass))
			})
		}))
		progress.endSearch()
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
