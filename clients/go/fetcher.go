package seriatim

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const (
	// A new leader may refuse a valid offset until its first commit.
	leaderBehindMax = 5 * time.Second

	// Only one endpoint might be of another cluster, so the others get this time to answer.
	otherClusterMax = 5 * time.Second

	// A proxy can pass the pings to another node than the stream. So a stream is opened again when
	// it has been quiet for this long. The time doubles while nothing comes, for a slow link.
	quietTime, quietTimeMax = 30 * time.Second, 4 * time.Minute
)

// fetched is a message with its place, or a notice, which has no message.
type fetched struct {
	*pb.Message
	partition                            uint32
	offset, sequence, routeEpoch, missed uint64
	timestampMs                          int64

	// Only in a read of events.
	position string
	reset    ResetReason
}

// fetcher reads one partition, or follows one group over the partitions. After each break it
// continues after the last message.
type fetcher struct {
	transport    *transport
	topic, group string
	follows      bool
	from         StartPosition

	hasPlace     bool // A response has said where the stream is, so from does not count any more.
	partition    uint32
	routeEpoch   uint64
	nextOffset   uint64
	lastSequence uint64 // The last one that the read has given or passed over; 0 until it is known.
	hasYielded   bool
	missed       uint64 // Removed messages that no record has reported yet.
	filtersTime  bool   // The node does not know a start at a time.

	// With notices, the position replaces the place. A node of an earlier release refuses them.
	givesEvents, asksNotices bool
	position                 string // After the last response that had one.
	isAtOlderNode            bool   // From a refusal of notices until the next break.
}

// run gives nil at the end of the read, or when yield returns false.
func (f *fetcher) run(ctx context.Context, yield func([]fetched) bool) error {
	retry := streamRetry{security: f.transport.security, endless: f.follows}
	patience := quietTime
	for {
		wasQuiet, turnsToNotices := false, false
		err := f.transport.useQuiet(ctx, func(ctx context.Context, l *link) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			quiet := time.AfterFunc(patience, cancel)
			defer quiet.Stop()
			const method = pb.Broker_Fetch_FullMethodName
			err := l.receiveAll(ctx, method, f.request(), &pb.FetchResponse{}, func(m proto.Message) bool {
				quiet.Stop() // The application may take its time.
				patience = quietTime
				defer quiet.Reset(patience)
				retry.progressed()
				f.transport.outage.succeeded()
				batch := f.advance(m.(*pb.FetchResponse))
				if len(batch) > 0 && !yield(batch) {
					return false
				}
				// This node was not asked for notices, because the read had no position.
				turnsToNotices = !f.asksNotices && !f.isAtOlderNode && f.position != ""
				return !turnsToNotices
			})
			wasQuiet = err != nil && !quiet.Stop()
			if wasQuiet {
				return nil
			}
			return err
		})
		switch {
		case wasQuiet && !f.follows && patience == quietTimeMax:
			return refusal(ErrDeadline, "the node answers, but has sent no message for minutes")
		case wasQuiet:
			patience = min(2*patience, quietTimeMax)
			f.askAgain()
			continue
		case turnsToNotices:
			f.askAgain()
			continue
		case err == nil:
			return nil
		case hasEnded(ctx):
			return contextError(ctx, NotApplied, "the context has ended")
		case f.hasLostCluster(err, retry.failingSince):
			return err.with(NotApplied)
		}
		if err := retry.pause(ctx, f.interpret(err, retry.failingSince)); err != nil {
			return err
		}
	}
}

// hasLostCluster keeps a read of events from waiting for a cluster that a restore has replaced.
func (f *fetcher) hasLostCluster(err *Error, failingSince time.Time) bool {
	isOther := err.Code == ErrNewCluster || err.Code == ErrWrongCluster
	return f.givesEvents && isOther && !failingSince.IsZero() && time.Since(failingSince) >= otherClusterMax
}

func (f *fetcher) request() *pb.FetchRequest {
	request := &pb.FetchRequest{
		Topic:       f.topic,
		Partition:   f.partition,
		Group:       f.group,
		FollowGroup: f.group != "",
		UntilEnd:    !f.follows,
	}
	if f.asksNotices {
		request.Notices, request.Position = true, cmp.Or(f.position, f.from.text)
	}
	switch {
	case request.Position != "":
	case f.hasPlace:
		request.Offset, request.RouteEpoch = f.nextOffset, f.routeEpoch
	case f.position != "":
		FromPosition(f.position).applyToFetch(request)
	case f.filtersTime:
		FromStart().applyToFetch(request)
	default:
		f.from.applyToFetch(request)
	}
	return request
}

// askAgain prepares for the next node. It might know notices, but takes no place with them.
func (f *fetcher) askAgain() {
	f.asksNotices = f.givesEvents && (f.position != "" || !f.hasPlace)
	f.isAtOlderNode = false
}

