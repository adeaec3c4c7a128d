package seriatim

import (
	"context"
	"slices"
	"time"
)

const (
	// Many proxies allow 100 calls on a connection. Further calls wait, and sends need some too.
	linkStreamsMax = 64

	// Other processes may need the few connections that an identity has. A node allows 1,024 calls.
	identityLinkStreamsMax = 1000

	// A probe must leave a worker's stream enough of silenceMax.
	probeTimeout = 2 * time.Second
)

// placeStream chooses the connection for a long stream: the shared one, or one that it adds. If the
// endpoint takes no further connection, the stream uses the shared one. Call unplaceStream
// afterwards.
func (t *transport) placeStream(ctx context.Context, shared *link) *link {
	l := t.reserveStream(shared)
	if l == shared {
		return l
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// The shared one comes first, because the identity might be limited to one connection.
	if shared.probe(ctx) && l.probe(ctx) {
		return l
	}
	t.unplaceStream(shared, l)
	t.mu.Lock()
	defer t.mu.Unlock()
	shared.streams++
	return shared
}

func (t *transport) reserveStream(shared *link) *link {
	t.mu.Lock()
	defer t.mu.Unlock()
	streamsMax := linkStreamsMax
	if t.security.tokenSource != nil || t.security.encrypted {
		streamsMax = identityLinkStreamsMax
	}
	hasSpace := func(l *link) bool { return l.streams < streamsMax }
	chosen := shared
	if !hasSpace(shared) {
		if at := slices.IndexFunc(shared.added, hasSpace); at >= 0 {
			chosen = shared.added[at]
		} else if l, err := t.dial(shared.endpoint); err == nil {
			chosen = l
			shared.added = append(shared.added, l)
		}
	}
	chosen.streams++
	return chosen
}

// unplaceStream closes an added connection when its last stream has ended.
func (t *transport) unplaceStream(shared, l *link) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l.streams--
	if l.streams == 0 && l != shared {
		shared.added = slices.DeleteFunc(shared.added, func(other *link) bool { return other == l })
		go l.close()
	}
}
