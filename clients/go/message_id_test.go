package seriatim

import (
	"context"
	"encoding/json"
	"os"
	"testing"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

func TestMessageIDsMatchTheSharedSamples(t *testing.T) {
	var samples []struct {
		Case, Topic, Group, Value, MessageID string
		Partition                            uint32
		Offset, Sequence, RouteEpoch         uint64
		Timestamp                            int64
		Headers                              [][2]string
	}
	data, err := os.ReadFile("../../proto/message-ids.json")
	must(t, err)
	must(t, json.Unmarshal(data, &samples))
	n, ids := startNode(t), make(chan []string, 1)
	topic := NewTopic(n.client(), samples[0].Topic, Text())
	go topic.Subscription("s").Worker(WorkerOptions{}, func(ctx context.Context, m *Delivery[string]) error {
		clear(m.Headers)
		ids <- append(MessageIDs(ctx), topic.MessageID(m.Record))
		return nil
	}).Run(t.Context())
	s := receive(t, n.streams)

	for at, c := range samples {
		message := &pb.Message{MessageGroup: c.Group, Value: []byte(c.Value)}
		for _, pair := range c.Headers {
			message.Headers = append(message.Headers, &pb.Header{Name: pair[0], Value: []byte(pair[1])})
		}
		must(t, s.Send(&pb.WorkResponse{Tasks: []*pb.Task{{
			Id: uint64(at + 1), Group: c.Group, Partition: c.Partition, Messages: []*pb.Message{message},
			Offsets: []uint64{c.Offset}, Sequences: []uint64{c.Sequence}, TimestampsMs: []int64{c.Timestamp},
			Token: &pb.FencingToken{RouteEpoch: c.RouteEpoch},
		}}}))
		equal(t, append(receive(t, ids), c.Case), []string{c.MessageID, c.MessageID, c.Case})
		s.result()
	}
	equal(t, MessageIDs(t.Context()), nil)
}
