package seriatim

import (
	"container/list"
	"context"
	"slices"
	"sync/atomic"
	"time"
)

// Receipt says where a message is stored. Its sequence is its position in its group, from 1.
type Receipt struct {
	Partition        uint32
	Offset, Sequence uint64
	Err              error // An *Error if the message has failed.
}

// SendResult describes a stored message. It is plain data, so another process can pass it to
// [Steps.AwaitReply].
type SendResult struct {
	Group      string
	Partition  uint32
	Offset     uint64 // The position in the partition, from 0.
	Sequence   uint64 // The position in the group, from 1.
	RouteEpoch uint64 // See [Position]. It is 0 below feature level 9.
	Duplicate  bool   // An earlier send with the same id has stored the message.
}

// Position gives the message's place in its group.
func (r SendResult) Position() Position { return Position{r.RouteEpoch, r.Sequence} }

// Future is the result of one send. Many goroutines can wait for it.
type Future struct {
	sendOptions
	producer *Producer
	topic    string
	done     chan struct{}
	waiters  atomic.Int64 // Calls of Wait.

	// The producer's lock guards these fields until done is closed.
	deadline  time.Time
	place     *list.Element // In the producer's list of pending sends.
	receipts  []Receipt
	details   []receiptDetail
	cancels   []CancelResult
	open      int            // Messages without a result.
	failed    []*group       // For each message that has failed.
	err       *Error         // Of the whole send. It is set when the send is done.
	traced    chan []Receipt // With a tracer: gets a copy of the receipts.
	lossRound int            // Always guarded. See lossCount.
}

// receiptDetail has what a SendResult adds to a Receipt.
type receiptDetail struct {
	group      string
	routeEpoch uint64
	duplicate  bool
}

// Done gives a channel that is closed when every message has a result.
func (f *Future) Done() <-chan struct{} { return f.done }

// Wait gives a receipt for each message, and the error of the first one that failed. The error is
// NotApplied only if no message is stored. If the context ends first, the send goes on.
func (f *Future) Wait(ctx context.Context) ([]Receipt, error) {
	f.waiters.Add(1)
	await(ctx, f.done)
	f.waiters.Add(-1)
	if !isClosed(f.done) {
		return nil, contextError(ctx, Unknown, "the context ended, but the send goes on")
	}
	if f.err == nil {
		return f.receipts, nil
	}
	f.producer.markSeen(f)
	return f.receipts, f.err
}

// Results waits as [Future.Wait] does, and describes each message if all are stored.
func (f *Future) Results(ctx context.Context) ([]SendResult, error) {
	receipts, err := f.Wait(ctx)
	if err != nil {
		return nil, err
	}
	results := make([]SendResult, len(receipts))
	for i, receipt := range receipts {
		results[i] = SendResult{
			Group:      f.details[i].group,
			Partition:  receipt.Partition,
			Offset:     receipt.Offset,
			Sequence:   receipt.Sequence,
			RouteEpoch: f.details[i].routeEpoch,
			Duplicate:  f.details[i].duplicate,
		}
	}
	return results, nil
}

// CancelResults waits as [Future.Wait] does, and gives one result for each timer option of the
// send. Only a cancel in a send with [TimersOnly] can have another result than [CancelUnknown].
func (f *Future) CancelResults(ctx context.Context) ([]CancelResult, error) {
	if _, err := f.Wait(ctx); err != nil {
		return nil, err
	}
	results := make([]CancelResult, len(f.timers))
	copy(results, f.cancels)
	return results, nil
}

// failure gives the error of a send that is done, and has a failed message.
func (f *Future) failure() *Error {
	at := slices.IndexFunc(f.receipts, func(r Receipt) bool { return r.Err != nil })
	first := asError(f.receipts[at].Err)
	mayBeStored := func(r Receipt) bool { return r.Err == nil || asError(r.Err).Outcome == Unknown }
	if slices.ContainsFunc(f.receipts, mayBeStored) {
		return first.with(Unknown)
	}
	return first
}
