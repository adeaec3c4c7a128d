package seriatim

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	// A task with messages ahead starts no further call after this time, so other groups get a
	// turn.
	aheadTimeMax = 100 * time.Millisecond

	postponeMax = 24 * time.Hour
)

var errNoReturn = errors.New("the task was lost, or its handler did not return")

// taskKey names what only one handler may have. Each partition has its own group with the empty
// name, but other groups can move.
type taskKey struct {
	group     string
	partition uint32
}

func keyOf(part *pb.Task) taskKey {
	if part.Group == "" {
		return taskKey{partition: part.Partition}
	}
	return taskKey{group: part.Group}
}

// answer is the result of a task, or of one of its steps.
type answer struct {
	result       pb.TaskResult
	effectsBytes int
}

func (a *answer) bytes() int { return len(a.result.Reason) + a.effectsBytes }

// job is a task in a worker.
type job struct {
	task         *pb.Task
	stream       *taskStream
	in           invocation // The handler's present call.
	firstContext handlerContext
	laterContext atomic.Pointer[handlerContext] // Of the present call, if that is not the first.
	cancelled    atomic.Bool
	doneMessages atomic.Uint32 // Before the handler's present call.
	answer

	// Guarded by the pool's lock.
	waiting   bool
	loss      lossCause
	came      tick        // When the worker has got the task.
	waitLimit *time.Timer // Only for a job that could not start at once.
}

func newJob(values context.Context, s *taskStream, task *pb.Task) *job {
	j := &job{task: unwrapped(task), stream: s, waiting: true}
	j.firstContext.parent = values
	j.result.Task = task.Id
	return j
}

// logFields names the message at this index, or a batch of several groups.
func (j *job) logFields(at uint32) []any {
	if parts := j.task.Parts; len(parts) > 0 {
		return []any{"groups", len(parts), "messages", messageCount(parts)}
	}
	return []any{"group", j.task.Group, "sequence", valueAt(j.task.Sequences, int(at)), "attempt", j.task.Attempt}
}

// cancel ends the context of the handler's present call, and prevents further calls.
func (j *job) cancel() {
	j.cancelled.Store(true)
	j.firstContext.end()
	if later := j.laterContext.Load(); later != nil {
		later.end()
	}
}

// cancelFor is like cancel, and gives the contexts a cause.
func (j *job) cancelFor(loss lossCause, cause error) {
	j.loss = loss
	j.cancelled.Store(true)
	j.firstContext.endWith(cause)
	if later := j.laterContext.Load(); later != nil {
		later.endWith(cause)
	}
}

func (j *job) endWait() {
	j.waiting = false
	if j.waitLimit != nil {
		j.waitLimit.Stop()
	}
}

// takeStep moves out the result of a step that is done, so that the next step begins without one.
func (j *job) takeStep() *answer {
	step := &answer{pb.TaskResult{Task: j.task.Id, Outcome: j.result.Outcome}, j.effectsBytes}
	step.result.ProtoReflect().SetUnknown(j.result.ProtoReflect().GetUnknown())
	j.answer = answer{result: pb.TaskResult{Task: j.task.Id}}
	return step
}

// runJob calls the handler for the task's messages, at most MessagesPerTask at a time.
func (w *Worker) runJob(j *job) {
	count, perCall := len(j.task.Messages), int(max(w.config.MessagesPerTask, 1))
	if w.batch > 0 {
		perCall = count // A batch is one call, also if its messages are in parts and count is 0.
	}
	var began time.Time
	var chain stepChain
	if count > perCall {
		began, chain.state = time.Now(), slices.Clone(j.task.State)
	}
	j.in = invocation{job: j, task: j.task, to: min(perCall, count)}
	w.callHandler(j, &j.firstContext)
	for from := perCall; from < count; from += perCall {
		if j.result.Outcome != pb.TaskOutcome_TASK_OUTCOME_DONE {
			return
		}
		mayFollow := true
		if j.task.CanPark { // Only a step can.
			mayFollow = chain.follow(j.task, j.in.effects, j.effectsBytes)
			w.pool.answerStep(j.stream, j.takeStep())
		}
		j.doneMessages.Store(uint32(from))
		ctx := &handlerContext{parent: w.values}
		j.laterContext.Store(ctx) // Before the check, so that no cancel misses it.
		if !mayFollow || j.cancelled.Load() || w.isStopping() || time.Since(began) >= aheadTimeMax {
			j.result.Outcome, j.result.DoneMessages = pb.TaskOutcome_TASK_OUTCOME_NOT_STARTED, uint32(from)
			return
		}
		j.in = invocation{job: j, task: j.task, from: from, to: min(from+perCall, count)}
		w.callHandler(j, ctx)
	}
}

