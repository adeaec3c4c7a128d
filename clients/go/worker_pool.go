package seriatim

import (
	"context"
	"slices"
	"sync"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// A task that can't start for this long goes back to the node.
const startWaitMax = time.Second

// handlerPool runs the tasks of a worker's streams. It starts a task only if a slot is free, and
// its groups have no handler. Both can be taken by a handler whose stream has ended.
//
// A runner goroutine handles tasks until none is ready. Before each one it starts a further runner
// if more are ready, and none is starting. So a blocked handler delays no other task, and quick
// handlers need few goroutines.
type handlerPool struct {
	concurrency int
	run         func(*job)    // Fills the job's result.
	returnWait  time.Duration // For a cancelled handler, before the log names it.
	runners     sync.WaitGroup

	mu        sync.Mutex
	stream    *taskStream          // Nil between two streams.
	claims    map[taskKey]struct{} // The groups of the ready and the running jobs.
	ready     []*job               // They need only a slot.
	blocked   []*job               // Another job has one of their groups.
	running   int
	inherited int  // Running jobs of earlier streams.
	starting  bool // A runner has been started, and has not taken the lock yet.
}

// attach begins a stream, and gives its slots.
func (p *handlerPool) attach(s *taskStream) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stream, s.sentSlots = s, p.slots()
	return s.sentSlots
}

// detach ends a stream. Its handlers go on, but their results are not sent. It gives the running
// jobs that it has cancelled.
func (p *handlerPool) detach(s *taskStream) (lost []*job) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, j := range p.ready {
		p.unclaim(j)
	}
	for id, j := range s.jobs {
		if j.waiting {
			delete(s.jobs, id)
		} else if !j.cancelled.Load() {
			lost = append(lost, j)
		}
		j.cancel()
		j.endWait()
	}
	p.stream, p.ready, p.blocked, p.inherited = nil, nil, nil, p.running
	s.results = nil
	return lost
}

func (p *handlerPool) slots() int { return p.concurrency - p.inherited }

// wait tells whether all handlers have returned before the context ended. No stream may be
// attached.
func (p *handlerPool) wait(ctx context.Context) bool {
	ended := make(chan struct{})
	go func() {
		p.runners.Wait()
		close(ended)
	}()
	await(ctx, ended)
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running == 0
}

// receive applies a response. The jobs are its tasks. It gives the running jobs that it has
// cancelled.
func (p *handlerPool) receive(s *taskStream, response *pb.WorkResponse, jobs []*job) (lost []*job) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s.hasStatus = s.hasStatus || response.Status != nil
	s.hasSteps = s.hasSteps || response.Status.GetGivesStepsAhead()
	if len(response.Tasks)+len(response.LostTasks) == 0 {
		s.mustReply = true
		s.notify()
	}
	for _, j := range jobs {
		p.add(j)
	}
	for _, id := range response.LostTasks {
		if j := s.jobs[id]; j != nil && p.lose(j, slices.Contains(response.CancelledTasks, id)) {
			lost = append(lost, j)
		}
	}
	p.wakeRunner()
	return lost
}

// answerStep sends the result of a step whose task goes on.
func (p *handlerPool) answerStep(s *taskStream, step *answer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s == p.stream {
		s.queue(step)
	}
}

// add queues a job. The caller has the lock, as for all methods below except work.
func (p *handlerPool) add(j *job) {
	s := j.stream
	s.jobs[j.task.Id] = j
	isBlocked := !p.claim(j)
	if s.hasStatus && (isBlocked || p.running+len(p.ready) >= p.concurrency) {
		p.limitWait(j)
	}
	if isBlocked {
		p.blocked = append(p.blocked, j)
		return
	}
	p.ready = append(p.ready, j)
}

// claim takes all groups of a job, or none.
func (p *handlerPool) claim(j *job) bool {
	parts := partsOf(j.task)
	for _, part := range parts {
		if _, isTaken := p.claims[keyOf(part)]; isTaken {
			return false
		}
	}
	for _, part := range parts {
		p.claims[keyOf(part)] = struct{}{}
	}
	return true
}

func (p *handlerPool) unclaim(j *job) {
	for _, part := range partsOf(j.task) {
		delete(p.claims, keyOf(part))
	}
}

func (p *handlerPool) limitWait(j *job) {
	wait := startWaitMax
	if timeout := j.stream.worker.config.TaskTimeout; timeout > 0 {
		wait = min(wait, timeout/2)
	}
	j.waitLimit = time.AfterFunc(wait, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.giveBack(j)
	})
}

// lose stops the work on a task whose lease or time has ended, or whose message is cancelled. It
// tells whether that has cancelled a handler.
func (p *handlerPool) lose(j *job, isMessageCancelled bool) bool {
	isRunning := !j.waiting && !j.cancelled.Load()
	switch {
	case isRunning && isMessageCancelled:
		j.cancelFor(lostByCancel, errTaskCanceled)
	case isRunning && j.hasUsedItsTime():
		j.cancelFor(lostAtTimeLimit, errTaskTimedOut)
	default:
		j.cancel()
	}
	p.giveBack(j)
	return isRunning
}

// giveBack answers a task without a handler, if it still waits for one.
func (p *handlerPool) giveBack(j *job) {
	if !j.waiting {
		return
	}
	j.endWait()
	j.cancel()
	if at := slices.Index(p.blocked, j); at >= 0 {
		p.blocked = slices.Delete(p.blocked, at, at+1)
	} else {
		p.ready = slices.DeleteFunc(p.ready, func(other *job) bool { return other == j })
		p.freeGroups(j)
	}
	j.result.Outcome, j.result.Reason = pb.TaskOutcome_TASK_OUTCOME_NOT_STARTED, "no handler was free"
	p.answer(j)
	p.wakeRunner()
}

// freeGroups passes a job's groups on to the first jobs that wait for them.
func (p *handlerPool) freeGroups(j *job) {
	p.unclaim(j)
	blocked := p.blocked
	p.blocked = nil
	for _, next := range blocked {
		if p.claim(next) {
			p.ready = append(p.ready, next)
		} else {
			p.blocked = append(p.blocked, next)
		}
	}
}

func (p *handlerPool) answer(j *job) {
	delete(j.stream.jobs, j.task.Id)
	j.stream.queue(&j.answer)
}

func (p *handlerPool) canStart() bool { return len(p.ready) > 0 && p.running < p.concurrency }

func (p *handlerPool) wakeRunner() {
	if !p.starting && p.canStart() {
		p.starting = true
		p.runners.Go(p.work)
	}
}

// work is the body of a runner.
func (p *handlerPool) work() {
	var current *job
	defer func() {
		if current != nil { // The handler has ended this goroutine, for example with t.Fatal.
			p.mu.Lock()
			p.finish(current)
			p.wakeRunner()
			p.mu.Unlock()
		}
	}()
	p.mu.Lock()
	p.starting = false
	for p.canStart() {
		current = p.take()
		p.wakeRunner()
		p.mu.Unlock()
		p.run(current)
		p.mu.Lock()
		p.finish(current)
		current = nil
	}
	p.mu.Unlock()
}

func (p *handlerPool) take() *job {
	j := p.ready[0]
	p.ready[0] = nil
	p.ready = p.ready[1:]
	j.endWait()
	p.running++
	return j
}

func (p *handlerPool) finish(j *job) {
	p.running--
	p.freeGroups(j)
	if j.stream == p.stream {
		p.answer(j)
		return
	}
	delete(j.stream.jobs, j.task.Id)
	p.inherited--
	if p.stream != nil {
		p.stream.notify() // It has one more slot.
	}
}