// interpret makes an error retryable if the next request can avoid it.
func (f *fetcher) interpret(err *Error, failingSince time.Time) *Error {
	err = err.with(NotApplied)
	kind := f.from.kind
	if err.Code != ErrInvalidRequest {
		f.askAgain()
	}
	switch {
	case err.Code == ErrInvalidRequest && f.asksNotices:
		f.asksNotices, f.isAtOlderNode, err.transient = false, true, true
	case err.Code == ErrOffsetOutOfRange:
		if !f.hasYielded && f.missed == 0 && (kind == startEarliest || kind == startTime) {
			f.hasPlace, f.position = false, "" // Retention has moved the start.
		} else if !f.hasPlace && f.position == "" {
			return err
		}
		err.transient = failingSince.IsZero() || time.Since(failingSince) < leaderBehindMax
	case err.Code != ErrInvalidRequest || f.hasPlace:
	case kind == startTime && !f.filtersTime:
		f.filtersTime, err.transient = true, true
	case kind == startAfter || kind == startLast:
		return refusal(ErrUnsupported, "the node does not know this start; upgrade it (%s)", err.Message)
	}
	return err
}

// advance notes the place after a response, and gives the messages for the application.
func (f *fetcher) advance(response *pb.FetchResponse) []fetched {
	if f.isAtOlderNode && !f.transport.warnedOfResets.Swap(true) {
		f.transport.log.Warn("seriatim: a node gives no resets, so reads miss deletions; upgrade it")
	}
	batch := messagesOfResponse(response)
	if f.asksNotices {
		f.hasPlace, f.lastSequence, f.missed = false, 0, 0
	} else {
		f.notePlace(response, batch)
	}
	if response.Position != "" {
		f.position = response.Position
		return []fetched{{
			partition: response.Partition,
			missed:    response.RemovedMessages,
			position:  response.Position,
			reset:     ResetReason(response.ResetReason),
		}}
	}
	if f.givesEvents {
		for i := range batch {
			f.position = f.positionOf(batch[i], response.History)
			batch[i].position = f.position
		}
	}
	return f.dropEarly(batch)
}

func (f *fetcher) positionOf(m fetched, history string) string {
	if history != "" {
		history = ":" + history
	}
	if f.group == "" {
		return fmt.Sprintf("p%d:%d:%d%s", m.partition, m.offset+1, m.timestampMs, history)
	}
	return fmt.Sprintf("%d:%d:%d%s", m.routeEpoch, m.sequence, m.timestampMs, history)
}

// notePlace also tells the first message how many before it are removed.
func (f *fetcher) notePlace(response *pb.FetchResponse, batch []fetched) {
	f.hasPlace, f.partition, f.routeEpoch = true, response.Partition, response.RouteEpoch
	if len(batch) == 0 {
		f.missed += response.RemovedMessages
		if response.PassedSequence > 0 {
			f.lastSequence = response.PassedSequence
		}
		f.nextOffset = response.BaseOffset
		return
	}
	first, last := &batch[0], batch[len(batch)-1]
	first.missed = f.missed + response.RemovedMessages
	// A new stream does not know the last message of the broken one.
	if f.group != "" && f.lastSequence > 0 && first.sequence > f.lastSequence {
		first.missed = max(first.missed, f.missed+first.sequence-f.lastSequence-1)
	}
	f.nextOffset, f.lastSequence, f.missed = last.offset+1, last.sequence, 0
}

// dropEarly drops the messages before the start's time. A node gives them if the time is in the
// future, or if the node is old.
func (f *fetcher) dropEarly(batch []fetched) []fetched {
	if f.from.kind == startTime && !f.hasYielded {
		at := slices.IndexFunc(batch, func(m fetched) bool {
			return m.timestampMs >= f.from.time.UnixMilli()
		})
		if at < 0 {
			return nil
		}
		batch = batch[at:]
	}
	f.hasYielded = f.hasYielded || len(batch) > 0
	return batch
}

func messagesOfResponse(response *pb.FetchResponse) []fetched {
	batch := make([]fetched, 0, len(response.Messages))
	offset := response.BaseOffset
	for run, length := range response.RunLengths {
		if run < len(response.RunOffsets) {
			offset = response.RunOffsets[run]
		}
		sequence := valueAt(response.RunSequences, run)
		for range min(int(length), len(response.Messages)-len(batch)) {
			batch = append(batch, fetched{
				Message:     response.Messages[len(batch)],
				partition:   response.Partition,
				offset:      offset,
				sequence:    sequence,
				routeEpoch:  valueAt(response.RunRouteEpochs, run),
				timestampMs: valueAt(response.RunTimestampsMs, run),
			})
			offset++
			if sequence > 0 { // Messages without a group have none.
				sequence++
			}
		}
	}
	return batch
}
