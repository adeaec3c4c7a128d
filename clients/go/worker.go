package seriatim

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// WorkerConfig says what a worker consumes, and how. Zero means the default.
type WorkerConfig struct {
	Topic, Subscription, Name    string        // The worker's name is for people. Default: random.
	Concurrency, MessagesPerTask uint32        // Each up to 1,024. Default: 1.
	TaskTimeout                  time.Duration // After it, a task fails and is lost. Default: none.
}

// Handler handles one task. After an error or a panic, the message comes again; but see [Reject].
// The context ends when the task is lost: another worker might then have the group.
type Handler func(ctx context.Context, task *Task) error

// Task has the next messages of one group, in order.
type Task struct {
	Group              string
	Messages           []Message
	Partition          uint32
	Sequences, Offsets []uint64    // Each message's position in the group, and in the partition.
	Attempt            uint32      // 1 for the first delivery, and higher after failures.
	Token              [4]uint64   // The fencing token. A newer lease is higher, by slices.Compare.
	Done               int         // Count the finished messages here. An error is about the next one.
	State              []byte      // With steps: the group's state before this task. Empty: none.
	Effects            *pb.Effects // With steps: fill it. It takes effect if the handler returns nil.
}

type rejection struct{ error }

// Reject marks a handler's error as permanent: the subscription's poison policy applies at once.
func Reject(reason error) error { return rejection{cmp.Or(reason, errors.New("rejected"))} }

// Postpone is a handler's error that delays the group, by at most a day, and counts no failure.
type Postpone time.Duration

func (p Postpone) Error() string { return "postponed for " + time.Duration(p).String() }

type worker struct {
	WorkerConfig
	handler  Handler
	client   *Client
	stop     context.Context // The caller's. Its end begins the graceful stop.
	slots    chan struct{}   // Has an element for each running handler, of any stream.
	running  sync.Map        // For each group with a handler: a channel that is closed at its end.
	handlers sync.WaitGroup

	streamName string // With it, the nodes end this worker's earlier streams, and free their groups.
}

// Work runs the handler for a subscription's tasks, until an error that a new stream can't fix.
// When ctx ends, it finishes its tasks and returns nil. It always waits for its handlers.
func (c *Client) Work(ctx context.Context, config WorkerConfig, handler Handler) error {
	if handler == nil || config.TaskTimeout < 0 || config.TaskTimeout > 1000*time.Hour {
		return refusal("INVALID_ARGUMENT", "a worker needs a handler, and a TaskTimeout from 0 to 1,000 hours")
	}
	w := &worker{WorkerConfig: config, client: c, handler: handler, stop: ctx}
	w.slots = make(chan struct{}, max(config.Concurrency, 1))
	defer w.handlers.Wait()
	for id, number := rand.Text(), 1; ctx.Err() == nil; number++ {
		w.streamName = fmt.Sprintf("%s/%d", id, number)
		stream, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
		silence := time.AfterFunc(silenceMax, func() { cancel(errors.New("the node is silent")) })
		heartbeat := expectIn(heartbeatLate)
		err := c.use(stream, heartbeat, func(ctx context.Context, l *link) error { return w.serve(ctx, l, silence, heartbeat) })
		cancel(nil)
		if err != nil && !err.retryable() && err.Code != "INTERNAL" {
			return err
		} else if err != nil {
			c.log.Warn("seriatim: the worker's stream ended", "topic", w.Topic, "error", err, "cause", context.Cause(stream))
			await(ctx, time.After(backoff(time.Second, err)))
		}
	}
	return nil
}

// serve runs one stream until it ends. It returns nil after a graceful stop.
func (w *worker) serve(ctx context.Context, shared *link, silence *time.Timer, heartbeat *expectation) error {
	l := w.client.placeWorker(ctx, shared)
	defer w.client.unplaceWorker(shared, l)
	stream, err := pb.NewWorkersClient(l).Work(metadata.AppendToOutgoingContext(ctx, "seriatim-worker-stream", w.streamName))
	if err != nil {
		return statusError(err, nil)
	}
	var sending sync.Mutex // If a send fails, Recv gives the reason.
	send := func(r *pb.WorkRequest) { sending.Lock(); defer sending.Unlock(); _ = stream.Send(r) }
	send(&pb.WorkRequest{Open: &pb.WorkOpen{Topic: w.Topic, Subscription: w.Subscription, Worker: w.Name,
		Concurrency: w.Concurrency, MessagesPerTask: w.MessagesPerTask, AnswersHeartbeats: true,
		TaskTimeoutMs: uint32((w.TaskTimeout + time.Millisecond - 1).Milliseconds())}})
	defer context.AfterFunc(w.stop, func() { send(&pb.WorkRequest{Stop: true}) })()
	// The stream's metadata has the token. A handler gets only the metadata of Work's caller.
	callers, _ := metadata.FromOutgoingContext(w.stop)
	var cancels sync.Map // By the id of the task.
	for {
		response, err := stream.Recv()
		extraWait := time.Duration(response.GetExtraWaitMs()) * time.Millisecond
		silence.Reset(silenceMax + extraWait)
		heartbeat.renew(heartbeatLate + extraWait)
		if err == io.EOF && w.stop.Err() != nil {
			return nil
		} else if err != nil {
			return l.failure(err, stream.Trailer())
		}
		l.silence.heard(l.endpoint)
		if len(response.Tasks)+len(response.LostTasks) == 0 {
			send(&pb.WorkRequest{})
		}
		for _, task := range response.Tasks {
			ctx, cancel := context.WithCancel(metadata.NewOutgoingContext(ctx, callers))
			cancels.Store(task.Id, cancel)
			w.handlers.Go(func() {
				defer func() { cancels.Delete(task.Id); cancel() }()
				w.handle(ctx, task, send)
			})
		}
		for _, id := range response.LostTasks {
			if cancel, ok := cancels.Load(id); ok {
				cancel.(context.CancelFunc)()
			}
		}
	}
}

