package seriatim

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// If only some calls fail, the log reports an outage at most this often.
const outageLogInterval = 5 * time.Second

// outageLog logs when attempts begin to fail, and when they succeed again.
type outageLog struct {
	log      *slog.Logger
	failing  atomic.Bool // The last line has reported a failure.
	mu       sync.Mutex
	loggedAt time.Time
}

func (o *outageLog) failed(endpoint string, err *Error) {
	o.mu.Lock()
	isNews := time.Since(o.loggedAt) > outageLogInterval && o.failing.CompareAndSwap(false, true)
	if isNews {
		o.loggedAt = time.Now()
	}
	o.mu.Unlock()
	if isNews {
		o.log.Warn("seriatim: an attempt failed, and the client retries", "endpoint", endpoint, "error", err)
	}
}

func (o *outageLog) succeeded() {
	if o.failing.Load() && o.failing.CompareAndSwap(true, false) {
		o.log.Info("seriatim: the cluster answers again")
	}
}

// rateLimit allows a burst of events, and then one in each interval. Its owner guards it.
type rateLimit struct {
	interval time.Duration
	burst    int
	paidAt   time.Time // The allowed events are paid off at this time.
}

func (r *rateLimit) allow(now time.Time) bool {
	if r.paidAt.Before(now) {
		r.paidAt = now
	}
	if r.paidAt.Sub(now) > time.Duration(r.burst-1)*r.interval {
		return false
	}
	r.paidAt = r.paidAt.Add(r.interval)
	return true
}
