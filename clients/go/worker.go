package seriatim

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

const taskTimeoutMax = 1000 * time.Hour

// WorkerOptions says how a [Worker] runs. Zero means the default.
type WorkerOptions struct {
	// Name is for people, such as in an explanation of a group. Default: random.
	Name string

	// Concurrency is the number of groups that are handled at once, up to 1,024. Default: 1.
	Concurrency int

	// TaskTimeout limits a handler's time. After it, the message counts as failed, and the
	// handler's context ends with a [context.Cause] that matches [context.DeadlineExceeded]. The
	// handler keeps its slot and its group until it returns. Default: no limit.
	TaskTimeout time.Duration

	// StopTimeout limits how long a stop waits for the handlers. After it, their contexts end, and
	// the worker ends with [ErrDeadline] without them. Their messages come again, and count no
	// failure. Default: no limit.
	StopTimeout time.Duration
}

// Worker handles the messages of one subscription. It reconnects by itself, and ends only when you
// stop it, or at an error that a new stream can't fix. A worker runs once.
type Worker struct {
	client       *Client
	config       WorkerConfig
	stopTimeout  time.Duration
	invoke       invoker
	batch        uint32 // Above 0: a task has up to this many messages of any groups, for one call.
	refusesSteps bool   // Its handler can't reply, so it must not settle the messages of callers.
	invalid      error  // Why the worker can't run.
	status       statusBoard
	pool         handlerPool

	started  atomic.Bool
	caller   context.Context // Of Run or Start. Its end begins the stop.
	values   context.Context // Has the caller's values, and never ends. The parent for handlers.
	stopping context.Context // Ends when the stop begins.
	stop     context.CancelFunc
	aborting context.Context // Ends when the stop has taken too long.
	abort    context.CancelFunc
	left     chan struct{} // Closed when its last stream has ended. Handlers might still run.
	ended    chan struct{}
	err      error // Set before ended is closed.
}

func (c *Client) newWorker(config WorkerConfig, stopTimeout time.Duration, invoke invoker) *Worker {
	w := &Worker{client: c, config: config, stopTimeout: stopTimeout, invoke: invoke}
	w.invalid = config.check(stopTimeout)
	w.stopping, w.stop = context.WithCancel(context.Background())
	w.aborting, w.abort = context.WithCancel(context.Background())
	w.left, w.ended = make(chan struct{}), make(chan struct{})
	w.status.set(WorkerStatus{State: WorkerDisconnected})
	w.pool.concurrency = int(max(config.Concurrency, 1))
	w.pool.claims = map[taskKey]struct{}{}
	w.pool.run = w.runJob
	w.pool.returnWait = returnWait
	return w
}

// Run runs the worker until it ends. When ctx ends, the worker finishes its tasks and returns nil.
// So a context from [os/signal.NotifyContext] gives a graceful stop. Handlers get the values of
// ctx, but not its end.
func (w *Worker) Run(ctx context.Context) error {
	unregister, err := w.claim(ctx)
	if err != nil {
		return err
	}
	defer unregister()
	w.run(func(error) {})
	return w.err
}

// Start is like [Worker.Run], but returns at once. So the end of ctx stops the worker: don't pass
// the short context of a setup. [Worker.WaitConnected] shows whether the subscription exists. If
// the worker ends with an error, it logs that, and [Worker.Wait] gives the error.
func (w *Worker) Start(ctx context.Context) error {
	unregister, err := w.claim(ctx)
	if err != nil {
		return err
	}
	go func() {
		defer unregister()
		w.run(w.logEnd)
		if _, isShort := ctx.Deadline(); isShort && ctx.Err() != nil && w.err == nil {
			w.warn("seriatim: a worker has stopped, because the context of Start has ended")
		}
	}()
	return nil
}

func (w *Worker) logEnd(err error) {
	level := slog.LevelError
	if errors.Is(err, ErrClosed) { // The program has asked for it.
		level = slog.LevelInfo
	}
	w.client.log.Log(w.values, level, "seriatim: a worker has ended",
		"topic", w.config.Topic, "subscription", w.config.Subscription, "error", err)
}

