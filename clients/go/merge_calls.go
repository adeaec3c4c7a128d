package seriatim

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	mergeCallsMax             = 2              // In flight, for one client.
	mergesMax, mergesBytesMax = 256, 512 << 10 // In one call.
	mergeReadBytesMax         = 256 << 10

	mergeFailurePause = Postpone(time.Second)
)

// mergeCalls lets the concurrent merges of a client share their calls of MergeStates.
type mergeCalls struct {
	transport *transport

	mu       sync.Mutex
	waiting  []*waitingMerge
	inFlight int
}

type waitingMerge struct {
	ctx     context.Context // Ends when nobody waits for the result any more.
	request *pb.StateMerge
	done    chan struct{} // Closed after result or err is set.
	result  *pb.MergedState
	err     *Error
}

// mergeFailure is the error of a call, for which no message is to blame. So it postpones a step.
type mergeFailure struct{ cause *Error }

func (f mergeFailure) Error() string   { return "the state can't be merged now: " + f.cause.Error() }
func (f mergeFailure) Unwrap() []error { return []error{f.cause, mergeFailurePause} }

func (c *mergeCalls) merge(ctx context.Context, request *pb.StateMerge) (*pb.MergedState, error) {
	if size := len(request.Read); size > mergeReadBytesMax { // It could spoil the call for others.
		const text = "the state as it was read has %d bytes; the limit is %d"
		return nil, refusal(ErrInvalidMessage, text, size, mergeReadBytesMax)
	}
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	m := &waitingMerge{ctx: ctx, request: request, done: make(chan struct{})}
	c.mu.Lock()
	c.waiting = append(c.waiting, m)
	if c.inFlight < mergeCallsMax {
		c.inFlight++
		go c.callForAll()
	}
	c.mu.Unlock()
	if !await(ctx, m.done) {
		return nil, mergeFailure{contextError(ctx, NotApplied, "no node has answered")}
	}
	if m.err != nil {
		return nil, mergeFailure{m.err.with(NotApplied)}
	}
	return m.result, nil
}

func (c *mergeCalls) callForAll() {
	for merges := c.take(); len(merges) > 0; merges = c.take() {
		results, err := c.call(merges)
		for i, m := range merges {
			if m.err = asError(err); err == nil {
				m.result = results[i]
			}
			close(m.done)
		}
	}
}

// take gives the merges of the next call. If there are none, the caller must end.
func (c *mergeCalls) take() []*waitingMerge {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = slices.DeleteFunc(c.waiting, func(m *waitingMerge) bool { return m.ctx.Err() != nil })
	count, bytes := 0, 0
	for _, m := range c.waiting {
		bytes += len(m.request.Stored) + len(m.request.Read) + len(m.request.State)
		if count == mergesMax || count > 0 && bytes > mergesBytesMax {
			break
		}
		count++
	}
	if count == 0 {
		c.inFlight--
	}
	merges := slices.Clone(c.waiting[:count])
	c.waiting = slices.Delete(c.waiting, 0, count)
	return merges
}

// call ends when none of its merges waits any more.
func (c *mergeCalls) call(merges []*waitingMerge) ([]*pb.MergedState, error) {
	ctx, cancel := context.WithCancel(c.transport.ctx)
	go func() {
		defer cancel()
		for _, m := range merges {
			<-m.ctx.Done()
		}
	}()
	request, response := &pb.MergeStatesRequest{}, &pb.MergeStatesResponse{}
	for _, m := range merges {
		request.Merges = append(request.Merges, m.request)
	}
	err := c.transport.invoke(ctx, pb.Subscriptions_MergeStates_FullMethodName, request, response)
	switch {
	case errors.Is(err, ErrUnsupported):
		err = refusal(ErrUnsupported, "the node can't keep the unknown fields of a state; upgrade the nodes first")
	case err == nil && len(response.Results) != len(merges):
		err = refusal(ErrInternal, "the node has answered %d of %d merges", len(response.Results), len(merges))
	}
	return response.Results, err
}
