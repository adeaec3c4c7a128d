package seriatim

import (
	"cmp"
	"context"
	"time"
)

const (
	requestsInFlightMax = 4
	requestBytesTarget  = 512 << 10
	requestHeadBytes    = 256  // For the topic and the identity.
	openedGroupsMax     = 4096 // In one question of a named producer.

	// With more ready groups than this, a request keeps to one bucket of partitions, since large
	// appends are cheaper.
	mixedGroupsMax, partitionBuckets = 1000, 8
)

// sendRequests keeps one request in flight. Messages that come meanwhile form the next ones.
func (p *Producer) sendRequests(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ctx.Err() == nil {
		if len(p.ready) == 0 {
			p.wake.Wait()
			continue
		}
		groups := p.takeGroups()
		if len(groups) == 0 {
			continue
		}
		r := p.newRequest(groups)
		p.mu.Unlock()
		limited, cancel := context.WithTimeout(ctx, r.timeout)
		err := p.client.use(limited, expectIn(callLate), r.attempt)
		cancel()
		p.mu.Lock()
		p.settle(r, err)
		p.admitWaiting()
	}
}

// takeGroups takes the ready groups for one request. They all fit to the first one.
func (p *Producer) takeGroups() []*group {
	first := p.ready[0]
	first.identity = cmp.Or(first.identity, p.identity)
	space := requestSpace{
		messages: int(p.limits.RequestMessagesMax),
		bytes:    min(requestBytesTarget, int(p.limits.RequestBytesMax)-requestHeadBytes),
		runs:     cmp.Or(first.runsMax, len(p.ready)),
	}
	if first.identity == nil && p.name != nil {
		space.runs = min(space.runs, openedGroupsMax)
	}
	whole := space
	mixed := len(p.ready) <= mixedGroupsMax
	full := false
	var taken []*group
	others := p.ready[:0]
	for _, g := range p.ready {
		if len(g.queue) == 0 {
			p.schedule(g) // Its sends have timed out, so it becomes idle.
			continue
		}
		g.identity = cmp.Or(g.identity, p.identity)
		if full || !g.canShareRequest(first) || !mixed && g.bucket != first.bucket {
			others = append(others, g)
			continue
		}
		if g.length == 0 {
			g.formRun(whole.messages, whole.bytes)
		}
		fits := space.take(g)
		full = !fits && len(taken) > 0 // The first run goes in any case.
		if full {
			others = append(others, g)
		} else {
			taken = append(taken, g)
		}
	}
	clear(p.ready[len(others):])
	p.ready = others
	return taken
}

func (g *group) canShareRequest(other *group) bool {
	return g.topic == other.topic && g.identity == other.identity && g.runsMax == other.runsMax
}

// requestSpace is what is left of a request's limits.
type requestSpace struct{ messages, bytes, runs int }

// take counts a group's run, and tells whether it fits.
func (s *requestSpace) take(g *group) bool {
	s.messages -= g.length
	s.bytes -= g.bytes + len(g.head.id)
	s.runs--
	return s.messages >= 0 && s.bytes >= 0 && s.runs >= 0
}

// retryLater schedules groups after a pause. Groups that fail meanwhile join the same pause, so an
// outage causes few requests. A pause that a node has asked for, or none, stands alone.
func (p *Producer) retryLater(groups []*group, pause time.Duration, alone bool) {
	if alone {
		time.AfterFunc(pause, func() { p.scheduleAll(&groups) })
		return
	}
	if len(p.paused) == 0 {
		time.AfterFunc(pause, func() { p.scheduleAll(&p.paused) })
	}
	p.paused = append(p.paused, groups...)
}

// scheduleAll empties a list of groups that have paused.
func (p *Producer) scheduleAll(groups *[]*group) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, g := range *groups {
		p.schedule(g)
	}
	*groups = nil
}
