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

// lines gives "SEQUENCE VALUE" for each record, the code for each error, and then "end".
func lines(records iter.Seq2[Record[int], error]) <-chan string {
	out := make(chan string, 100)
	go func() {
		for record, err := range records {
			if err != nil {
				out <- string(asError(err).Code)
			} else {
				out <- fmt.Sprint(record.Sequence, record.Value)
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
		RunRouteEpochs: []uint64{2}, History: "aa",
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
	call := n.expectPosition("")
	call.responses <- &pb.FetchResponse{Position: "2:4:4:aa"}
	call.end <- errProxy
	call = n.expectPosition("2:4:4:aa")
	call.responses <- oneRun(10, 5, "bad", "6")
	call.refuse(codes.OutOfRange, ErrOffsetOutOfRange) // A new leader is behind.
	n.expectPosition("2:6:5:aa").responses <- oneRun(20, 7, "7")
	expectLines(t, got, "DECODE", "6 6", "7 7")
	cancel()
	expectLines(t, got, "CANCELLED", "end")
}

func TestAReadFailsAtAResetOrAGapUnlessItHasNothingYet(t *testing.T) {
	n := startNode(t)
	topic := numbers(n)
	for code, notice := range map[string]*pb.FetchResponse{
		"READ_RESET":          {Position: "0:0:0:aa", ResetReason: "deleted"},
		"OFFSET_OUT_OF_RANGE": {Position: "2:4:1:aa", RemovedMessages: 3},
	} {
		for _, from := range []StartPosition{FromStart(), FromLast(9), FromTime(time.UnixMilli(1))} {
			got := lines(topic.Read(t.Context(), ReadOptions{Group: "a", From: from}))
			call := n.expectPosition("")
			call.responses <- notice
			call.responses <- oneRun(10, 5, "5")
			call.responses <- notice
			expectLines(t, got, "5 5", code, "end")
		}
		for position, from := range map[string]StartPosition{
			"": FromEnd(), "2:1": FromAfter(Position{RouteEpoch: 2, Sequence: 1}),
		} {
			got := lines(topic.Follow(t.Context(), ReadOptions{Group: "a", From: from}))
			n.expectPosition(position).responses <- notice
			expectLines(t, got, code, "end")
		}
	}
}

func TestAReadFromTheStartBeginsAgainIfRetentionMovesIt(t *testing.T) {
	n := startNode(t)
	got := lines(numbers(n).Read(t.Context(), ReadOptions{Partitions: []uint32{3}}))
	call := n.expectPosition("")
	call.responses <- &pb.FetchResponse{Position: "p3:5:0:aa"}
	call.refuse(codes.OutOfRange, ErrOffsetOutOfRange)
	call = n.expectPosition("")
	call.responses <- oneRun(10, 5, "5")
	call.end <- nil
	expectLines(t, got, "5 5", "end")
}

func TestTheTextOfARecordsPositionLetsTheNodeRecognizeARestore(t *testing.T) {
	n := startNode(t)
	topic := numbers(n)
	record, err := topic.recordOf(messagesOfResponse(oneRun(10, 5, "5"))[0])
	must(t, err)
	saved, err := ParsePosition(record.Position().String())
	must(t, err)
	lines(topic.Read(t.Context(), ReadOptions{Group: "a", From: FromAfter(saved)}))
	n.expectPosition("2:5:5:aa")
}

// readPartitions begins the read of a topic, and gives the stream of each partition.
func readPartitions(n *fakeNode, count int) (<-chan string, []*otherCall) {
	got := lines(numbers(n).Read(n.t.Context(), ReadOptions{AllGroups: true}))
	_, call := next[*pb.DescribeTopicRequest](n)
	call.responses <- &pb.DescribeTopicResponse{Partitions: slices.Repeat([]*pb.PartitionInfo{{}}, count)}
	streams := make([]*otherCall, count)
	for range count {
		request, call := next[*pb.FetchRequest](n)
		equal(n.t, request.WholeTopic, true)
		streams[request.Partition] = call
	}
	return got, streams
}

func after(partition uint32, offset uint64, response *pb.FetchResponse) *pb.FetchResponse {
	response.AfterPartitions, response.AfterOffsets = []uint32{partition}, []uint64{offset}
	return response
}

func TestAMovedGroupWaitsForItsEarlierPartitions(t *testing.T) {
	got, streams := readPartitions(startNode(t), 3)
	streams[0].responses <- after(1, 9, oneRun(0, 3, "3"))
	streams[0].end <- nil
	streams[1].responses <- after(2, 5, oneRun(7, 2, "2"))
	streams[2].responses <- oneRun(4, 1, "1")
	expectLines(t, got, "1 1", "2 2")
	streams[1].responses <- &pb.FetchResponse{Position: "p1:9:0:aa", BaseOffset: 9}
	expectLines(t, got, "3 3")
}

func TestAReadLeavesOutMessagesWhoseEarlierOnesCameAfterItsEnd(t *testing.T) {
	got, streams := readPartitions(startNode(t), 3)
	streams[0].responses <- after(1, 9, oneRun(0, 3, "3"))
	streams[2].responses <- after(3, 1, oneRun(0, 2, "2")) // That partition is newer than the read.
	streams[1].responses <- oneRun(4, 1, "1")
	streams[1].end <- nil
	expectLines(t, got, "1 1", "end")
}

func TestAHeldResponseOfAnotherHistoryIsFetchedAgain(t *testing.T) {
	n := startNode(t)
	got, streams := readPartitions(n, 2)
	streams[0].responses <- &pb.FetchResponse{Position: "p0:0:0:aa"}
	streams[0].responses <- after(1, 9, oneRun(0, 3, "3"))
	streams[1].responses <- &pb.FetchResponse{Position: "p1:4:0:bb", BaseOffset: 4}
	recovered := after(1, 4, oneRun(0, 2, "2"))
	recovered.History = "bb"
	n.expectPosition("p0:0:0:aa").responses <- recovered
	expectLines(t, got, "2 2")
}

func TestAReadOfATopicFailsAtANodeThatCannotKeepItsOrder(t *testing.T) {
	got, streams := readPartitions(startNode(t), 1)
	streams[0].refuse(codes.InvalidArgument, ErrInvalidRequest)
	expectLines(t, got, "UNSUPPORTED", "end")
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
	expectLines(t, got, "1 1")
	frozen.Store(true)
	request, _ := next[*pb.FetchRequest](second)
	equal(t, request.Position, "2:1:1:aa")
}

func TestAStartInTheFutureDropsTheMessagesBeforeIt(t *testing.T) {
	n := startNode(t)
	got := lines(numbers(n).Read(t.Context(), ReadOptions{Group: "a", From: FromTime(time.UnixMilli(2))}))
	call := n.expectPosition("")
	call.responses <- oneRun(0, 1, "1")
	call.responses <- oneRun(1, 2, "2")
	call.end <- nil
	expectLines(t, got, "2 2", "end")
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
	expectLines(t, got, "1 1")
	damaged.refuse(codes.DataLoss, ErrRecordsDamaged)
	expectLines(t, got, "RECORDS_DAMAGED", "end")
	receive(t, healthy.ctx.Done())
}

func TestAReadRefusesAStartThatDoesNotFit(t *testing.T) {
	topic := numbers(startNode(t))
	for _, options := range []ReadOptions{
		{}, {AllGroups: true, From: FromLast(1)}, {AllGroups: true, From: FromOffset(1)},
		{Group: "a", Partitions: []uint32{0}}, {AllGroups: true, Partitions: []uint32{0}},
		{Partitions: []uint32{}}, {Group: "a", From: FromLast(-1)},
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
