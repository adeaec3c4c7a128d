package seriatim

import (
	"fmt"
	"iter"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// eventLines is like lines, with "POSITION VALUE" or "POSITION RESET/MISSED" for each event.
func eventLines(events iter.Seq2[ReadEvent[int], error]) <-chan string {
	out := make(chan string, 100)
	go func() {
		for event, err := range events {
			switch {
			case err != nil:
				out <- string(asError(err).Code)
			case event.Record != nil:
				out <- fmt.Sprintf("%s %d", event.Position, event.Record.Value)
			default:
				out <- fmt.Sprintf("%s %s/%d", event.Position, event.Reset, event.Missed)
			}
		}
		out <- "end"
	}()
	return out
}

func runOfHistory(history string, sequence uint64) *pb.FetchResponse {
	response := oneRun(10, sequence, "7")
	response.History = history
	return response
}

// expectPosition takes the next request, which must ask for notices.
func (n *fakeNode) expectPosition(position string) *otherCall {
	n.t.Helper()
	request, call := next[*pb.FetchRequest](n)
	equal(n.t, request.Notices, true)
	equal(n.t, request.Position, position)
	return call
}

func TestEventsHaveResetsAndGapsAndContinueAtTheLastPosition(t *testing.T) {
	n := startNode(t)
	options := ReadOptions{Group: "a", From: FromPosition("1:6:9:aa")}
	got := eventLines(numbers(n).FollowEvents(t.Context(), options))
	call := n.expectPosition("1:6:9:aa")
	call.responses <- &pb.FetchResponse{Position: "0:0:0:bb", ResetReason: "replaced"}
	call.end <- errProxy
	call = n.expectPosition("0:0:0:bb")
	call.responses <- &pb.FetchResponse{Position: "2:4:0:bb", RemovedMessages: 4}
	call.responses <- runOfHistory("bb", 5)
	call.end <- errProxy
	n.expectPosition("2:5:5:bb")
	expectLines(t, got, "0:0:0:bb replaced/0", "2:4:0:bb /4", "2:5:5:bb 7")
}

func TestAPositionMustFitItsRead(t *testing.T) {
	n := startNode(t)
	topic := numbers(n)
	for _, options := range []ReadOptions{
		{Group: "a", From: FromPosition("junk")},
		{Group: "a", From: FromPosition("1:9999999999999999")},
		{Group: "a", From: FromPosition("p3:10")},
		{Partitions: []uint32{3}, From: FromPosition("1:10")},
		{Partitions: []uint32{3}, From: FromPosition("p30:10")},
	} {
		expectLines(t, eventLines(topic.ReadEvents(t.Context(), options)), "INVALID_ARGUMENT", "end")
	}
	options := ReadOptions{Partitions: []uint32{3}, From: FromPosition("p3:10")}
	got := eventLines(topic.ReadEvents(t.Context(), options))
	call := n.expectPosition("p3:10")
	call.responses <- runOfHistory("aa", 5)
	call.end <- nil
	expectLines(t, got, "p3:11:5:aa 7", "end")
}

func TestAReadEndsWhenAnotherClusterKeepsAnswering(t *testing.T) {
	other, longAgo := refusal(ErrNewCluster, "restored"), time.Now().Add(-otherClusterMax)
	equal(t, hasLostCluster(other, longAgo), true)
	equal(t, hasLostCluster(other, time.Time{}), false)
	equal(t, hasLostCluster(refusal(ErrPeerUnreachable, "down"), longAgo), false)
}
