package seriatim

import (
	"context"
	"slices"
	"sync"
)

// readProgress keeps each group in order in a read of several partitions: a response waits until
// the partitions with its groups' earlier messages are handed out that far.
type readProgress struct {
	only []uint32 // The partitions of the read. Empty: all.

	mu         sync.Mutex
	partitions map[uint32]partitionProgress
	isComplete bool          // No further partition begins.
	changed    chan struct{} // Nil unless somebody waits. Closed at the next change.
}

type partitionProgress struct {
	nextOffset uint64
	hasEnded   bool
}

func newReadProgress(only []uint32) *readProgress {
	return &readProgress{only: only, partitions: map[uint32]partitionProgress{}}
}

func (p *readProgress) advance(partition uint32, nextOffset uint64) {
	p.change(func() { p.partitions[partition] = partitionProgress{nextOffset: nextOffset} })
}

func (p *readProgress) end(partition uint32) {
	p.change(func() { p.partitions[partition] = partitionProgress{p.partitions[partition].nextOffset, true} })
}

func (p *readProgress) endSearch() { p.change(func() { p.isComplete = true }) }

func (p *readProgress) change(apply func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	apply()
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// awaitEarlier gives false if the context ends, or if the read never gets to the earlier messages.
// They were then stored after the read began, and so were those of the part.
func (p *readProgress) awaitEarlier(ctx context.Context, part fetchedPart) bool {
	for i, partition := range part.afterPartitions {
		if len(p.only) > 0 && !slices.Contains(p.only, partition) {
			continue
		}
		for {
			isReached, changed := p.watch(partition, valueAt(part.afterOffsets, i))
			if isReached {
				break
			}
			if changed == nil || !await(ctx, changed) {
				return false
			}
		}
	}
	return true
}

// watch gives a channel only if the partition can still reach the offset.
func (p *readProgress) watch(partition uint32, offset uint64) (isReached bool, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	progress, hasBegun := p.partitions[partition]
	switch {
	case progress.nextOffset >= offset:
		return true, nil
	case progress.hasEnded, !hasBegun && p.isComplete:
		return false, nil
	case p.changed == nil:
		p.changed = make(chan struct{})
	}
	return false, p.changed
}
