package seriatim

import "context"

// Flush waits until each send that is pending now has a result. It returns a [*LossError] if some
// of them have failed, or if earlier sends have failed and no Wait or Flush has reported that. It
// leaves out a send whose caller waits for it, as in [Topic.Send]. If the context ends first, the
// sends go on, and the next Flush reports the losses.
//
// A Flush that begins after another one has ended does not repeat that report. So goroutines that
// share a topic and its producer must wait for their own futures.
func (p *Producer) Flush(ctx context.Context) error {
	return p.client.flush(ctx, lossScope{producer: p.number})
}

// Shutdown refuses new sends, waits for the pending ones, and reports lost sends as
// [Producer.Flush] does. When the context ends, the sends that are left fail with [ErrClosed].
func (p *Producer) Shutdown(ctx context.Context) error {
	return p.client.shutDownProducers(ctx, lossScope{producer: p.number}, []*Producer{p})
}

// Close is [Producer.Shutdown] without a time limit: it waits until each pending send has a result
// or has timed out.
func (p *Producer) Close() error { return p.Shutdown(context.Background()) }

func (c *Client) flush(ctx context.Context, scope lossScope) error {
	var pending []*Future
	for _, p := range snapshot(&c.partsMu, c.producers) {
		pending = append(pending, p.pendingSends(scope)...)
	}
	report := c.losses.beginReport(scope, pending)
	if !awaitAll(ctx, report.pending) {
		return contextError(ctx, Unknown, "the context ended, but the sends go on")
	}
	return report.end()
}

func (c *Client) shutDownProducers(ctx context.Context, scope lossScope, producers []*Producer) error {
	var pending []*Future
	for _, p := range producers {
		p.refuseSends()
		pending = append(pending, p.pendingSends(scope)...)
	}
	report := c.losses.beginReport(scope, pending)
	awaitAll(ctx, report.pending)
	for _, p := range producers {
		p.end(ctx)
	}
	return report.end()
}

// end fails the sends that are left. It waits for the logger and the tracer until the context ends.
func (p *Producer) end(ctx context.Context) {
	defer p.cancel()
	if ctx.Err() != nil {
		p.mu.Lock()
		p.failAll(refusal(ErrClosed, "the producer has stopped before the send had a result: %w", ctx.Err()))
		p.mu.Unlock()
	}
	logged := make(chan struct{})
	go func() {
		p.awaitLogs()
		close(logged)
	}()
	await(ctx, logged)
}

// awaitLogs waits until all sends are done, logged and traced. The producer must refuse new ones.
func (p *Producer) awaitLogs() {
	p.unfinished.Wait()
	p.mu.Lock()
	count := p.unlogged
	p.unlogged = 0
	p.mu.Unlock()
	if count > 0 {
		p.logUnlogged(count)
	}
}

func (p *Producer) refuseSends() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closedWith = errClosed
	p.dismissAll(errClosed)
}

func (p *Producer) pendingSends(scope lossScope) []*Future {
	p.mu.Lock()
	defer p.mu.Unlock()
	var futures []*Future
	for place := p.pending.Front(); place != nil; place = place.Next() {
		if f := place.Value.(*Future); scope.includes(lossScope{p.number, f.topic}) {
			futures = append(futures, f)
		}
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
