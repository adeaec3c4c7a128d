package seriatim

import (
	"bytes"
	"context"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// After a timeout, a request gets the time that its bytes need at this rate. The first attempt does
// not, because only its timeout shows a frozen node behind a proxy.
const slowBytesPerSecond = 64 << 10

// request has one run of each of its groups. If they have no identity, it asks for one instead.
// Its attempt runs without the producer's lock, so it reads no group.
type request struct {
	producer *Producer
	topic    string
	identity *identity // Nil: the request asks for one.
	runs     []sentRun
	messages [][]byte
	timeout  time.Duration

	// The answer.
	newIdentity *identity
	opened      *pb.OpenWriterResponse
	reply       *pb.OrderedProduceResponse
	failures    map[int]*Error // By the index of the message, or of the group that was opened.
}

// sentRun is a group's run at the moment of a request.
type sentRun struct {
	group        *group
	head         *Future
	parts        []*part // Nil unless the run is shared.
	firstMessage int     // In the request.
	firstTimer   int
	length       int
	sequence     uint64
	began        time.Time
	unknown      bool
}

func (p *Producer) newRequest(groups []*group) *request {
	r := &request{producer: p, topic: groups[0].topic, identity: groups[0].identity}
	r.runs = make([]sentRun, len(groups))
	r.messages = make([][]byte, 0, len(groups))
	now, timers, timeouts, size := time.Now(), 0, 0, 0
	for i, g := range groups {
		g.phase = flying
		if g.began.IsZero() {
			g.began = now
		}
		r.runs[i] = sentRun{
			group:        g,
			head:         g.head,
			firstMessage: len(r.messages),
			firstTimer:   timers,
			parts:        g.openParts,
			sequence:     g.stored + 1,
			began:        g.began,
			unknown:      g.unknown,
		}
		if g.parts == nil {
			r.addMessages(g.queue[:g.length])
		}
		for _, part := range g.openParts {
			r.addMessages(g.queue[part.from:part.to])
		}
		r.runs[i].length = len(r.messages) - r.runs[i].firstMessage
		timers += len(g.head.timers)
		timeouts = max(timeouts, g.timeouts)
		size += g.bytes
	}
	seconds := 2 * timeouts
	if timeouts > 0 && r.identity != nil {
		seconds += size / slowBytesPerSecond
	}
	r.timeout = min(attemptTimeout+time.Duration(seconds)*time.Second, attemptTimeoutMax)
	return r
}

func (r *request) addMessages(entries []entry) {
	for _, e := range entries {
		r.messages = append(r.messages, e.wire)
	}
}

func (r *request) attempt(ctx context.Context, l *link) error {
	broker := pb.NewBrokerClient(l)
	switch {
	case r.identity != nil:
		return r.produce(ctx, broker)
	case r.producer.name != nil:
		return r.openGroups(ctx, broker)
	}
	reply, err := broker.InitProducer(ctx, &pb.InitProducerRequest{})
	if err == nil {
		r.newIdentity = &identity{id: reply.ProducerId, epoch: reply.Epoch}
	}
	return err
}

// openGroups asks where a named producer continues in each group.
func (r *request) openGroups(ctx context.Context, broker pb.BrokerClient) error {
	names := make([]string, len(r.runs))
	for i, run := range r.runs {
		names[i] = run.group.name
	}
	var err error
	r.newIdentity, r.opened, err = r.producer.name.ask(ctx, broker, r.topic, names)
	r.failures = partitionErrors(r.opened.GetPartitionErrors())
	return err
}

// produce sends the runs. If that stores nothing, a partition's error can cause a fail-over too.
func (r *request) produce(ctx context.Context, broker pb.BrokerClient) error {
	reply, err := broker.OrderedProduce(ctx, r.encode())
	if err != nil {
		return err
	}
	if min(len(reply.Partitions), len(reply.Offsets), len(reply.Sequences)) < len(r.messages) {
		return &Error{Code: ErrInternal, Outcome: Unknown, Message: "the response lacks receipts"}
	}
	r.reply, r.failures = reply, partitionErrors(reply.PartitionErrors)
	if reply.SuccessfulMessages == 0 {
		for _, failure := range r.failures {
			if failure.Retryable() {
				return failure
			}
		}
	}
	return nil
}

func (r *request) encode() *pb.OrderedProduceRequest {
	count := len(r.runs)
	out := &pb.OrderedProduceRequest{
		Topic:                r.topic,
		ProducerId:           r.identity.id,
		ProducerEpoch:        r.identity.epoch,
		RunLengths:           make([]uint32, count),
		RunSequences:         make([]uint64, count),
		RunExpectedSequences: make([]uint64, count),
	}
	for i, run := range r.runs {
		out.RunLengths[i] = uint32(run.length)
		out.RunSequences[i] = run.sequence
		out.RunExpectedSequences[i] = run.head.expected
		for _, part := range run.parts {
			out.PartLengths = append(out.PartLengths, uint32(part.length()))
			out.PartIds = append(out.PartIds, part.send.id)
		}
		if run.parts != nil {
			setColumn(&out.RunParts, count, i, uint32(len(run.parts)))
		} else if run.head.id != "" {
			setColumn(&out.RunIds, count, i, run.head.id)
		}
		if run.unknown {
			setColumn(&out.RunAgesMs, count, i, uint64(max(1, time.Since(run.began).Milliseconds())))
		}
		out.Timers = append(out.Timers, run.head.timers...)
	}
	// The messages are encoded already. Protobuf writes unknown fields as they are.
	out.ProtoReflect().SetUnknown(bytes.Join(r.messages, nil))
	return out
}

// setColumn sets one value of a column that a request leaves out while all its values are zero.
func setColumn[T any](column *[]T, length, at int, value T) {
	if *column == nil {
		*column = make([]T, length)
	}
	(*column)[at] = value
}

// valueAt gives zero for a column that a response has left out.
func valueAt[T any](column []T, at int) T {
	if at >= len(column) {
		var zero T
		return zero
	}
	return column[at]
}
