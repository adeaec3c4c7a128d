package seriatim

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	// Waits that come together share a round: one AwaitReplies call.
	roundTime, roundTimeMin  = 2 * time.Second, 20 * time.Millisecond
	roundsMax, roundWaitsMax = 32, 1024

	// Slow waits can fill only this many long rounds. The other rounds are short, so that a new
	// wait soon finds a place.
	longRoundsMax, shortRoundTime = 16, 100 * time.Millisecond

	// After this time, a call checks its subscription again. Somebody may have deleted it.
	checkLife = 10 * time.Minute

	// Subscriptions come and go while a client lives.
	rememberedSubscriptionsMax = 10_000
)

type subscriptionKey struct{ topic, name string }

// replyWaits has a client's waits for the replies of one subscription.
type replyWaits struct {
	subscriptionKey
	transport *transport
	checkMu   contextLock // Held while a goroutine checks the subscription.

	mu           sync.Mutex // Guards the fields below, and those of each wait that change.
	checkedUntil time.Time
	queue        []*replyWait // Waits that are in no round.
	rounds       int
	longRounds   int
	starting     bool // A round has been started, and has not taken its waits yet.
}

type replyWait struct {
	ctx           context.Context
	receipt       *pb.CallReceipt
	began         time.Time
	answer        chan replyAnswer
	lastProblem   *Error // Why there is no reply yet.
	triedNewToken bool   // A node has refused the token, and none has answered since.
}

type replyAnswer struct {
	reply []byte
	err   error
}

func (c *Client) replyWaits(key subscriptionKey) *replyWaits {
	c.partsMu.Lock()
	defer c.partsMu.Unlock()
	if c.replies[key] == nil {
		if len(c.replies) >= rememberedSubscriptionsMax {
			clear(c.replies) // Open waits go on in their rounds.
		}
		c.replies[key] = &replyWaits{
			subscriptionKey: key, transport: c.transport, checkMu: newContextLock(),
		}
	}
	return c.replies[key]
}

// check finds out whether the subscription can reply, so that no message is stored in vain.
func (r *replyWaits) check(ctx context.Context) error {
	if r.isChecked() {
		return nil
	}
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	if !r.checkMu.lock(ctx) {
		return contextError(ctx, NotApplied, "no node has answered before the send")
	}
	defer r.checkMu.unlock()
	if r.isChecked() {
		return nil
	}
	err := r.transport.retry(ctx, repeatAlways, func(ctx context.Context, l *link) error {
		return r.ask(ctx, l, &pb.AwaitRepliesRequest{}, func(*pb.AwaitRepliesResponse) {})
	})
	if err != nil {
		failure := asError(err).with(NotApplied)
		failure.Message += "; nothing was sent"
		return failure
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.checkedUntil = time.Now().Add(checkLife)
	return nil
}

func (r *replyWaits) isChecked() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Now().Before(r.checkedUntil)
}

func (r *replyWaits) ask(
	ctx context.Context, l *link, request *pb.AwaitRepliesRequest, each func(*pb.AwaitRepliesResponse),
) error {
	request.Topic, request.Name = r.topic, r.name
	const method = pb.Subscriptions_AwaitReplies_FullMethodName
	return l.receiveAll(ctx, method, request, &pb.AwaitRepliesResponse{}, func(response proto.Message) bool {
		each(response.(*pb.AwaitRepliesResponse))
		return true
	})
}

// wait gives the reply to a stored message.
func (r *replyWaits) wait(ctx context.Context, stored SendResult) ([]byte, error) {
	// A node would refuse the whole round for such a receipt.
	if !validName(stored.Group) || max(stored.Offset, stored.Sequence, stored.RouteEpoch) > wireNumberMax {
		return nil, refusal(ErrInvalidArgument, "this is not the result of a send")
	}
	w := &replyWait{ctx: ctx, began: time.Now(), answer: make(chan replyAnswer, 1), receipt: &pb.CallReceipt{
		Group:      stored.Group,
		Partition:  stored.Partition,
		Offset:     stored.Offset,
		Sequence:   stored.Sequence,
		RouteEpoch: stored.RouteEpoch,
	}}
	r.enqueue(w)
	select {
	case answer := <-w.answer:
		return answer.reply, answer.err
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if w.lastProblem != nil {
		err := contextError(ctx, Unknown, w.lastProblem.Message).after(w.lastProblem)
		err.answer = w.lastProblem.answer
		return nil, err
	}
	return nil, contextError(ctx, Unknown, "no reply has come yet")
}

func (r *replyWaits) enqueue(waits ...*replyWait) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queue = append(r.queue, waits...)
	r.startRound()
}