// handle waits until the group and a slot are free, runs the handler, and sends the result.
func (w *worker) handle(ctx context.Context, t *pb.Task, send func(*pb.WorkRequest)) {
	task, reason := newTask(t), "the task was lost, or its handler did not return"
	result := &pb.TaskResult{Task: t.Id, Outcome: pb.TaskOutcome_TASK_OUTCOME_FAILED}
	defer func() {
		if value := recover(); value != nil {
			reason = fmt.Sprintf("panic: %v\n%s", value, debug.Stack())
		}
		if result.Outcome != pb.TaskOutcome_TASK_OUTCOME_DONE && result.PostponeMs == 0 {
			w.client.log.Warn("seriatim: a task failed", "topic", w.Topic, "group", t.Group, "error", reason)
		}
		result.Reason = strings.ToValidUTF8(fmt.Sprintf("%.1024s", reason), "?")
		result.DoneMessages = uint32(max(0, min(task.Done, len(t.Messages)-1)))
		send(&pb.WorkRequest{Results: []*pb.TaskResult{result}})
	}()
	// Each partition has its own empty group, but other groups can move. No name has the byte 0xff.
	key, mine := cmp.Or(t.Group, fmt.Sprint("\xff", t.Partition)), make(chan struct{})
	for other, busy := w.running.LoadOrStore(key, mine); busy; other, busy = w.running.LoadOrStore(key, mine) {
		if !await(ctx, other.(chan struct{})) {
			return
		}
	}
	defer func() { w.running.Delete(key); close(mine) }()
	select {
	case w.slots <- struct{}{}:
		defer func() { <-w.slots }()
	case <-ctx.Done():
	}
	if ctx.Err() == nil {
		err := cmp.Or(w.handler(ctx, task), task.checkEffects())
		reason = fmt.Sprint(err)
		if err == nil {
			result.Outcome, result.Effects, reason = pb.TaskOutcome_TASK_OUTCOME_DONE, task.Effects, ""
		} else if errors.As(err, &rejection{}) { // The error's methods can panic too.
			result.Outcome = pb.TaskOutcome_TASK_OUTCOME_REJECTED
		} else if delay, ok := errors.AsType[Postpone](err); ok {
			result.Outcome = pb.TaskOutcome_TASK_OUTCOME_POSTPONED
			result.PostponeMs = uint32(max(1, min(time.Duration(delay), 24*time.Hour).Milliseconds()))
		}
	}
}

// clampDelay lets a delay that was computed as a negative number count as 0.
func clampDelay(change *pb.TimerChange) {
	if change.GetAfterMs() >= 1<<63 {
		change.AfterMs = 0
	}
}

// checkEffects refuses what would end the stream. The node checks the rest.
func (t *Task) checkEffects() error {
	for _, change := range t.Effects.GetTimers() {
		clampDelay(change)
	}
	wire, err := proto.Marshal(t.Effects)
	timers, far := t.Effects.GetTimers(), func(c *pb.TimerChange) bool { return c.GetAfterMs()|c.GetAtMs() >= 1<<53 }
	if len(wire) > effectsBytesMax || len(t.Effects.GetEmits())+len(timers) > 1024 || slices.ContainsFunc(timers, far) {
		return errors.New("the effects exceed 2 MiB or 1,024 emits and timers, or a time is out of range")
	}
	return err
}

func newTask(t *pb.Task) *Task {
	token := [4]uint64{t.Token.GetGeneration(), t.Token.GetRouteEpoch(), t.Token.GetEpoch(), t.Token.GetCounter()}
	task := &Task{Group: t.Group, Partition: t.Partition, Sequences: t.Sequences, Offsets: t.Offsets,
		Attempt: t.Attempt, Token: token, State: t.State, Effects: &pb.Effects{}}
	for at, m := range t.Messages {
		task.Messages = append(task.Messages, Message{m.MessageGroup, m.Key, m.Value, map[string]string{}})
		for _, header := range m.Headers {
			task.Messages[at].Headers[header.Name] = string(header.Value)
		}
	}
	return task
}
