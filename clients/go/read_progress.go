package seriatim

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// readProgress keeps each group in order in a read of several partitions: a response waits until
// the partitions with its groups' earlier messages are handed out that far.
type readProgress struct {
	only []uint32 // The partitions of the read. Empty: all.

	mu         sync.Mutex
	partitions map[uint32]*partitionProgress
	isComplete bool          // No further partition begins.
	changed    chan struct{} // Nil unless somebody waits. Closed at the next change.
}

type partitionProgress struct {
	nextOffset uint64
	history    string // Of its last response. Empty before the first one.
	hasEnded   bool
}

// holdEnd says what becomes of a response that has waited.
type holdEnd int

const (
	holdPassed holdEnd = iota // Hand it out.
	holdBeyond                // It was stored after the read began, so its stream ends.
	holdStale                 // Its offsets might not hold any more, so fetch it again.
	holdBroken                // It waits for a stream that has ended in another history.
)

func newReadProgress(only []uint32) *readProgress {
	return &readProgress{only: only, partitions: map[uint32]*partitionProgress{}}
}

func (p *readProgress) begin(partition uint32) {
	p.change(func() { p.partitions[partition] = &partitionProgress{} })
}

// advance notes that a response is handed out. A nil progress ignores it.
func (p *readProgress) advance(partition uint32, response *pb.FetchResponse) {
	if p == nil {
		return
	}
	nextOffset := response.BaseOffset + uint64(len(response.Messages))
	if runs := len(response.RunOffsets); runs > 0 {
		nextOffset = response.RunOffsets[runs-1] + uint64(valueAt(response.RunLengths, runs-1))
	}
	p.change(func() { *p.partitions[partition] = partitionProgress{nextOffset, historyOf(response), false} })
}

func historyOf(response *pb.FetchResponse) string {
	return cmp.Or(response.History, response.Position[strings.LastIndexByte(response.Position, ':')+1:])
}

func (p *readProgress) end(partition uint32) {
	p.change(func() { p.partitions[partition].hasEnded = true })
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

// hold waits for the earlier messages of a response's groups. A nil progress waits for nothing.
func (p *readProgress) hold(ctx context.Context, response *pb.FetchResponse) holdEnd {
	for i, partition := range response.AfterPartitions {
		if p == nil || len(p.only) > 0 && !slices.Contains(p.only, partition) {
			continue
		}
		offset, history := valueAt(response.AfterOffsets, i), historyOf(response)
		end, changed := p.watch(partition, offset, history)
		for changed != nil {
			if !await(ctx, changed) {
				return holdStale
			}
			end, changed = p.watch(partition, offset, history)
		}
		if end != holdPassed {
			return end
		}
	}
	return holdPassed
}

// watch gives a channel in place of an end while the partition can still reach the offset.
func (p *readProgress) watch(partition uint32, offset uint64, history string) (holdEnd, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	progress := cmp.Or(p.partitions[partition], &partitionProgress{hasEnded: p.isComplete})
	isForeign := progress.history != "" && progress.history != history
	switch {
	case progress.nextOffset >= offset:
		return holdPassed, nil
	case isForeign && progress.hasEnded:
		return holdBroken, nil
	case isForeign:
		return holdStale, nil
	case progress.hasEnded:
		return holdBeyond, nil
	case p.changed == nil:
		p.changed = make(chan struct{})
	}
	return holdPassed, p.changed
}
