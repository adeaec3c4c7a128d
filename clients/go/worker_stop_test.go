package seriatim

import (
	"context"
	"testing"
	"time"
)

func TestEachWayToEndAWorkerSendsStopWhileItsHandlerBlocks(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range map[string]struct {
		stopTimeout time.Duration
		end         func(*Worker) error
	}{
		"Worker.Shutdown": {0, func(w *Worker) error { return w.Shutdown(ended) }},
		"Client.Shutdown": {0, func(w *Worker) error { return w.client.Shutdown(ended) }},
		"Client.Close":    {0, func(w *Worker) error { return w.client.Close() }},
		"StopTimeout":     {time.Millisecond, func(w *Worker) error { return w.Shutdown(t.Context()) }},
	} {
		t.Run(name, func(t *testing.T) {
			w, s, contexts := startBlocking(startNode(t), WorkerOptions{StopTimeout: c.stopTimeout})
			s.give(1, "a", "blocks")
			ctx := receive(t, contexts)
			_ = c.end(w) // Other tests check the errors.
			request := receive(t, s.requests)
			equal(t, request.Stop, true)
			equal(t, len(request.Results), 0)
			receive(t, ctx.Done())
			receive(t, w.left)
		})
	}
}