// warn is silent when the client closes.
func (w *Worker) warn(text string, fields ...any) {
	if w.client.working.Err() == nil {
		log := w.client.log.With("topic", w.config.Topic, "subscription", w.config.Subscription)
		log.Warn(text, fields...)
	}
}

// Wait waits until the worker has ended, and gives its error. It does not stop the worker.
func (w *Worker) Wait(ctx context.Context) error {
	if !await(ctx, w.ended) && !isClosed(w.ended) {
		return contextError(ctx, NotApplied, "the context ended, but the worker goes on")
	}
	return w.err
}

// Shutdown stops the worker, waits until its tasks are finished, and gives the worker's error. When
// ctx ends first, it cancels the handlers' contexts, and returns without waiting for them. Their
// messages come again, and count no failure. A handler must call it in a new goroutine.
func (w *Worker) Shutdown(ctx context.Context) error {
	if w.started.CompareAndSwap(false, true) {
		w.end(nil)
	}
	w.stop()
	if await(ctx, w.ended) || isClosed(w.ended) {
		return w.err
	}
	w.abort()
	<-w.ended
	if w.err != errStopTimedOut {
		return w.err
	}
	return contextError(ctx, Unknown, errStopTimedOut.Message)
}

var errStopTimedOut = &Error{
	Code:    ErrDeadline,
	Outcome: Unknown,
	Message: "the worker has stopped before its tasks were finished, so their messages come again",
	cause:   context.DeadlineExceeded,
}

// claim takes the worker's only run.
func (w *Worker) claim(ctx context.Context) (unregister func(), err error) {
	if !w.started.CompareAndSwap(false, true) {
		return nil, refusal(ErrClosed, "a worker runs only once")
	}
	if w.invalid != nil {
		w.end(w.invalid)
		return nil, w.invalid
	}
	w.caller, w.values = ctx, context.WithoutCancel(ctx)
	return register(&w.client.partsMu, w.client.workers, w), nil
}

func (w *Worker) run(report func(error)) {
	defer context.AfterFunc(w.caller, w.stop)()
	go w.limitStop()
	err := w.serveStreams()
	close(w.left)
	if err != nil {
		report(err) // At once, because a handler might never return.
	}
	w.stop()
	if !w.pool.wait(w.aborting) && err == nil {
		err = errStopTimedOut
		report(err)
	}
	w.end(err)
}

func (w *Worker) end(err error) {
	w.err = err
	w.status.set(WorkerStatus{State: WorkerStopped, Err: err})
	close(w.ended)
	w.stop()
	w.abort()
}

func (w *Worker) limitStop() {
	if w.stopTimeout > 0 {
		<-w.stopping.Done()
		sleep(w.aborting, w.stopTimeout)
		w.abort()
	}
}

// isStopping asks the caller's context too, so that a handler's own cancel counts at once.
func (w *Worker) isStopping() bool { return w.caller.Err() != nil || w.stopping.Err() != nil }

// serveStreams opens one stream after the other.
func (w *Worker) serveStreams() error {
	id, failingSince := rand.Text(), time.Now()
	for number := 1; !w.isStopping(); number++ {
		s := newTaskStream(w, fmt.Sprintf("%s/%d", id, number))
		err := s.serve()
		switch {
		case s.hasMetSteps:
			return refusal(ErrInvalidArgument,
				"the subscription %q has steps, so its worker must come from NewSteps", w.config.Subscription)
		case err == nil:
			return nil
		case w.client.working.Err() != nil:
			return errClosed.with(err.Outcome)
		case w.aborting.Err() != nil:
			return errStopTimedOut
		}
		w.status.set(WorkerStatus{State: WorkerDisconnected, Err: err})
		if errors.Is(err, ErrInternal) {
			w.client.outage.failed(s.endpoint, err)
		} else if !err.Retryable() && !(s.accepted && w.client.security.mayRenew(err)) {
			return err
		}
		if s.accepted {
			failingSince = time.Now()
		}
		// A node that refuses each stream at once must not get hundreds of them in a second.
		sleep(w.stopping, backoff(time.Since(failingSince)+200*time.Millisecond, err))
	}
	return nil
}
