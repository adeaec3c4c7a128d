package seriatim

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	returnWait = 5 * time.Second

	// The node's time for a task begins before the worker has it, so it can seem this much shorter.
	transitMax = 250 * time.Millisecond
)

// errTaskTimedOut also matches the Err of its context, as the cause of any other loss does.
var errTaskTimedOut = fmt.Errorf("%w at the task's time limit: %w",
	context.Canceled, context.DeadlineExceeded)

// ErrMessageCanceled matches the [context.Cause] of a handler's context, if [Subscription.Cancel]
// has ended the handler's message.
var ErrMessageCanceled = errors.New("the message was cancelled")

var errTaskCanceled = fmt.Errorf("%w: %w", context.Canceled, ErrMessageCanceled)

// tick is a time in milliseconds, small enough to make a job no larger. It wraps after 49 days,
// which is more than taskTimeoutMax.
type tick uint32

var firstTick = time.Now()

func tickOf(t time.Time) tick { return tick(t.Sub(firstTick).Milliseconds()) }

// hasUsedItsTime goes by the task's age, since a node does not say why a task is lost.
func (j *job) hasUsedItsTime() bool {
	limit := j.stream.worker.config.TaskTimeout
	return limit > 0 && j.age() >= limit-min(limit/2, transitMax)
}

func (j *job) age() time.Duration { return time.Duration(tickOf(time.Now())-j.came) * time.Millisecond }

// beforeTimeout limits a wait for a node to half of the time that the task has left. At the task's
// timeout, the message would get the blame.
func (j *job) beforeTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if limit := j.stream.worker.config.TaskTimeout; limit > 0 {
		return context.WithTimeout(ctx, (limit-j.age())/2)
	}
	return ctx, func() {}
}

// lossCause says why the node has taken a task from its handler.
type lossCause uint8

const (
	lostLease lossCause = iota
	lostAtTimeLimit
	lostByCancel
)

// reportLoss logs a loss, unless the application has asked for it.
func (w *Worker) reportLoss(j *job) {
	fields := j.logFields(j.doneMessages.Load())
	switch j.loss {
	case lostLease:
		w.warn("seriatim: a task is lost, so its handler is cancelled", fields...)
	case lostAtTimeLimit:
		w.warn("seriatim: a task has reached its time limit, so its handler is cancelled", fields...)
	}
	w.watchReturn(j)
}

// reportStreamLoss logs one line for all handlers of a stream that has ended.
func (w *Worker) reportStreamLoss(jobs []*job) {
	if len(jobs) == 0 || w.aborting.Err() != nil {
		return
	}
	w.warn("seriatim: tasks are lost with their stream, so their handlers are cancelled", "count", len(jobs))
	for _, j := range jobs {
		w.watchReturn(j)
	}
}

func (w *Worker) watchReturn(j *job) {
	time.AfterFunc(w.pool.returnWait, func() {
		if w.pool.holds(j) && w.aborting.Err() == nil {
			w.warn("seriatim: a cancelled handler has not returned, so it holds its slot and its group",
				j.logFields(j.doneMessages.Load())...)
		}
	})
}

// holds tells whether the handler of a job that has started still runs.
func (p *handlerPool) holds(j *job) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return j.stream.jobs[j.task.Id] == j
}
