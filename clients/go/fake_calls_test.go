package seriatim

import (
	"context"
	"io"
	"log/slog"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// open gives a client with options, and without a token.
func (n *fakeNode) open(options ...ClientOption) *Client {
	client, err := Open(Config{Endpoints: []string{n.address},
		Logger: slog.New(slog.NewTextHandler(n.log, nil))}, options...)
	must(n.t, err)
	n.t.Cleanup(client.cancel)
	return client
}

// otherCall is a call that the test answers with responses, and for a stream with an end.
type otherCall struct {
	request   proto.Message
	ctx       context.Context
	responses chan proto.Message
	end       chan error
}

func (c *otherCall) refuse(grpcCode codes.Code, code Code) { c.end <- refuse(c.ctx, grpcCode, code) }

// next takes the next such call, whose request must have the type R.
func next[R proto.Message](n *fakeNode) (R, *otherCall) {
	n.t.Helper()
	call := receive(n.t, n.others)
	return call.request.(R), call
}

// relay passes a call to the test, and each response to respond until that returns an error.
func (n *fakeNode) relay(
	ctx context.Context, request proto.Message, respond func(proto.Message) error,
) error {
	call := &otherCall{request, ctx, make(chan proto.Message), make(chan error)}
	for others := n.others; ; {
		select {
		case others <- call:
			others = nil
		case response := <-call.responses:
			if err := respond(response); err != nil {
				return err
			}
		case err := <-call.end:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func relayUnary[R proto.Message](
	ctx context.Context, n *fakeNode, request proto.Message,
) (response R, err error) {
	err = n.relay(ctx, request, func(m proto.Message) error {
		response = m.(R)
		return io.EOF
	})
	if err == io.EOF {
		return response, nil
	}
	return response, err
}

func relayStream(n *fakeNode, request proto.Message, stream grpc.ServerStream) error {
	return n.relay(stream.Context(), request, func(m proto.Message) error { return stream.SendMsg(m) })
}

func (n *fakeNode) OpenWriter(ctx context.Context, r *pb.OpenWriterRequest) (*pb.OpenWriterResponse, error) {
	return relayUnary[*pb.OpenWriterResponse](ctx, n, r)
}

func (n *fakeNode) DescribeTopic(
	ctx context.Context, r *pb.DescribeTopicRequest,
) (*pb.DescribeTopicResponse, error) {
	return relayUnary[*pb.DescribeTopicResponse](ctx, n, r)
}

func (n *fakeNode) DeleteTopic(
	ctx context.Context, r *pb.DeleteTopicRequest,
) (*pb.DeleteTopicResponse, error) {
	return relayUnary[*pb.DeleteTopicResponse](ctx, n, r)
}

func (n *fakeNode) DeclareSubscription(
	ctx context.Context, r *pb.DeclareSubscriptionRequest,
) (*pb.DeclareSubscriptionResponse, error) {
	if !n.subscribes {
		return n.UnimplementedSubscriptionsServer.DeclareSubscription(ctx, r)
	}
	return relayUnary[*pb.DeclareSubscriptionResponse](ctx, n, r)
}

func (n *fakeNode) ListWaitingGroups(
	ctx context.Context, r *pb.ListWaitingGroupsRequest,
) (*pb.ListWaitingGroupsResponse, error) {
	return relayUnary[*pb.ListWaitingGroupsResponse](ctx, n, r)
}

func (n *fakeNode) ResolveGroup(
	ctx context.Context, r *pb.ResolveGroupRequest,
) (*pb.ResolveGroupResponse, error) {
	return relayUnary[*pb.ResolveGroupResponse](ctx, n, r)
}

func (n *fakeNode) PauseSubscription(
	ctx context.Context, r *pb.PauseSubscriptionRequest,
) (*pb.PauseSubscriptionResponse, error) {
	return relayUnary[*pb.PauseSubscriptionResponse](ctx, n, r)
}

func (n *fakeNode) ListStates(ctx context.Context, r *pb.ListStatesRequest) (*pb.ListStatesResponse, error) {
	return relayUnary[*pb.ListStatesResponse](ctx, n, r)
}

func (n *fakeNode) ListRoutes(r *pb.ListRoutesRequest, stream pb.Broker_ListRoutesServer) error {
	return relayStream(n, r, stream)
}

func (n *fakeNode) Fetch(r *pb.FetchRequest, stream pb.Broker_FetchServer) error {
	return relayStream(n, r, stream)
}

func (n *fakeNode) AwaitReplies(r *pb.AwaitRepliesRequest, stream pb.Subscriptions_AwaitRepliesServer) error {
	return relayStream(n, r, stream)
}

// outcome is what a call in the background has returned.
type outcome[T any] struct {
	value T
	err   error
}

func inBackground[T any](call func() (T, error)) <-chan outcome[T] {
	ended := make(chan outcome[T], 1)
	go func() {
		value, err := call()
		ended <- outcome[T]{value, err}
	}()
	return ended
}

func errorInBackground(call func() error) <-chan error {
	ended := make(chan error, 1)
	go func() { ended <- call() }()
	return ended
}
