package seriatim

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// hangTime only detects a test that hangs.
const hangTime = time.Minute

// fakeNode hands each produce request and each Work stream to the test, which answers it.
type fakeNode struct {
	pb.UnimplementedBrokerServer
	pb.UnimplementedWorkersServer
	pb.UnimplementedSubscriptionsServer
	t           *testing.T
	address     string
	messagesMax uint32
	bytesMax    uint32 // Of a message.
	log         logLines
	producers   atomic.Uint64
	calls       chan *produceCall
	streams     chan *workStream
	createTopic func(context.Context) error
	server      []grpc.ServerOption
	levels      chan uint32 // The feature levels of the next answers. After them, it is the lowest allowed.
	others      chan *otherCall
	subscribes  bool // False: it lacks DeclareSubscription.
}

func startNode(t *testing.T, options ...func(*fakeNode)) *fakeNode {
	t.Parallel()
	return serveNode(t, options...)
}

// serveNode starts a further node for a test.
func serveNode(t *testing.T, options ...func(*fakeNode)) *fakeNode {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	n := &fakeNode{t: t, address: listener.Addr().String(), messagesMax: 65_536, bytesMax: 1 << 20}
	n.levels, n.log = make(chan uint32, 10), make(logLines, 100)
	n.calls, n.streams = make(chan *produceCall), make(chan *workStream)
	n.others = make(chan *otherCall)
	for _, option := range options {
		option(n)
	}
	server := grpc.NewServer(n.server...)
	pb.RegisterBrokerServer(server, n)
	pb.RegisterWorkersServer(server, n)
	pb.RegisterSubscriptionsServer(server, n)
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	return n
}

func (n *fakeNode) client(before ...string) *Client {
	config := Config{
		Endpoints: append(before, n.address),
		Token:     "secret",
		Logger:    slog.New(slog.NewTextHandler(n.log, nil)),
	}
	client, err := Open(config)
	must(n.t, err)
	client.current = 0 // In place of a random one.
	n.t.Cleanup(client.cancel)
	return client
}

func (n *fakeNode) producer(config ProducerConfig) *Producer {
	p, err := n.client().NewProducer(n.t.Context(), config)
	must(n.t, err)
	return p
}

func (n *fakeNode) DescribeCluster(
	context.Context, *pb.DescribeClusterRequest,
) (*pb.DescribeClusterResponse, error) {
	return &pb.DescribeClusterResponse{ClusterId: "ours"}, nil
}

func (n *fakeNode) GetCapabilities(
	context.Context, *pb.GetCapabilitiesRequest,
) (*pb.GetCapabilitiesResponse, error) {
	level := uint32(featureLevelMin)
	select {
	case level = <-n.levels:
	default:
	}
	return &pb.GetCapabilitiesResponse{
		MessageBytesMax:    n.bytesMax,
		RequestBytesMax:    4 << 20,
		RequestMessagesMax: n.messagesMax,
		FeatureLevel:       level,
	}, nil
}

func (n *fakeNode) InitProducer(context.Context, *pb.InitProducerRequest) (*pb.InitProducerResponse, error) {
	return &pb.InitProducerResponse{ProducerId: n.producers.Add(1), Epoch: 1}, nil
}

func (n *fakeNode) DeclareTopic(
	ctx context.Context, r *pb.DeclareTopicRequest,
) (*pb.DeclareTopicResponse, error) {
	if n.createTopic == nil {
		return relayUnary[*pb.DeclareTopicResponse](ctx, n, r)
	}
	return &pb.DeclareTopicResponse{}, n.createTopic(ctx)
}

func createTopic(ctx context.Context, client *Client) error {
	return NewTopic(client, "t", Text()).Create(ctx, TopicConfig{})
}

var anyWorker = WorkerConfig{Topic: "t", Subscription: "s"}

// refuse gives the error of a node, with its trailers.
func refuse(ctx context.Context, grpcCode codes.Code, code Code) error {
	_ = grpc.SetTrailer(ctx, metadata.Pairs("seriatim-code", string(code), "seriatim-outcome", "not-applied"))
	return status.Error(grpcCode, "refused")
}

var errProxy = status.Error(codes.Unavailable, "a status without trailers")

type produceCall struct {
	*pb.OrderedProduceRequest
	ctx   context.Context
	reply *pb.OrderedProduceResponse
	end   chan error
}

