package seriatim

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// lines gives "SEQUENCE VALUE MISSED" for each record, the code for each error, and then "end".
func lines(records iter.Seq2[Record[int], error]) <-chan string {
	out := make(chan string, 100)
	go func() {
		for record, err := range records {
			if err != nil {
				out <- string(asError(err).Code)
			} else {
				out <- fmt.Sprint(record.Sequence, record.Value, record.Missed)
			}
		}
		out <- "end"
	}()
	return out
}

func expectLines(t *testing.T, got <-chan string, want ...string) {
	t.Helper()
	for _, line := range want {
		equal(t, receive(t, got), line)
	}
}

// oneRun is a response of partition 3 in route epoch 2. Its time stamp is its sequence.
func oneRun(offset, sequence uint64, values ...string) *pb.FetchResponse {
	response := &pb.FetchResponse{
		Partition: 3, RouteEpoch: 2, RunOffsets: []uint64{offset}, RunSequences: []uint64{sequence},
		RunLengths: []uint32{uint32(len(values))}, RunTimestampsMs: []int64{int64(sequence)},
	}
	for _, value := range values {
		response.Messages = append(response.Messages, &pb.Message{MessageGroup: "a", Value: []byte(value)})
	}
	return response
}

func numbers(n *fakeNode) *Topic[int] { return NewTopic(n.client(), "t", JSON[int]()) }

func TestAFollowerContinuesAfterItsLastMessage(t *testing.T) {
	n := startNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	got := lines(numbers(n).Follow(ctx, ReadOptions{Group: "a", From: FromEnd()}))
	_, call := next[*pb.FetchRequest](n)
	call.responses <- &pb.FetchResponse{Partition: 1, RouteEpoch: 1, BaseOffset: 50}
	call.end <- errProxy
	place := func(r *pb.FetchRequest) string {
		return fmt.Sprint(r.From, r.Partition, r.RouteEpoch, r.Offset)
	}
	request, call := next[*pb.FetchRequest](n)
	equal(t, place(request), "FETCH_FROM_OFFSET 1 1 50")
	call.responses <- oneRun(10, 5, "bad", "6")
	call.refuse(codes.OutOfRange, ErrOffsetOutOfRange) // A new leader is behind.
	request, call = next[*pb.FetchRequest](n)
	equal(t, place(request), "FETCH_FROM_OFFSET 3 2 12")
	call.responses <- oneRun(20, 9, "9")
	expectLines(t, got, "DECODE", "6 6 0", "9 9 2")
	cancel()
	expectLines(t, got, "CANCELLED", "end")
}

func TestAReadCountsRemovedMessagesOnBothSidesOfABreak(t *testing.T) {
	n := startNode(t)
	got := lines(numbers(n).Read(t.Context(), ReadOptions{Group: "a", From: FromLast(1)}))
	_, call := next[*pb.FetchRequest](n)
	call.responses <- &pb.FetchResponse{Partition: 3, RouteEpoch: 2, RemovedMessages: 1, PassedSequence: 10}
	call.end <- errProxy
	_, call = next[*pb.FetchRequest](n)
	call.responses <- oneRun(20, 13, "13")
	call.end <- nil
	expectLines(t, got, "13 13 3", "end")
}

func TestAReadTakesTheNodesCountAfterAGroupHasBegunAgain(t *testing.T) {
	n := startNode(t)
	got := lines(numbers(n).Read(t.Context(), ReadOptions{Group: "a"}))
	_, call := next[*pb.FetchRequest](n)
	call.responses <- oneRun(10, 1, "1")
	again := oneRun(20, 6, "6")
	again.RouteEpoch, again.RemovedMessages = 3, 5
	call.responses <- again
	call.end <- nil
	expectLines(t, got, "1 1 0", "6 6 5", "end")
}

func TestAFollowerLeavesANodeThatFallsSilent(t *testing.T) {
	var frozen atomic.Bool
	freeze := func(
		ctx context.Context, in any, _ *grpc.UnaryServerInfo, answer grpc.UnaryHandler,
	) (any, error) {
		if frozen.Load() {
			<-ctx.Done()
		}
		return answer(ctx, in)
	}
	first := startNode(t, func(n *fakeNode) { n.server = []grpc.ServerOption{grpc.UnaryInterceptor(freeze)} })
	second := serveNode(t)
	got := lines(NewTopic(second.client(first.address), "t", JSON[int]()).Follow(t.Context(),
		ReadOptions{Group: "a"}))
	_, call := next[*pb.FetchRequest](first)
	call.responses <- oneRun(10, 1, "1")
	expectLines(t, got, "1 1 0")
	frozen.Store(true)
	request, _ := next[*pb.FetchRequest](second)
	equal(t, request.Offset, 11)
}

func TestAnOldNodeServesAStartAtATimeButNotTheLastMessages(t *testing.T) {
	n := startNode(t)
	got := lines(numbers(n).Read(t.Context(), ReadOptions{Group: "a", From: FromTime(time.UnixMilli(2))}))
	_, call := next[*pb.FetchRequest](n)
	call.refuse(codes.InvalidArgument, ErrInvalidRequest)
	request, call := next[*pb.FetchRequest](n)
	equal(t, request.From == pb.FetchFrom_FETCH_FROM_EARLIEST && request.UntilEnd, true)
	call.responses <- oneRun(0, 1, "1")
	call.responses <- oneRun(1, 2, "2")
	call.end <- nil
	expectLines(t, got, "2 2 0", "end")

	got = lines(numbers(n).Read(t.Context(), ReadOptions{Group: "a", From: FromLast(3)}))
	_, call = next[*pb.FetchRequest](n)
	call.refuse(codes.InvalidArgument, ErrInvalidRequest)
	expectLines(t, got, "UNSUPPORTED", "end")
}

func TestAnErrorInOnePartitionEndsTheReadOfATopic(t *testing.T) {
	n := startNode(t)
	got := lines(numbers(n).Read(t.Context(), ReadOptions{AllGroups: true}))
	_, call := next[*pb.DescribeTopicRequest](n)
	call.responses <- &pb.DescribeTopicResponse{Partitions: []*pb.PartitionInfo{{}, {Partition: 1}}}
	one, healthy := next[*pb.FetchRequest](n)
	other, damaged := next[*pb.FetchRequest](n)
	equal(t, slices.Sorted(slices.Values([]uint32{one.Partition, other.Partition})), []uint32{0, 1})
	healthy.responses <- oneRun(0, 1, "1")
	expectLines(t, got, "1 1 0")
	damaged.refuse(codes.DataLoss, ErrRecordsDamaged)
	expectLines(t, got, "RECORDS_DAMAGED", "end")
	receive(t, healthy.ctx.Done())
}

func TestAReadRefusesAStartThatDoesNotFit(t *testing.T) {
	topic := numbers(startNode(t))
	for _, options := range []ReadOptions{
		{}, {AllGroups: true, From: FromLast(1)}, {AllGroups: true, From: FromOffset(1)},
		{Group: "a", Partitions: []uint32{0}},
	} {
		expectLines(t, lines(topic.Read(t.Context(), options)), "INVALID_ARGUMENT", "end")
	}
}

func TestTheDeadlineOfAQuietStreamBlamesNoNode(t *testing.T) {
	client := startNode(t).client()
	_, err := client.NewProducer(t.Context(), ProducerConfig{})
	must(t, err)
	before := client.link
	ctx, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	failure := client.useQuiet(ctx, func(context.Context, *link) error {
		return refusal(ErrDeadline, "late")
	})
	equal(t, failure.Code == ErrDeadline && client.link == before, true)
}
