package seriatim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Code is the stable name of an error, and a target for [errors.Is].
type Code string

// The codes that the client adds to those of the nodes.
const (
	ErrBufferFull      Code = "BUFFER_FULL"      // The producer's buffer has no space.
	ErrClosed          Code = "CLOSED"           // The producer, worker or client is closed.
	ErrDecode          Code = "DECODE"           // A stored value, state or reply can't be decoded.
	ErrEarlierFailed   Code = "EARLIER_FAILED"   // This send would overtake one that has failed.
	ErrInvalidArgument Code = "INVALID_ARGUMENT" // The client has refused an argument.
)

// Error gives the code as text.
func (c Code) Error() string { return string(c) }

// Outcome says whether a failed call has changed something.
type Outcome string

// The outcomes of a failed call.
const (
	NotApplied Outcome = "not-applied" // Certainly nothing has changed.
	Unknown    Outcome = "unknown"     // The call, or a part of it, might have taken effect.
)

// Error is the error of every call in this package. Check its Code, and never its text.
type Error struct {
	Code            Code
	Outcome         Outcome
	Message         string
	CurrentSequence uint64        // With ErrSequenceConflict: the group's last sequence.
	RetryAfter      time.Duration // With ErrLimitExceeded: how long to wait.
	Halted          bool          // The send's group is halted: see [Producer.ResumeGroup].
	CallID          string        // Of a call that was queued, also if the client chose it. See [WithID].

	// FirstReceipt comes with ErrIDReused, and describes the last message of the first send with
	// that id. [Steps.AwaitReply] takes it. Nil: that send had only timers, or the node is old.
	// Only the send's own error has it, and not that of a flush.
	FirstReceipt *SendResult

	// Last is the error of the last attempt before the time was over, or nil. With
	// ErrEarlierFailed, it is the error of the earlier send.
	Last *Error

	answer *pb.CallAnswer // Why a wait has no reply, or nil. No text of the error may show its reason.

	cause      error // Of gRPC, the context, a codec or a token source.
	transient  bool  // The error is retryable, whatever its code is.
	local      bool  // No node was asked, so another endpoint can't help.
	failedOver bool  // The endpoint was not reached, and the next attempt goes to another one.
	refusedRun int   // The run for which a node has refused a produce request, from 1. 0: none.
}

// Error gives the code, the outcome and the message.
func (e *Error) Error() string { return fmt.Sprintf("%s (%s): %s", e.Code, e.Outcome, e.Message) }

// Is tells whether the target is the error's [Code].
func (e *Error) Is(target error) bool { return target == e.Code }

// Unwrap gives the cause, such as the error of a context or a codec.
func (e *Error) Unwrap() error { return e.cause }

// Retryable tells whether the same request may succeed after a pause. Look at the Outcome before
// you repeat a request that changes something.
func (e *Error) Retryable() bool {
	if e.Code == ErrEarlierFailed && e.Halted {
		return false // No pause ends a halt.
	}
	return e.transient || slices.Contains(retryableCodes, e.Code)
}

// with gives a copy that has another outcome.
func (e *Error) with(outcome Outcome) *Error {
	changed := *e
	changed.Outcome = outcome
	return &changed
}

// forOthers gives the error without its first receipt, with which another caller would get the
// reply to somebody else's request. It gives nil for nil.
func (e *Error) forOthers() *Error {
	if e == nil || e.FirstReceipt == nil {
		return e
	}
	changed := *e
	changed.FirstReceipt = nil
	return &changed
}

// after notes what has led to a new error. Only the error of a token source becomes a cause too,
// so that errors.Is matches no second code.
func (e *Error) after(last *Error) *Error {
	e.Last = last.forOthers()
	if last != nil && last.local {
		e.cause = errors.Join(e.cause, last.cause)
	}
	return e
}

var errClosed = refusal(ErrClosed, "the producer or the client is closed")

