package seriatim

import (
	"context"
	"errors"
	"testing"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Released programs may write these structs without field names, and compare some with ==. So a new
// field would break them.
func TestAProgramInTheStyleOfTheFirstReleaseRuns(t *testing.T) {
	n := startNode(t)
	client, err := NewClient(Config{[]string{n.address}, nil, "", false, nil})
	must(t, err)
	defer client.Close()
	producer, err := client.NewProducer(t.Context(), ProducerConfig{time.Minute, 1 << 20})
	must(t, err)
	f, err := producer.Send("t", []Message{{"a", nil, []byte("a1"), nil}})
	must(t, err)
	n.expect("a1").store()
	receipts, err := f.Wait(t.Context())
	equal(t, err == nil && receipts[0] == Receipt{2, 40, 1, nil}, true)
	producer.Close()
	_, err = producer.Send("t", []Message{{Group: "a"}})
	equal(t, errors.Is(err, ErrClosed) && *err.(*Error) != Error{}, true)

	config := WorkerConfig{"t", "s", "", 1, 1, 0}
	equal(t, config != WorkerConfig{}, true)
	go client.Work(t.Context(), config, func(_ context.Context, task *Task) error {
		*task = Task{"a", nil, 0, nil, nil, 1, [4]uint64{}, 0, nil, &pb.Effects{State: []byte("new")}}
		return nil
	})
	s := receive(t, n.streams)
	s.give(1, "a", "a1")
	equal(t, string(s.result().Effects.State), "new")
}

// The same holds for the settings of a subscription, a resolution, a delivery, a read and a call.
var (
	_ = SubscriptionConfig{FromStart(), 5, "", 0, 0, 0, false, nil, false}
	_ = Resolution[string]{ResolveRetry, "", 0, false, Audit{}}
	_ = Record[string]{"g", "v", nil, nil, 0, 0, 1, 1, time.Time{}, &FiredTimer{"n", time.Time{}}, 0}
	_ = Delivery[string]{Record[string]{}, 1, FencingToken{}}
	_ = ReadOptions{"g", false, nil, FromStart()}
	_ = ReplyError{SendResult{}, nil}
)