// startRound needs the lock.
func (r *replyWaits) startRound() {
	if len(r.queue) > 0 && !r.starting && r.rounds < roundsMax {
		r.starting = true
		r.rounds++
		go r.runRound()
	}
}

func (r *replyWaits) runRound() {
	waits, timeout := r.takeWaits()
	var again []*replyWait
	if len(waits) > 0 {
		again = r.exchange(waits, timeout)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rounds--
	if timeout > shortRoundTime {
		r.longRounds--
	}
	r.queue = append(r.queue, again...)
	r.startRound()
}

// takeWaits also gives the round's time. A caller's first round ends before its deadline, so that
// the node can say why there is no reply.
func (r *replyWaits) takeWaits() ([]*replyWait, time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queue = slices.DeleteFunc(r.queue, func(w *replyWait) bool { return w.ctx.Err() != nil })
	count := min(len(r.queue), roundWaitsMax)
	waits := slices.Clone(r.queue[:count])
	r.queue = slices.Delete(r.queue, 0, count)
	r.starting = false
	r.startRound()
	timeout := roundTime
	if r.longRounds >= longRoundsMax {
		timeout = shortRoundTime
	}
	for _, w := range waits {
		if deadline, ok := w.ctx.Deadline(); ok && w.lastProblem == nil {
			timeout = min(timeout, time.Until(deadline)*3/4)
		}
	}
	if timeout > shortRoundTime {
		r.longRounds++
	}
	return waits, max(timeout, roundTimeMin)
}

// exchange makes the call of one round, and gives the waits that need another one.
func (r *replyWaits) exchange(waits []*replyWait, timeout time.Duration) []*replyWait {
	request := &pb.AwaitRepliesRequest{TimeoutMs: uint32(timeout.Milliseconds())}
	for _, w := range waits {
		request.Receipts = append(request.Receipts, w.receipt)
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(r.transport.ctx, timeout+defaultTimeout)
	defer cancel()
	open := slices.Clone(waits)
	err := r.transport.useQuiet(ctx, func(ctx context.Context, l *link) error {
		return r.ask(ctx, l, request, func(response *pb.AwaitRepliesResponse) {
			for i, place := range response.Places {
				if w := valueAt(open, int(place)); w != nil && r.answer(w, valueAt(response.Answers, i)) {
					open[place] = nil
				}
			}
		})
	})
	open = slices.DeleteFunc(open, func(w *replyWait) bool { return w == nil })
	if err != nil {
		open = slices.DeleteFunc(open, func(w *replyWait) bool { return r.refuse(w, err) })
	}
	if len(open) > 0 && (err != nil || time.Since(began) < timeout/2) { // It has ended early.
		sleep(r.transport.ctx, backoff(time.Since(open[0].began), cmp.Or(err, &Error{})))
	}
	return open
}

// answer applies a node's answer, and tells whether that ends the wait.
func (r *replyWaits) answer(w *replyWait, answer *pb.CallAnswer) bool {
	if answer == nil {
		return false
	}
	if answer.Code != "" {
		err := &Error{Code: Code(answer.Code), Outcome: Unknown, Message: answer.Message, answer: answer}
		return r.refuse(w, err)
	}
	if answer.Refused {
		const message = "the step has refused the call; ReplyError.Refusal says why"
		w.answer <- replyAnswer{err: &Error{Code: ErrRefused, Outcome: Unknown, Message: message, answer: answer}}
		return true
	}
	w.answer <- replyAnswer{reply: answer.Reply}
	return true
}

// refuse notes why a wait has no reply, and tells whether that ends it.
func (r *replyWaits) refuse(w *replyWait, err *Error) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	renews := r.transport.security.mayRenew(err) && !w.triedNewToken
	if err.Retryable() || renews {
		w.lastProblem, w.triedNewToken = err, renews
		return false
	}
	switch err.Code {
	case ErrUnknownSubscription, ErrUnknownTopic, ErrInvalidSubscription, ErrPermissionDenied:
		r.checkedUntil = time.Time{}
	}
	w.answer <- replyAnswer{err: err}
	return true
}
