package seriatim

import (
	"context"
	"fmt"
)

// LossError says that sends have failed. Their messages are not stored, or might not be.
type LossError struct {
	Sends    int   // How many sends have failed.
	Messages int   // How many of their messages have failed.
	First    error // The *Error of one of the first.
}

// Error gives the numbers and the first error.
func (e *LossError) Error() string {
	return fmt.Sprintf("%d sends with %d messages have failed, first with %v", e.Sends, e.Messages, e.First)
}

// Unwrap gives the first error.
func (e *LossError) Unwrap() error { return e.First }

// lossCount counts the failed sends that the application has not seen. Each report begins a new
// round. A future is in the count if its lossRound is the present round.
type lossCount struct {
	LossError
	round int
}

func (c *lossCount) add(f *Future) {
	if c.Sends == 0 {
		c.First = f.err
	}
	c.Sends++
	c.Messages += len(f.failed)
	f.lossRound = c.round
}

// markSeen notes that the application has got the error of a send.
func (p *Producer) markSeen(f *Future) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f.lossRound == p.unseen.round {
		p.unseen.Sends--
		p.unseen.Messages -= len(f.failed)
		f.lossRound = 0
	}
}

// Flush waits until each send that is pending now has a result. It returns a [*LossError] if some
// of them have failed, or if earlier sends have failed and no Wait or Flush has reported that. If
// the context ends first, the sends go on.
func (p *Producer) Flush(ctx context.Context) error {
	pending := p.pendingSends()
	if !awaitAll(ctx, pending) {
		return contextError(ctx, Unknown, "the context ended, but the sends go on")
	}
	return p.reportLoss(pending)
}

// Shutdown refuses new sends, waits for the pending ones, and reports lost sends as
// [Producer.Flush] does. When the context ends, the sends that are left fail with [ErrClosed].
func (p *Producer) Shutdown(ctx context.Context) error {
	defer p.cancel()
	pending := p.refuseSends()
	if awaitAll(ctx, pending) {
		p.unfinished.Wait()
		return p.reportLoss(pending)
	}
	gaveUp := refusal(ErrClosed, "the producer was shut down before the send had a result: %w", ctx.Err())
	p.mu.Lock()
	p.failAll(gaveUp)
	p.mu.Unlock()
	return p.reportLoss(pending)
}

// Close refuses new sends, and waits until each pending send has a result or has timed out.
// [Producer.Shutdown] also tells you whether sends were lost.
func (p *Producer) Close() {
	p.refuseSends()
	p.unfinished.Wait()
	p.cancel()
}

// refuseSends closes the producer, and gives the sends that are pending at that moment.
func (p *Producer) refuseSends() []*Future {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusal = errClosed
	p.dismissAll(errClosed)
	return p.listPending()
}

func (p *Producer) pendingSends() []*Future {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.listPending()
}

func (p *Producer) listPending() []*Future {
	futures := make([]*Future, 0, p.pending.Len())
	for place := p.pending.Front(); place != nil; place = place.Next() {
		futures = append(futures, place.Value.(*Future))
	}
	return futures
}

// awaitAll tells whether all sends were done before the context ended.
func awaitAll(ctx context.Context, futures []*Future) bool {
	for _, f := range futures {
		if !await(ctx, f.done) && !isClosed(f.done) {
			return false
		}
	}
	return true
}

// reportLoss reports the failed ones of these sends, together with the unseen failures.
func (p *Producer) reportLoss(done []*Future) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range done {
		if f.err != nil && f.lossRound != p.unseen.round {
			p.unseen.add(f)
		}
	}
	loss := p.unseen.LossError
	p.unseen = lossCount{round: p.unseen.round + 1}
	if loss.Sends == 0 {
		return nil
	}
	return &loss
}
