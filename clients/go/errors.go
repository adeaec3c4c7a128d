package seriatim

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// Code is the stable name of an error, and a target for [errors.Is]. The README lists the codes.
type Code string

// Outcome says whether a failed call has changed something.
type Outcome string

const (
	ErrBufferFull       Code = "BUFFER_FULL"       // Wait for earlier sends, and send again.
	ErrClosed           Code = "CLOSED"            // The producer or the client is closed.
	ErrDeadline         Code = "DEADLINE"          // The time for the call is over.
	ErrEarlierFailed    Code = "EARLIER_FAILED"    // This send would overtake one that has failed.
	ErrSequenceConflict Code = "SEQUENCE_CONFLICT" // See [ExpectSequence].

	NotApplied Outcome = "not-applied" // Certainly nothing has changed.
	Unknown    Outcome = "unknown"     // The call, or a part of it, might have taken effect.
)

// Error is the error of every call in this package. Check its Code, and never its text.
type Error struct {
	Code            Code
	Outcome         Outcome
	Message         string
	CurrentSequence uint64        // With ErrSequenceConflict: the group's last sequence.
	RetryAfter      time.Duration // With LIMIT_EXCEEDED: how long to wait.
	cause           error         // Of gRPC or of the context.
}

func (c Code) Error() string          { return string(c) }
func (e *Error) Error() string        { return fmt.Sprintf("%s (%s): %s", e.Code, e.Outcome, e.Message) }
func (e *Error) Is(target error) bool { return target == e.Code }
func (e *Error) Unwrap() error        { return e.cause }
func (e *Error) retryable() bool      { return slices.Contains(retryableCodes, string(e.Code)) }
func (e *Error) badInput() bool       { return status.Code(e) == codes.InvalidArgument }
func (e Error) with(o Outcome) *Error { e.Outcome = o; return &e }

var retryableCodes = strings.Fields(`TOPIC_NOT_READY NOT_LEADER NO_LEADER NO_META_LEADER
	NOT_COMMITTED PEER_UNREACHABLE NOT_READY SHUTTING_DOWN STALE_ROUTE WRONG_CLUSTER NEW_CLUSTER
	OVERLOADED DISK_FULL DEADLINE SUBSCRIPTION_NOT_READY TOO_MANY_CONSUMERS LIMIT_EXCEEDED`)
var errClosed = refusal(ErrClosed, "the producer or the client is closed")
var errStopTimeout = refusal(ErrDeadline, "the tasks did not end within StopTimeout").with(Unknown)

func refusal(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Outcome: NotApplied, Message: fmt.Sprintf(format, args...)}
}

func contextError(ctx context.Context, outcome Outcome, message string) *Error {
	code := map[error]Code{context.DeadlineExceeded: ErrDeadline, context.Canceled: "CANCELLED"}[ctx.Err()]
	return &Error{Code: code, Outcome: outcome, Message: message, cause: ctx.Err()}
}

// statusError translates a failed call. Without trailers, gRPC or a proxy has made the status.
func statusError(err error, trailers metadata.MD) *Error {
	trailer := func(name string) string { return strings.Join(trailers.Get(name), "") }
	byStatus := map[codes.Code]Code{codes.DeadlineExceeded: ErrDeadline,
		codes.Unauthenticated: "UNAUTHENTICATED", codes.PermissionDenied: "PERMISSION_DENIED"}
	if trailer("content-type") != "" { // Otherwise it is the 404 of a proxy that has no route yet.
		byStatus[codes.Unimplemented] = "UNSUPPORTED"
	}
	code := cmp.Or(Code(trailer("seriatim-code")), byStatus[status.Code(err)], "PEER_UNREACHABLE")
	outcome := cmp.Or(Outcome(trailer("seriatim-outcome")), Unknown)
	wait, _ := time.ParseDuration(trailer("seriatim-retry-after-ms") + "ms")
	return &Error{code, outcome, status.Convert(err).Message(), 0, wait, err}
}
