package seriatim

import (
	"cmp"
	"context"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// WorkerConfig says what [Client.Work] consumes as bytes, and how. Zero means the default. A typed
// [Worker] takes [WorkerOptions].
type WorkerConfig struct {
	Topic, Subscription, Name    string        // The worker's name is for people. Default: random.
	Concurrency, MessagesPerTask uint32        // Each up to 1,024. Default: 1.
	TaskTimeout                  time.Duration // After it, a task fails and is lost. Default: none.
}

func (c WorkerConfig) check(stopTimeout time.Duration) error {
	switch {
	case c.Topic == "" || c.Subscription == "":
		return refusal(ErrInvalidArgument, "a worker needs a topic and a subscription")
	case c.Concurrency > workerCountMax || c.MessagesPerTask > workerCountMax:
		return refusal(ErrInvalidArgument, "Concurrency or MessagesPerTask is over 1,024")
	case c.TaskTimeout < 0 || c.TaskTimeout > taskTimeoutMax || stopTimeout < 0:
		return refusal(ErrInvalidArgument, "a timeout is negative, or TaskTimeout is over 1,000 hours")
	}
	return cmp.Or(checkUnit("TaskTimeout", c.TaskTimeout), checkUnit("StopTimeout", stopTimeout))
}

// Handler handles one task. After an error or a panic, the message comes again; but see [Reject].
// The context ends at its return, or when the task is lost: another worker might then have the
// group.
type Handler func(ctx context.Context, task *Task) error

// Task has the next messages of one group, in order, as bytes. [MessageIDs] gives their ids.
type Task struct {
	Group              string
	Messages           []Message
	Partition          uint32
	Sequences, Offsets []uint64    // Each message's position in the group, and in the partition.
	Attempt            uint32      // 1 for the first delivery, and higher after failures.
	Token              [4]uint64   // The fencing token. A newer lease is higher, by slices.Compare.
	Done               int         // Count the finished messages here. An error is about the next one.
	State              []byte      // With steps: the group's state before this task. Empty: none.
	Effects            *pb.Effects // With steps: fill it. [Steps] needs no protobuf types.

	// Parts is only for a [Tracer], in a batch of several groups. The task then has all messages,
	// but each part has its own group, partition, attempt and token.
	Parts []*Task
}

// Work runs the handler for a subscription's tasks, until an error that a new stream can't fix.
// When ctx ends, it finishes its tasks and returns nil. It always waits for its handlers.
//
// [Subscription.Worker] adds typed values, a status and a time limit for the stop.
func (c *Client) Work(ctx context.Context, config WorkerConfig, handler Handler) error {
	if handler == nil {
		return refusal(ErrInvalidArgument, "a worker needs a handler")
	}
	w := c.newWorker(config, 0, func(ctx context.Context, in *invocation) error {
		task := in.bytesTask()
		defer func() { in.done, in.effects = task.Done, task.Effects }() // Also after a panic.
		return handler(ctx, task)
	})
	return w.Run(ctx)
}

// invocation is one call of a handler, for a range of a task's messages.
type invocation struct {
	job      *job
	task     *pb.Task
	from, to int

	// The handler sets these.
	done    int // Finished messages, counted from the start of the range.
	effects *pb.Effects
}

// invoker calls one of the kinds of handlers.
type invoker func(context.Context, *invocation) error

func (in *invocation) token() FencingToken {
	t := in.task.Token
	return FencingToken{t.GetGeneration(), t.GetRouteEpoch(), t.GetEpoch(), t.GetCounter()}
}

func (in *invocation) bytesTask() *Task {
	if len(in.task.Parts) > 0 {
		return joined(in.task.Parts)
	}
	parts := &struct { // One allocation serves the usual task.
		task    Task
		effects pb.Effects
		first   [1]Message
	}{}
	parts.task = Task{
		Group:     in.task.Group,
		Messages:  parts.first[:0],
		Partition: in.task.Partition,
		Sequences: in.rangeOf(in.task.Sequences),
		Offsets:   in.rangeOf(in.task.Offsets),
		Attempt:   in.task.Attempt,
		Token:     in.token(),
		State:     in.task.State,
		Effects:   &parts.effects,
	}
	task := &parts.task
	if count := in.to - in.from; count > 1 {
		task.Messages = make([]Message, 0, count)
	}
	for _, m := range in.task.Messages[in.from:in.to] {
		task.Messages = append(task.Messages, Message{
			m.MessageGroup, m.Key, m.Value, decodeHeaders(m.Headers),
		})
	}
	return task
}

// rangeOf limits the capacity too, so that a handler's append can't change later messages.
func (in *invocation) rangeOf(column []uint64) []uint64 {
	from, to := min(in.from, len(column)), min(in.to, len(column))
	return column[from:to:to]
}
