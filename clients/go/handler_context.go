package seriatim

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// handlerContext is the context of one call of a handler. It acts as [context.WithCancel] does, but
// allocates only if the handler uses it.
type handlerContext struct {
	parent  context.Context // It never ends, and never derives from the stream's context.
	handled handledMessages // Set before the call.

	returned atomic.Bool // A handler can outlast the end of its context.

	mu     sync.Mutex
	ended  bool
	inner  context.Context // Nil until the first use.
	cancel context.CancelCauseFunc
}

func (c *handlerContext) Deadline() (time.Time, bool) { return c.parent.Deadline() }
func (c *handlerContext) Done() <-chan struct{}       { return c.get().Done() }
func (c *handlerContext) Err() error                  { return c.get().Err() }

func (c *handlerContext) Value(key any) any {
	switch key.(type) {
	case handledKey:
		return &c.handled
	case handlerKey:
		return c
	}
	return c.get().Value(key)
}

// handlerKey finds the handlerContext from which a context derives.
type handlerKey struct{}

// isInStep tells whether the context derives from that of a step that still runs.
func isInStep(ctx context.Context) bool {
	c, ok := ctx.Value(handlerKey{}).(*handlerContext)
	return ok && c.handled.task.CanPark && !c.returned.Load() // Only a step can park.
}

// String keeps a format from reading the fields without the lock.
func (c *handlerContext) String() string { return "seriatim.handlerContext" }

func (c *handlerContext) get() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inner == nil {
		c.inner, c.cancel = context.WithCancelCause(c.parent)
		if c.ended {
			c.cancel(nil)
		}
	}
	return c.inner
}

func (c *handlerContext) end() {
	c.mu.Lock()
	c.ended = true
	cancel := c.cancel
	c.mu.Unlock()
	if cancel != nil {
		cancel(nil)
	}
}

func (c *handlerContext) endWith(cause error) {
	c.get()
	c.cancel(cause)
}
