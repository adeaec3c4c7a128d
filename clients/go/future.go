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

func (r Receipt) hasFailed() bool { return r.Err != nil }

// SendResult describes a stored message. It is plain data, so another process can pass it to
// [Steps.AwaitReply].
type SendResult struct {
	Group      string
	Partition  uint32
	Offset     uint64 // The position in the partition, from 0.
	Sequence   uint64 // The position in the group, from 1.
	RouteEpoch uint64 // See [Position].
	Duplicate  bool   // An earlier send with the same id has stored the message.
}

// Position gives the message's place in its group.
func (r SendResult) Position() Position {
	return Position{RouteEpoch: r.RouteEpoch, Sequence: r.Sequence}
}

// Future is the result of one send. Many goroutines can wait for it.
type Future struct {
	sendOptions
	producer *Producer
	topic    string
	form     sendForm
	done     chan struct{}
	waiters  atomic.Int64 // Callers that will get the result.

	callContext context.Context // Only for a call.
	endTrace    func([]Receipt) // Nil without a tracer.
	countedIn   *lossCount      // While its failure is unseen. The lock of unseenLosses guards it.

	// The producer's lock guards these fields until done is closed.
	deadline    time.Time     // Zero: only callContext limits the time.
	stopWatch   func() bool   // Stops waiting for the end of callContext.
	place       *list.Element // In the producer's list of pending sends.
	receipts    []Receipt
	details     []receiptDetail
	cancels     []CancelResult
	open        int      // Messages without a result.
	failed      []*group // For each message that has failed.
	err         *Error   // Of the whole send. It is set when the send is done.
	runsAlone   bool     // A node has refused a shared run with this send, which might be the cause.
	callerKnows bool     // Its caller was waiting when it failed, so no flush reports it.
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
	if f.form != formAwait { // That caller counts from the start.
		f.waiters.Add(1)
	}
	if !await(ctx, f.done) && f.stopWaiting() {
		last := f.lastError()
		err := contextError(ctx, Unknown, withLastError("the context ended, but the send goes on", last))
		err.Last = last // Not a cause: errors.Is must not match the error of an attempt.
		if f.form == formCall {
			err.CallID = f.id
		}
		return nil, err
	}
	if f.err == nil {
		return f.receipts, nil
	}
	f.producer.client.losses.markSeen(f)
	return f.receipts, f.err
}

// lastError gives the error of the last attempt in a group where the send still waits, or nil.
func (f *Future) lastError() *Error {
	p := f.producer
	p.mu.Lock()
	defer p.mu.Unlock()
	if isClosed(f.done) { // The receipts now belong to the callers.
		return nil
	}
	for i, detail := range f.details {
		if f.receipts[i].Sequence > 0 || f.receipts[i].hasFailed() {
			continue
		}
		if g := p.groups[groupKey{f.topic, detail.group}]; g != nil && g.lastError != nil {
			return g.lastError
		}
	}
	return nil
}

// withLastError adds the error of a send's last attempt to a message, if there is one.
func withLastError(message string, last *Error) string {
	if last == nil {
		return message
	}
	return message + "; its last error: " + last.Error()
}

// stopWaiting tells whether the send goes on. If so, it can't count this caller as told any more.
func (f *Future) stopWaiting() bool {
	p := f.producer
	p.mu.Lock()
	defer p.mu.Unlock()
	if f.form == formCall && f.callContext.Err() != nil {
		p.withdraw(f)
	}
	f.waiters.Add(-1)
	return !isClosed(f.done)
}

// Results waits as [Future.Wait] does, and describes each message. With an error, it describes
// those before the first one that has failed.
func (f *Future) Results(ctx context.Context) ([]SendResult, error) {
	receipts, err := f.Wait(ctx)
	if at := slices.IndexFunc(receipts, Receipt.hasFailed); at >= 0 {
		receipts = receipts[:at]
	}
	if len(receipts) == 0 {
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
	return results, err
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
	at := slices.IndexFunc(f.receipts, Receipt.hasFailed)
	first := asError(f.receipts[at].Err)
	mayBeStored := func(r Receipt) bool { return r.Err == nil || asError(r.Err).Outcome == Unknown }
	if slices.ContainsFunc(f.receipts, mayBeStored) {
		return first.with(Unknown)
	}
	return first
}

// loss counts a send that is done, and has failed.
func (f *Future) loss() LossError {
	loss := LossError{Sends: 1, Messages: len(f.failed), Sample: f.err.forOthers()}
	for _, receipt := range f.receipts {
		if receipt.hasFailed() && asError(receipt.Err).Outcome == Unknown {
			loss.UnknownMessages++
		}
	}
	return loss
}

func (f *Future) hasExpired(now time.Time) bool {
	return !f.deadline.IsZero() && !f.deadline.After(now)
}