// refusal makes the error of a call that has changed nothing. The format may have one %w.
func refusal(code Code, format string, args ...any) *Error {
	text := fmt.Errorf(format, args...)
	return &Error{Code: code, Outcome: NotApplied, Message: text.Error(), cause: errors.Unwrap(text)}
}

// contextError makes the error of a call whose context has ended.
func contextError(ctx context.Context, outcome Outcome, message string) *Error {
	code, cause := ErrCanceled, ctx.Err()
	if cause == context.DeadlineExceeded {
		code = ErrDeadline
	}
	if own := context.Cause(ctx); own != cause {
		cause = errors.Join(cause, own)
	}
	return &Error{Code: code, Outcome: outcome, Message: message, cause: cause}
}

// asError gives nil for nil. The client's own functions fail only with an *Error.
func asError(err error) *Error {
	if err == nil {
		return nil
	}
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure
	}
	return &Error{Code: ErrInternal, Outcome: Unknown, Message: err.Error(), cause: err}
}

// statusError translates a failed call. Without trailers, gRPC or a proxy has made the status.
func statusError(err error, trailers metadata.MD) *Error {
	message := status.Convert(err).Message()
	if len(trailers) == 0 && strings.Contains(message, "grpc: error while marshaling") {
		return refusal(ErrInvalidArgument, "%s", message)
	}
	trailer := func(name string) string { return strings.Join(trailers.Get(name), "") }
	failure := &Error{
		Code:      Code(trailer("seriatim-code")),
		Outcome:   Outcome(trailer("seriatim-outcome")),
		Message:   message,
		cause:     err,
		transient: trailer("seriatim-retry") == "yes",
	}
	if failure.Code == "" {
		failure.Code = codeOfStatus(status.Code(err), trailer("content-type") != "")
	}
	if failure.Outcome == "" {
		failure.Outcome = Unknown
	}
	if wait, err := time.ParseDuration(trailer("seriatim-retry-after-ms") + "ms"); err == nil {
		failure.RetryAfter = wait
	}
	if run, err := strconv.Atoi(trailer("seriatim-run")); err == nil && run >= 0 {
		failure.refusedRun = run + 1
	}
	failure.FirstReceipt = parseFirstReceipt(trailer("seriatim-first-receipt"))
	return failure
}

// parseFirstReceipt gives nil for a trailer that is missing or malformed.
func parseFirstReceipt(text string) *SendResult {
	var r SendResult
	_, err := fmt.Sscanf(text, "%d:%d:%d:%d\n", &r.Partition, &r.Offset, &r.Sequence, &r.RouteEpoch)
	if err != nil {
		return nil
	}
	return &r
}

func codeOfStatus(code codes.Code, fromGRPCServer bool) Code {
	switch code {
	case codes.DeadlineExceeded:
		return ErrDeadline
	case codes.Unauthenticated:
		return ErrUnauthenticated
	case codes.PermissionDenied:
		return ErrPermissionDenied
	case codes.Unimplemented:
		if fromGRPCServer { // Otherwise it is the 404 of a proxy that has no route yet.
			return ErrUnsupported
		}
	}
	return ErrPeerUnreachable
}

// partitionErrors gives the errors of a response by the index of their message or group.
func partitionErrors(list []*pb.PartitionError) map[int]*Error {
	if len(list) == 0 {
		return nil
	}
	byIndex := map[int]*Error{}
	for _, e := range list {
		failure := partitionError(e)
		for _, index := range e.MessageIndexes {
			byIndex[int(index)] = failure
		}
	}
	return byIndex
}

func partitionError(e *pb.PartitionError) *Error {
	failure := &Error{
		Code:            Code(e.Code),
		Outcome:         Unknown,
		Message:         e.Message,
		CurrentSequence: e.CurrentSequence,
		transient:       e.Retryable,
	}
	if r := e.FirstReceipt; r != nil {
		failure.FirstReceipt = &SendResult{
			Partition: r.Partition, Offset: r.Offset, Sequence: r.Sequence, RouteEpoch: r.RouteEpoch,
		}
	}
	if e.NotApplied {
		failure.Outcome = NotApplied
	}
	return failure
}
