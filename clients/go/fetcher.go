package seriatim

import (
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

	// After a recovery, the other streams of a read get this time to learn of it.
	staleHoldPause = time.Second

	// A proxy can pass the pings to another node than the stream. So a stream is opened again when
	// it has been quiet for this long. The time doubles while nothing comes, for a slow link.
	quietTime, quietTimeMax = 30 * time.Second, 4 * time.Minute
)

// fetched is a message with its place, or a notice, which has no message.
type fetched struct {
	*pb.Message
	partition                    uint32
	offset, sequence, routeEpoch uint64
	timestampMs                  int64
	history                      string

	// Only in a read of events.
	position string
	reset    ResetReason
	missed   uint64
}

// fetcher reads one partition, or follows one group over the partitions. After each break it
// continues at its last position.
type fetcher struct {
	transport    *transport
	topic, group string
	partition    uint32
	from         StartPosition
	follows      bool
	progress     *readProgress // Nil unless the read has other partitions too.
	givesEvents  bool          // Otherwise a reset or a gap ends the read.

	position   string // Empty until the first response.
	hasYielded bool   // The application has got a message.
}

// run gives nil at the end of the read, or when yield returns false.
func (f *fetcher) run(ctx context.Context, yield func([]fetched) bool) error {
	retry := streamRetry{security: f.transport.security, endless: f.follows}
	patience := quietTime
	for {
		wasQuiet, held := false, holdPassed
		var broken error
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
				response := m.(*pb.FetchResponse)
				if broken = f.checkContinues(response); broken != nil {
					return false
				}
				if held = f.progress.hold(ctx, response); held != holdPassed {
					return false
				}
				if batch := f.advance(response); len(batch) > 0 && !yield(batch) {
					return false
				}
				f.progress.advance(f.partition, response)
				return true
			})
			wasQuiet = err != nil && !quiet.Stop()
			if wasQuiet {
				return nil
			}
			return err
		})
		switch {
		case broken != nil:
			return broken
		case held == holdBroken:
			return refusal(ErrReadReset, "a recovery has changed the topic during the read; read it again")
		case held == holdStale && !sleep(ctx, staleHoldPause):
			return contextError(ctx, NotApplied, "the context has ended")
		case held == holdStale:
			continue
		case wasQuiet && !f.follows && patience == quietTimeMax:
			return refusal(ErrDeadline, "the node answers, but has sent no message for minutes")
		case wasQuiet:
			patience = min(2*patience, quietTimeMax)
			continue
		case err == nil:
			return nil
		case hasEnded(ctx):
			return contextError(ctx, NotApplied, "the context has ended")
		case hasLostCluster(err, retry.failingSince):
			return err.with(NotApplied)
		}
		if err := retry.pause(ctx, f.interpret(err, retry.failingSince)); err != nil {
			return err
		}
	}
}

// hasLostCluster keeps a read from waiting for a cluster that a restore has replaced.
func hasLostCluster(err *Error, failingSince time.Time) bool {
	isOther := err.Code == ErrNewCluster || err.Code == ErrWrongCluster
	return isOther && !failingSince.IsZero() && time.Since(failingSince) >= otherClusterMax
}

func (f *fetcher) request() *pb.FetchRequest {
	request := &pb.FetchRequest{
		Topic:       f.topic,
		Partition:   f.partition,
		Group:       f.group,
		FollowGroup: f.group != "",
		UntilEnd:    !f.follows,
		WholeTopic:  f.progress != nil,
		Notices:     true,
		Position:    f.position,
	}
	if f.position == "" {
		f.from.applyToFetch(request)
	}
	return request
}

// hasNothing tells whether the reader has no message and no place that a change could break.
func (f *fetcher) hasNothing() bool { return !f.hasYielded && f.from.takesWhatIsStored() }

// interpret makes an error retryable if the next request can avoid it.
func (f *fetcher) interpret(err *Error, failingSince time.Time) *Error {
	err = err.with(NotApplied)
	switch {
	case err.Code == ErrInvalidRequest && f.progress != nil:
		return refusal(ErrUnsupported, "a read of several partitions needs nodes of 0.3.0 (%s)", err.Message)
	case err.Code == ErrOffsetOutOfRange && (f.hasNothing() || f.position != ""):
		if f.hasNothing() {
			f.position = "" // Retention has moved the start.
		}
		err.transient = failingSince.IsZero() || time.Since(failingSince) < leaderBehindMax
	}
	return err
}

// checkContinues fails at a reset or a gap of which the application would not hear.
func (f *fetcher) checkContinues(response *pb.FetchResponse) error {
	switch {
	case f.givesEvents || f.hasNothing():
		return nil
	case response.ResetReason != "":
		return refusal(ErrReadReset, "the stored messages don't continue the read (%.100q); "+
			"drop what you have read, and read again from the start", response.ResetReason)
	case response.RemovedMessages > 0:
		return refusal(ErrOffsetOutOfRange, "%d unread messages of the group %q are removed; "+
			"read again from the start", response.RemovedMessages, f.group)
	}
	return nil
}

// advance notes the position after a response, and gives what the application gets of it.
func (f *fetcher) advance(response *pb.FetchResponse) []fetched {
	batch := messagesOfResponse(response)
	if len(batch) == 0 {
		f.position = response.Position
		if !f.givesEvents {
			return nil
		}
		return []fetched{{
			partition: response.Partition,
			position:  response.Position,
			reset:     ResetReason(response.ResetReason),
			missed:    response.RemovedMessages,
		}}
	}
	f.position = f.positionOf(batch[len(batch)-1])
	batch = f.dropEarly(batch)
	f.hasYielded = f.hasYielded || len(batch) > 0
	if f.givesEvents {
		for i := range batch {
			batch[i].position = f.positionOf(batch[i])
		}
	}
	return batch
}

func (f *fetcher) positionOf(m fetched) string {
	if f.group == "" {
		return fmt.Sprintf("p%d:%d:%d:%s", m.partition, m.offset+1, m.timestampMs, m.history)
	}
	return fmt.Sprintf("%d:%d:%d:%s", m.routeEpoch, m.sequence, m.timestampMs, m.history)
}

// dropEarly drops the messages before the start's time. A node gives them if that is in the future.
func (f *fetcher) dropEarly(batch []fetched) []fetched {
	if f.from.kind != startTime || f.hasYielded {
		return batch
	}
	at := slices.IndexFunc(batch, func(m fetched) bool { return m.timestampMs >= f.from.time.UnixMilli() })
	if at < 0 {
		return nil
	}
	return batch[at:]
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
				history:     response.History,
			})
			offset++
			if sequence > 0 { // Messages without a group have none.
				sequence++
			}
		}
	}
	return batch
}
