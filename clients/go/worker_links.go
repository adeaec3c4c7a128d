package seriatim

import (
	"context"
	"slices"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Many proxies allow 100 calls on a connection. Further calls wait, and sends need some too.
const linkWorkersMax = 64

// Other processes may need the few connections that an identity has. A node allows 1,024 calls.
const identityLinkWorkersMax = 1000

// A probe must leave the worker's stream enough of silenceMax.
const probeTimeout = 2 * time.Second

// placeWorker chooses the connection for one stream: the shared one, or one that it adds. If the
// endpoint takes no further connection, the stream uses the shared one.
// Call unplaceWorker afterwards.
func (c *Client) placeWorker(ctx context.Context, shared *link) *link {
	l := c.reserveWorker(shared)
	if l == shared {
		return l
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// The shared one comes first, because the identity might be limited to one connection.
	if shared.probe(ctx) && l.probe(ctx) {
		return l
	}
	c.unplaceWorker(shared, l)
	c.mu.Lock()
	defer c.mu.Unlock()
	shared.workers++
	return shared
}

func (c *Client) reserveWorker(shared *link) *link {
	c.mu.Lock()
	defer c.mu.Unlock()
	workersMax := linkWorkersMax
	if c.config.Token != "" || c.config.TLS != nil {
		workersMax = identityLinkWorkersMax
	}
	hasSpace := func(l *link) bool { return l.workers < workersMax }
	chosen := shared
	if !hasSpace(shared) {
		if at := slices.IndexFunc(shared.added, hasSpace); at >= 0 {
			chosen = shared.added[at]
		} else if l, err := c.dial(shared.endpoint); err == nil {
			chosen, shared.added = l, append(shared.added, l)
		}
	}
	chosen.workers++
	return chosen
}

// unplaceWorker closes an added connection when its last stream has ended.
func (c *Client) unplaceWorker(shared, l *link) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.workers--; l.workers == 0 && l != shared {
		shared.added = slices.DeleteFunc(shared.added, func(other *link) bool { return other == l })
		l.forget()
		go l.Close()
	}
}

// probe tells whether the endpoint takes calls on this connection.
func (l *link) probe(ctx context.Context) bool {
	if !l.accepted.Load() {
		if _, err := pb.NewBrokerClient(l).GetCapabilities(ctx, &pb.GetCapabilitiesRequest{}); err != nil {
			return false
		}
		l.accepted.Store(true)
	}
	return true
}
