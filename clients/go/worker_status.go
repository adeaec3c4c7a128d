package seriatim

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"
)

// WorkerState says whether a worker can get messages.
type WorkerState string

// The states of a worker.
const (
	WorkerDisconnected WorkerState = "disconnected" // No node has accepted its stream.
	WorkerPartial      WorkerState = "partial"      // Some partitions can't deliver.
	WorkerConnected    WorkerState = "connected"    // All partitions can deliver.
	WorkerStopped      WorkerState = "stopped"      // It has ended.
)

// WorkerStatus describes a worker, for example for a health check.
type WorkerStatus struct {
	State             WorkerState
	Since             time.Time // When this state began.
	MissingPartitions []uint32  // With WorkerPartial.
	Err               error     // Why the worker is disconnected or stopped, if there was an error.
}

// Status gives the worker's present status.
func (w *Worker) Status() WorkerStatus {
	status, _ := w.status.get()
	return status
}

// WatchStatus gives the present status, and then its changes, until the worker or the context ends.
// A slow loop gets only the newest status.
func (w *Worker) WatchStatus(ctx context.Context) iter.Seq[WorkerStatus] {
	return func(yield func(WorkerStatus) bool) {
		for {
			status, changed := w.status.get()
			if !yield(status) || status.State == WorkerStopped || !await(ctx, changed) {
				return
			}
		}
	}
}

// WaitConnected waits until the worker's state is [WorkerConnected]. It fails if the worker or the
// context ends first.
func (w *Worker) WaitConnected(ctx context.Context) error {
	for status := range w.WatchStatus(ctx) {
		switch {
		case status.State == WorkerConnected:
			return nil
		case status.State == WorkerStopped && status.Err != nil:
			return status.Err
		case status.State == WorkerStopped:
			return refusal(ErrClosed, "the worker has stopped")
		}
	}
	return contextError(ctx, NotApplied, "the worker is still "+string(w.Status().State))
}

// statusBoard has a worker's status.
type statusBoard struct {
	mu      sync.Mutex
	status  WorkerStatus
	changed chan struct{} // Closed and replaced at each change.
}

func (b *statusBoard) get() (WorkerStatus, <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	status := b.status
	status.MissingPartitions = slices.Clone(status.MissingPartitions)
	return status, b.changed
}

func (b *statusBoard) set(status WorkerStatus) {
	b.mu.Lock()
	defer b.mu.Unlock()
	old := b.status
	status.Since = old.Since
	if status.State != old.State {
		status.Since = time.Now()
	} else if status.Err == nil && slices.Equal(status.MissingPartitions, old.MissingPartitions) {
		return
	}
	b.status = status
	if b.changed != nil {
		close(b.changed)
	}
	b.changed = make(chan struct{})
}

func (b *statusBoard) setConnected(missingPartitions []uint32) {
	if len(missingPartitions) == 0 {
		b.set(WorkerStatus{State: WorkerConnected})
	} else {
		b.set(WorkerStatus{State: WorkerPartial, MissingPartitions: missingPartitions})
	}
}
