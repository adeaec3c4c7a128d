package seriatim

import "context"

// contextLock is a mutex whose wait ends with a context.
type contextLock chan struct{}

func newContextLock() contextLock { return make(contextLock, 1) }

// lock tells whether it has got the lock.
func (l contextLock) lock(ctx context.Context) bool {
	select {
	case l <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (l contextLock) unlock() { <-l }
