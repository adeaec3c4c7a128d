package seriatim

import pb "seriatim.invalid/seriatim/seriatimpb"

// unwrapped turns a batch of one group into an ordinary task, so that logs and spans name the group.
func unwrapped(task *pb.Task) *pb.Task {
	if len(task.Parts) != 1 {
		return task
	}
	task.Parts[0].Id = task.Id
	return task.Parts[0]
}

// partsOf gives one task for each group of a task.
func partsOf(task *pb.Task) []*pb.Task {
	if len(task.Parts) > 0 {
		return task.Parts
	}
	return []*pb.Task{task}
}

func messageCount(parts []*pb.Task) (count int) {
	for _, part := range parts {
		count += len(part.Messages)
	}
	return count
}

// whole gives the range of all messages of a part.
func whole(part *pb.Task) *invocation { return &invocation{task: part, to: len(part.Messages)} }

// joined describes a batch of several groups for a tracer.
func joined(parts []*pb.Task) *Task {
	batch := &Task{Attempt: 1, Effects: &pb.Effects{}}
	for _, part := range parts {
		task := whole(part).bytesTask()
		batch.Parts = append(batch.Parts, task)
		batch.Messages = append(batch.Messages, task.Messages...)
		batch.Sequences = append(batch.Sequences, task.Sequences...)
		batch.Offsets = append(batch.Offsets, task.Offsets...)
	}
	return batch
}
