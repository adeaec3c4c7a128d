package seriatim

import (
	"context"
	"io"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const responseBytesMax = 256 << 20

// link is a connection to one endpoint. After a fail-over, it stays open until its users are done.
type link struct {
	*grpc.ClientConn
	endpoint string
	silence  *silenceCheck
	attempts *attempts
	sockets  *socketKeeper
	users    sync.WaitGroup
	forget   func() bool   // Stops waiting for Client.Close.
	answers  atomic.Uint64 // Responses and refusals of a node.
	accepted atomic.Bool   // The endpoint has answered a probe on it.

	// Guarded by transport.mu.
	streams  int                   // Long streams.
	added    []*link               // Further connections to the endpoint, for long streams only.
	watchers map[*watcher]struct{} // Not nil while a goroutine pings the node.
}

// dial makes a link. Its first call connects.
func (t *transport) dial(endpoint string) (*link, error) {
	sockets := &socketKeeper{TransportCredentials: t.security.transport}
	options := append(t.security.dialOptions(endpoint),
		grpc.WithTransportCredentials(sockets),
		grpc.WithDisableRetry(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)))
	conn, err := grpc.NewClient("passthrough:///"+endpoint, options...)
	if err != nil {
		return nil, refusal(ErrInvalidArgument, "%v", err)
	}
	forget := context.AfterFunc(t.ctx, func() { conn.Close() })
	return &link{
		ClientConn: conn,
		endpoint:   endpoint,
		silence:    t.silence,
		attempts:   t.attempts,
		sockets:    sockets,
		forget:     forget,
	}, nil
}

func (l *link) close() {
	l.forget()
	l.Close()
}

// Invoke numbers the unary calls of the stubs, and gives them an *Error.
func (l *link) Invoke(ctx context.Context, method string, in, out any, options ...grpc.CallOption) error {
	var trailers metadata.MD
	var reached peer.Peer
	options = append(options, grpc.Trailer(&trailers), grpc.Peer(&reached))
	attempt := l.attempts.begin(method)
	ctx = metadata.AppendToOutgoingContext(ctx, attemptHeader, l.attempts.header(attempt))
	err := l.ClientConn.Invoke(ctx, method, in, out, options...)
	if err == nil {
		l.attempts.succeed(attempt)
		l.heard()
		return nil
	}
	failure := l.failure(err, trailers)
	if reached.Addr == nil { // The call got no connection, so nothing has left this process.
		failure.Outcome = NotApplied
	}
	if failure.Outcome == Unknown {
		l.attempts.giveUp(attempt)
	}
	return failure
}

// receiveAll makes a call with many responses, which have the type of the sample. It returns nil
// at the end of the stream, or when yield returns false.
func (l *link) receiveAll(
	ctx context.Context, method string, request, sample proto.Message, yield func(proto.Message) bool,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := l.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, method)
	if err != nil {
		return statusError(err, nil).with(NotApplied)
	}
	if err := stream.SendMsg(request); err != nil && err != io.EOF { // After EOF, RecvMsg says why.
		return statusError(err, nil)
	}
	_ = stream.CloseSend() // It never fails.
	for {
		response := sample.ProtoReflect().New().Interface()
		err := stream.RecvMsg(response)
		if err != nil && err != io.EOF {
			return l.failure(err, stream.Trailer())
		}
		l.heard()
		if err == io.EOF || !yield(response) {
			return nil
		}
	}
}

// failure translates a failed call. A node's refusal shows that it is not silent.
func (l *link) failure(err error, trailers metadata.MD) *Error {
	if len(trailers.Get("seriatim-code")) > 0 {
		l.heard()
	}
	return statusError(err, trailers)
}

func (l *link) heard() {
	l.answers.Add(1)
	l.silence.heard(l.endpoint)
}

func (l *link) wasReached() bool { return l.answers.Load() > 0 }

// probe tells whether the endpoint takes calls on this connection.
func (l *link) probe(ctx context.Context) bool {
	if !l.accepted.Load() {
		if _, err := pb.NewBrokerClient(l).GetCapabilities(ctx, &pb.GetCapabilitiesRequest{}); err != nil {
			return false
		}
		l.accepted.Store(true)
	}
	return true
}