// callHandler makes one call, and puts its end into the job's result. It also does that if the
// handler panics or ends its goroutine.
func (w *Worker) callHandler(j *job, own *handlerContext) {
	defer own.end()
	defer own.returned.Store(true)
	in, err := &j.in, errNoReturn
	own.handled = handledMessages{w.config.Topic, j.task, in.from, in.to}
	var ctx context.Context = own
	var endTrace func(error)
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
			j.fail(in, err)
		} else if err == errNoReturn {
			j.fail(in, err)
		}
		_, isOfMerge := err.(mergeFailure)
		if j.result.Outcome == pb.TaskOutcome_TASK_OUTCOME_POSTPONED && !isOfMerge {
			err = nil // It is no failure.
		}
		isRepeat := j.result.Outcome == pb.TaskOutcome_TASK_OUTCOME_FAILED && !isLogged(j.task.Attempt)
		if err != nil && !isRepeat && !j.cancelled.Load() { // The result of a lost task counts nothing.
			w.client.log.Warn("seriatim: a task failed", slices.Concat(
				[]any{"topic", w.config.Topic, "subscription", w.config.Subscription},
				j.logFields(j.result.DoneMessages), []any{"error", err.Error()})...)
		}
		if endTrace != nil {
			endTrace(err)
		}
	}()
	tracer := w.client.tracer
	if tracer != nil {
		ctx, endTrace = tracer.StartProcess(ctx, w.config.Topic, w.config.Subscription, in.bytesTask())
	}
	err = w.invoke(ctx, in)
	if err == nil && hasEffects(in.effects) {
		err = j.attachEffects(ctx, in, tracer)
	}
	if err != nil {
		err = j.fail(in, err) // The error's methods can panic too.
		return
	}
	j.result.Outcome = pb.TaskOutcome_TASK_OUTCOME_DONE
}

// fail makes the result of a call that has ended with an error. It gives the error to report.
func (j *job) fail(in *invocation, err error) error {
	result := &j.result
	result.DoneMessages = uint32(in.from + max(0, min(in.done, in.to-in.from-1)))
	rejected, isRejected := errors.AsType[rejection](err)
	delay, isPostponed := postponement(err)
	switch {
	case rejected.parks && j.task.CanPark:
		result.Outcome = pb.TaskOutcome_TASK_OUTCOME_PARKED
	case isRejected:
		result.Outcome = pb.TaskOutcome_TASK_OUTCOME_REJECTED
	case isPostponed:
		err = j.postpone(delay, err)
	default:
		result.Outcome = pb.TaskOutcome_TASK_OUTCOME_FAILED
	}
	result.Reason = strings.ToValidUTF8(fmt.Sprintf("%.1024s", err.Error()), "?")
	return err
}

// isLogged is true for the first five attempts, and then for each power of two. So an hour of
// retries gives ten lines.
func isLogged(attempt uint32) bool { return attempt <= 5 || attempt&(attempt-1) == 0 }

// postpone fails the task if the delay is too long.
func (j *job) postpone(delay time.Duration, err error) error {
	result := &j.result
	if delay > postponeMax {
		result.Outcome = pb.TaskOutcome_TASK_OUTCOME_FAILED
		return refusal(ErrInvalidArgument, "a postponement lasts at most a day (%v)", err)
	}
	_, forgets := errors.AsType[forgottenFailures](err)
	result.Outcome = pb.TaskOutcome_TASK_OUTCOME_POSTPONED
	result.PostponeMs = uint32(max(1, wholeMilliseconds(delay)))
	result.KeepsFailures = !forgets
	result.PostponesWhole = true
	return err
}