func (n *fakeNode) OrderedProduce(
	ctx context.Context, r *pb.OrderedProduceRequest,
) (*pb.OrderedProduceResponse, error) {
	call := &produceCall{r, ctx, &pb.OrderedProduceResponse{}, make(chan error, 1)}
	select {
	case n.calls <- call:
	case <-ctx.Done():
	}
	select {
	case err := <-call.end:
		return call.reply, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// expect takes the next request, which must have these values.
func (n *fakeNode) expect(values ...string) *produceCall {
	n.t.Helper()
	call := receive(n.t, n.calls)
	equal(n.t, call.values(), values)
	return call
}

func (c *produceCall) values() (values []string) {
	for _, m := range c.Messages {
		values = append(values, string(m.Value))
	}
	return values
}

// store answers with the producer's sequences as the group's, and with errors for some messages.
func (c *produceCall) store(failures ...*pb.PartitionError) {
	for run, length := range c.RunLengths {
		for at := range uint64(length) {
			c.reply.Sequences = append(c.reply.Sequences, c.RunSequences[run]+at)
			c.reply.Offsets, c.reply.Partitions = append(c.reply.Offsets, 40), append(c.reply.Partitions, 2)
		}
	}
	c.reply.PartitionErrors, c.reply.SuccessfulMessages = failures, uint32(len(c.Messages))
	for _, failure := range failures {
		c.reply.SuccessfulMessages -= uint32(len(failure.MessageIndexes))
	}
	c.end <- nil
}

func (c *produceCall) refuse(grpcCode codes.Code, code Code) { c.end <- refuse(c.ctx, grpcCode, code) }

func (c *produceCall) connection() string { return connectionOf(c.ctx) }

func connectionOf(ctx context.Context) string {
	from, _ := peer.FromContext(ctx)
	return from.Addr.String()
}

type workStream struct {
	pb.Workers_WorkServer
	t        *testing.T
	open     *pb.WorkOpen
	requests chan *pb.WorkRequest
	end      chan error
	results  []*pb.TaskResult // Received, but not yet taken by the test.
}

func (n *fakeNode) Work(stream pb.Workers_WorkServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	s := &workStream{stream, n.t, first.Open, make(chan *pb.WorkRequest, 100), make(chan error, 1), nil}
	go func() {
		request, err := stream.Recv()
		for ; err == nil; request, err = stream.Recv() {
			s.requests <- request
		}
		if err == io.EOF { // As a node does, it ends the stream after the last request.
			select {
			case s.end <- nil:
			default:
			}
		}
	}()
	select {
	case n.streams <- s:
	case <-stream.Context().Done():
	}
	select {
	case err = <-s.end:
	case <-stream.Context().Done():
	}
	return err
}

func (s *workStream) give(id uint64, group string, values ...string) {
	task := &pb.Task{
		Id: id, Group: group, Attempt: 1,
		Token: &pb.FencingToken{Generation: 1, RouteEpoch: 2, Epoch: 3, Counter: 4},
	}
	for at, value := range values {
		headers := []*pb.Header{{Name: "traceparent", Value: []byte("00-1")}}
		task.Messages = append(task.Messages, &pb.Message{
			MessageGroup: group, Value: []byte(value), Headers: headers,
		})
		task.Sequences = append(task.Sequences, uint64(at+1))
	}
	must(s.t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{task}}))
}

func (s *workStream) result() *pb.TaskResult {
	s.t.Helper()
	if len(s.results) == 0 {
		s.results = receive(s.t, s.requests).Results
	}
	equal(s.t, len(s.results) > 0, true)
	first := s.results[0]
	s.results = s.results[1:]
	return first
}

// heartbeat returns when the worker has read all earlier responses, and has sent nothing else.
func (s *workStream) heartbeat() {
	s.t.Helper()
	must(s.t, s.Send(&pb.WorkResponse{}))
	equal(s.t, receive(s.t, s.requests).String(), "")
}

// logLines keeps the first lines of the client's log.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}

// logged checks the next line of the client's log.
func (n *fakeNode) logged(parts ...string) {
	n.t.Helper()
	line := receive(n.t, n.log)
	for _, part := range parts {
		if !strings.Contains(line, part) {
			n.t.Fatalf("the log has %q, want %q in it", line, part)
		}
	}
}

func receive[T any](t *testing.T, channel <-chan T) T {
	t.Helper()
	select {
	case value := <-channel:
		return value
	case <-time.After(hangTime):
		t.Fatal("nothing came")
		panic("unreachable")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func failsWith(t *testing.T, err error, code Code, outcome Outcome) *Error {
	t.Helper()
	var failure *Error
	if !errors.As(err, &failure) || !errors.Is(err, code) || failure.Outcome != outcome {
		t.Fatalf("got %v, want %s (%s)", err, code, outcome)
	}
	return failure
}
