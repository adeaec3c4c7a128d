package seriatim

import (
	"slices"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// A task starts no further step after effects of this size.
const chainBytesMax = 1 << 20

// No node takes a larger state or reply.
const stepValueBytesMax = 64 << 10

// stepChain carries the state from step to step, in a task with steps ahead.
type stepChain struct {
	state []byte // No handler has these bytes, so none can change them.
	bytes int    // Of the effects so far.
}

// follow gives the task the state after a step. It tells whether the next step may start.
func (c *stepChain) follow(task *pb.Task, effects *pb.Effects, effectsBytes int) bool {
	if effects.GetClearsState() || len(effects.GetState()) > 0 {
		c.state = slices.Clone(effects.State)
	}
	task.State = slices.Clone(c.state)
	c.bytes += effectsBytes
	isTimerNext := slices.ContainsFunc(effects.GetTimers(), func(change *pb.TimerChange) bool {
		return !change.GetCancel() && earliestDue(task, change) <= task.TimerHorizonMs
	})
	return !isTimerNext && c.bytes < chainBytesMax && !hasOversizedPart(effects)
}

// earliestDue counts a delay from the task's first message.
func earliestDue(task *pb.Task, change *pb.TimerChange) uint64 {
	if change.GetAtMs() > 0 {
		return change.GetAtMs()
	}
	return uint64(task.TimestampsMs[0]) + change.GetAfterMs()
}

// hasOversizedPart tells whether the node will fail the step for the size of one effect.
func hasOversizedPart(effects *pb.Effects) bool {
	for _, reply := range effects.GetReplies() {
		if len(reply.GetValue()) > stepValueBytesMax {
			return true
		}
	}
	for _, change := range effects.GetTimers() {
		if proto.Size(change.GetMessage()) > stepTimerBytesMax {
			return true
		}
	}
	return len(effects.GetState()) > stepValueBytesMax
}
