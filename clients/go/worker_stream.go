package seriatim

import (
	"context"
	"io"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// A node takes 8 MiB and about a million fields in one request. This many bytes have fewer fields.
const resultBytesTarget = 2 << 20

const requestResultsMax = 1024

// A worker that gives up its tasks waits this long for the node to end the stream.
const leaveMax = time.Second

// taskStream is one Work stream of a worker. One goroutine reads it, and another one writes it.
type taskStream struct {
	worker      *Worker
	name        string // With it, the nodes end this worker's earlier streams, and free their groups.
	endpoint    string
	accepted    bool          // A response has come.
	hasMetSteps bool          // A worker that refuses steps has got a task of one.
	wake        chan struct{} // Tells the writer that there is something to send.
	isOpen      atomic.Bool   // The node might have sent tasks.
	isLeaving   atomic.Bool   // The worker gives up its tasks.

	// Guarded by the pool's lock.
	jobs      map[uint64]*job // Tasks without a result, by their id.
	results   []*answer       // Not sent yet.
	hasStatus bool            // The first status has come. Some fields need it: see work.proto.
	hasSteps  bool            // The status offers steps ahead.
	mustReply bool            // A heartbeat has no answer yet.
	sentSlots int
	sentAhead bool
	sentStop  bool
}

func newTaskStream(w *Worker, name string) *taskStream {
	return &taskStream{worker: w, name: name, wake: make(chan struct{}, 1), jobs: map[uint64]*job{}}
}

// serve runs the stream until it ends. It returns nil after a graceful stop.
func (s *taskStream) serve() *Error {
	w := s.worker
	ctx, cancel := context.WithCancelCause(w.values)
	defer cancel(nil)
	leave := func() { s.leave(func() { cancel(nil) }) }
	defer context.AfterFunc(w.client.working, leave)()
	defer context.AfterFunc(w.aborting, leave)()
	silence := time.AfterFunc(silenceMax, func() { cancel(errNoAnswer) })
	defer silence.Stop()
	heartbeat := expectIn(heartbeatLate)
	return w.client.use(ctx, heartbeat, func(ctx context.Context, shared *link) error {
		l := w.client.placeStream(ctx, shared)
		defer w.client.unplaceStream(shared, l)
		s.endpoint = l.endpoint
		return s.exchange(ctx, l, func(extraWait time.Duration) time.Time {
			silence.Reset(silenceMax + extraWait)
			return heartbeat.renew(heartbeatLate + extraWait)
		})
	})
}

// leave sends stop and ends the requests, so that the node ends the stream and blames no message.
// A cancel could overtake the stop, so it is only for a node that does not answer.
func (s *taskStream) leave(cancel func()) {
	s.isLeaving.Store(true)
	if !s.isOpen.Load() {
		cancel()
		return
	}
	s.notify()
	time.AfterFunc(leaveMax, cancel)
}

// exchange opens the stream, and reads it.
func (s *taskStream) exchange(
	ctx context.Context, l *link, heard func(extraWait time.Duration) time.Time,
) error {
	w := s.worker
	slots := w.pool.attach(s)
	defer func() { w.reportStreamLoss(w.pool.detach(s)) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx,
		"seriatim-worker-stream", s.name, "seriatim-worker-slots", strconv.Itoa(slots))
	stream, err := pb.NewWorkersClient(l).Work(ctx)
	if err != nil {
		return statusError(err, nil)
	}
	s.isOpen.Store(true)
	_ = stream.Send(&pb.WorkRequest{Open: w.open()}) // If a send fails, Recv gives the reason.
	go s.write(ctx, stream)
	for {
		response, err := stream.Recv()
		if err != nil && s.isLeaving.Load() {
			return errClosed.with(Unknown)
		}
		if err == io.EOF && w.isStopping() {
			return nil
		}
		if err != nil {
			return l.failure(err, stream.Trailer())
		}
		now := heard(time.Duration(response.ExtraWaitMs) * time.Millisecond)
		l.heard()
		s.receive(response, tickOf(now))
	}
}

func (w *Worker) open() *pb.WorkOpen {
	c := w.config
	return &pb.WorkOpen{
		Topic:             c.Topic,
		Subscription:      c.Subscription,
		Worker:            c.Name,
		Concurrency:       c.Concurrency,
		MessagesPerTask:   c.MessagesPerTask,
		TaskTimeoutMs:     uint32(wholeMilliseconds(c.TaskTimeout)),
		AnswersHeartbeats: true,
		Batch:             w.batch,
	}
}

func (s *taskStream) receive(response *pb.WorkResponse, now tick) {
	w := s.worker
	if !s.accepted {
		w.client.outage.succeeded()
	}
	if !s.accepted || response.Status != nil {
		w.status.setConnected(response.Status.GetMissingPartitions())
	}
	s.accepted = true
	jobs := make([]*job, len(response.Tasks))
	for i, task := range response.Tasks {
		jobs[i] = newJob(w.values, s, task)
		jobs[i].came = now
	}
	if len(jobs) > 0 && jobs[0].task.CanPark && w.refusesSteps {
		s.hasMetSteps = true
		defer w.stop()
		for _, task := range response.Tasks { // The pool gives a lost task back without a handler.
			response.LostTasks = append(response.LostTasks, task.Id)
		}
	}
	for _, j := range w.pool.receive(s, response, jobs) {
		w.reportLoss(j)
	}
}

// queue needs the pool's lock.
func (s *taskStream) queue(a *answer) {
	s.results = append(s.results, a)
	if len(s.results) == 1 {
		s.notify()
	}
}

func (s *taskStream) notify() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// write sends all that has gathered while it sent the last request.
func (s *taskStream) write(ctx context.Context, stream pb.Workers_WorkClient) {
	defer context.AfterFunc(s.worker.stopping, s.notify)()
	for await(ctx, s.wake) {
		runtime.Gosched() // Handlers that are about to return add their results.
		isLast := s.isLeaving.Load()
		if request := s.nextRequest(); request != nil && stream.Send(request) != nil {
			return
		}
		if isLast {
			_ = stream.CloseSend()
			return
		}
	}
}

// nextRequest gives nil if there is nothing to say.
func (s *taskStream) nextRequest() *pb.WorkRequest {
	pool := &s.worker.pool
	pool.mu.Lock()
	defer pool.mu.Unlock()
	request := &pb.WorkRequest{Results: s.takeResults()}
	if !s.sentStop && (s.worker.stopping.Err() != nil || s.isLeaving.Load()) {
		request.Stop, s.sentStop = true, true
	}
	if s.hasStatus {
		request.TakesAhead = !s.sentAhead && s.worker.batch == 0
		request.TakesStepsAhead = request.TakesAhead && s.hasSteps
		s.sentAhead = true
		if slots := pool.slots(); slots != s.sentSlots {
			request.Slots, s.sentSlots = &pb.WorkSlots{Slots: uint32(slots)}, slots
		}
		if s.mustReply {
			request.Progress = s.progress()
		}
	}
	hasNews := len(request.Results) > 0 || request.Stop || request.TakesAhead || request.Slots != nil
	if !hasNews && !s.mustReply {
		return nil
	}
	s.mustReply = false
	return request
}

func (s *taskStream) takeResults() []*pb.TaskResult {
	results := make([]*pb.TaskResult, 0, len(s.results))
	bytes := 0
	for _, a := range s.results {
		bytes += a.bytes()
		if bytes > resultBytesTarget && len(results) > 0 || len(results) == requestResultsMax {
			s.notify()
			break
		}
		results = append(results, &a.result)
	}
	left := copy(s.results, s.results[len(results):])
	clear(s.results[left:])
	s.results = s.results[:left]
	return results
}

func (s *taskStream) progress() []*pb.TaskProgress {
	var progress []*pb.TaskProgress
	for id, j := range s.jobs {
		if done := j.doneMessages.Load(); done > 0 {
			progress = append(progress, &pb.TaskProgress{Task: id, DoneMessages: done})
		}
	}
	return progress
}
