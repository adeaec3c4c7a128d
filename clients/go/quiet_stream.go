package seriatim

import (
	"context"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// A link with quiet streams gets a ping when its node has not answered for this long.
const pingInterval = 600 * time.Millisecond

// watcher is a quiet stream. Such a stream has no heartbeats, and may rightly be silent for long.
type watcher struct{ cancel context.CancelCauseFunc }

// useQuiet runs one attempt of a quiet stream. The attempt ends if the node stops answering pings.
func (t *transport) useQuiet(ctx context.Context, attempt attemptFunc) *Error {
	if t.cluster.Load() == nil { // That question comes before the pings, so it needs its own limit.
		limited, cancel := context.WithTimeout(ctx, silenceMax)
		err := t.use(limited, expectIn(callLate), func(context.Context, *link) error { return nil })
		cancel()
		if err != nil {
			return err
		}
	}
	return t.use(ctx, nil, func(ctx context.Context, shared *link) error {
		l := t.placeStream(ctx, shared)
		defer t.unplaceStream(shared, l)
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer t.addWatcher(l, &watcher{cancel})()
		if err := attempt(ctx, l); err != nil {
			return nameSilence(ctx, l, asError(err))
		}
		return nil
	})
}

func (t *transport) addWatcher(l *link, w *watcher) (remove func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l.watchers == nil {
		l.watchers = map[*watcher]struct{}{}
		go t.pingWhileWatched(l)
	}
	l.watchers[w] = struct{}{}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(l.watchers, w)
	}
}

func (t *transport) pingWhileWatched(l *link) {
	for {
		answers := l.answers.Load()
		if !sleep(t.ctx, pingInterval) || !t.staysWatched(l) {
			return
		}
		if l.answers.Load() != answers {
			continue
		}
		if silence := t.ping(l); silence != nil && l.answers.Load() == answers {
			t.cancelWatchers(l, silence)
		}
	}
}

func (t *transport) staysWatched(l *link) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(l.watchers) == 0 {
		l.watchers = nil
	}
	return l.watchers != nil
}

func (t *transport) cancelWatchers(l *link, cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for w := range l.watchers {
		w.cancel(cause)
	}
}

// ping gives errSilent or errNoAnswer if the node is silent. Streams notice other failures
// themselves.
func (t *transport) ping(l *link) error {
	ctx, err := t.addKnownHeaders(t.ctx)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer time.AfterFunc(silenceMax, func() { cancel(errNoAnswer) }).Stop()
	ctx, unwatch := t.silence.watch(ctx, l.endpoint, expectIn(callLate))
	defer unwatch()
	_, err = pb.NewBrokerClient(l).GetCapabilities(ctx, &pb.GetCapabilitiesRequest{})
	if cause := context.Cause(ctx); err != nil && isSilence(cause) {
		return cause
	}
	return nil
}
