// Written for commit cb7c6bed.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"seriatim.invalid/seriatim"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

const orders, dead, accounts, balances = "go-8-orders", "go-8-dead", "go-8-accounts", "go-8-balances"

func main() {
	ctx := context.Background()
	client, err := seriatim.NewClient(seriatim.Config{Endpoints: strings.Split(os.Getenv("SERIATIM_ENDPOINTS"), ",")})
	check(err)
	defer client.Close()
	for _, topic := range []string{orders, dead, accounts, balances} {
		check(client.CreateTopic(ctx, &pb.CreateTopicRequest{Name: topic, Partitions: 1}))
	}
	producer, err := client.NewProducer(ctx, seriatim.ProducerConfig{SendTimeout: time.Minute})
	check(err)
	sendOrders(ctx, producer)
	handleOrders(ctx, client)
	runSteps(ctx, client, producer)
	producer.Close()
	_, err = producer.Send(orders, []seriatim.Message{{Group: "a"}})
	expect(errors.Is(err, seriatim.ErrClosed), "true")
	fmt.Println("done")
}

func sendOrders(ctx context.Context, producer *seriatim.Producer) {
	first := seriatim.Message{Group: "a", Key: []byte("k"), Value: []byte("created"), Headers: map[string]string{"from": "shop"}}
	future, err := producer.Send(orders, []seriatim.Message{first}, seriatim.Timers(timer("unpaid", 3_600_000, "expired")))
	check(err)
	<-future.Done()
	receipts, err := future.Wait(ctx)
	check(err)
	expect([]any{receipts[0].Partition, receipts[0].Sequence, receipts[0].Err}, "[0 1 <nil>]")

	_, err = producer.SendSingleOrderedMessage(ctx, orders, "a", nil, []byte("twice"), seriatim.ExpectSequence(0))
	conflict, ok := errors.AsType[*seriatim.Error](err)
	expect(ok && errors.Is(err, seriatim.ErrSequenceConflict), "true")
	expect([]any{conflict.Outcome == seriatim.NotApplied, conflict.CurrentSequence}, "[true 1]")
	producer.ResumeGroup(orders, "a")

	batch := []seriatim.Message{{Value: []byte("paid")}, {Value: []byte("bad")}}
	cancel := &pb.TimerChange{Name: "unpaid", Cancel: true}
	receipts, err = producer.SendMessageGroupBatch(ctx, orders, "a", batch, seriatim.Timers(cancel))
	check(err)
	expect([]uint64{receipts[0].Sequence, receipts[1].Sequence}, "[2 3]")

	remind := timer("remind", 50, "reminder")
	remind.TimersOnly = true
	receipt, err := producer.SendSingleOrderedMessage(ctx, orders, "a", nil, nil, seriatim.Timers(remind))
	check(err)
	expect(receipt.Sequence, "0")
}

func handleOrders(ctx context.Context, client *seriatim.Client) {
	check(client.CreateSubscription(ctx, &pb.CreateSubscriptionRequest{Topic: orders, Name: "billing", BackoffMs: 10,
		PoisonPolicy: pb.PoisonPolicy_POISON_POLICY_SKIP, DeadLetterTopic: dead}))
	working, stop := context.WithCancel(ctx)
	defer stop()
	var seen []string
	config := seriatim.WorkerConfig{Topic: orders, Subscription: "billing", Name: "go", Concurrency: 2, TaskTimeout: time.Minute}
	check(client.Work(working, config, func(_ context.Context, task *seriatim.Task) error {
		message := task.Messages[0]
		attempt := fmt.Sprintf("%s/%d", message.Value, task.Attempt)
		isNew := !slices.Contains(seen, attempt)
		if isNew {
			seen = append(seen, attempt)
		}
		switch attempt {
		case "created/1":
			expect([]any{task.Group, task.Sequences, string(message.Key), message.Headers}, "[a [1] k map[from:shop]]")
			if isNew {
				return fmt.Errorf("the bank is busy: %w", seriatim.Postpone(50*time.Millisecond))
			}
		case "paid/1":
			return errors.New("the bank is down")
		case "bad/1":
			return seriatim.Reject(errors.New("no such order"))
		case "reminder/1":
			expect(message.Headers["seriatim-timer"], "remind")
			stop()
		}
		return nil
	}))
	expect(seen, "[created/1 paid/1 paid/2 bad/1 reminder/1]")
	expect(firstValues(ctx, client, dead, 1), "[bad]")
}

func runSteps(ctx context.Context, client *seriatim.Client, producer *seriatim.Producer) {
	ledger := &pb.CreateSubscriptionRequest{Topic: accounts, Name: "ledger", Steps: true, EmitsTo: []string{balances}}
	check(client.CreateSubscription(ctx, ledger))
	deposits := []seriatim.Message{{Group: "ann", Value: []byte("a")}, {Group: "ann", Value: []byte("b")}}
	_, err := producer.SendOrderedMessages(ctx, accounts, deposits)
	check(err)

	working, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() {
		ended <- client.Work(working, seriatim.WorkerConfig{Topic: accounts, Subscription: "ledger"}, book)
	}()
	expect(firstValues(ctx, client, balances, 4), "[a ab abc d]")
	stop()
	check(<-ended)
}

func book(_ context.Context, task *seriatim.Task) error {
	value, effects := task.Messages[0].Value, task.Effects
	balance := slices.Concat(task.State, value)
	effects.Emits = []*pb.Emit{{Topic: balances, Message: &pb.Message{MessageGroup: task.Group, Value: balance}}}
	switch string(value) {
	case "a":
		effects.State = balance
		effects.Timers = []*pb.TimerChange{timer("fee", 3_600_000, "never")}
	case "b":
		effects.State = balance
		effects.Timers = []*pb.TimerChange{{Name: "fee", Cancel: true}, timer("interest", 50, "c")}
	case "c":
		effects.ClearsState = true
		effects.Timers = []*pb.TimerChange{timer("statement", 50, "d")}
	}
	return nil
}

// firstValues consumes a topic that has one group.
func firstValues(ctx context.Context, client *seriatim.Client, topic string, count int) (values []string) {
	check(client.CreateSubscription(ctx, &pb.CreateSubscriptionRequest{Topic: topic, Name: "check"}))
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	config := seriatim.WorkerConfig{Topic: topic, Subscription: "check", MessagesPerTask: 10}
	check(client.Work(ctx, config, func(_ context.Context, task *seriatim.Task) error {
		for at, message := range task.Messages {
			if task.Sequences[at] > uint64(len(values)) {
				values = append(values, string(message.Value))
			}
			task.Done++
		}
		if len(values) >= count {
			stop()
		}
		return nil
	}))
	return values
}

func timer(name string, afterMs uint64, value string) *pb.TimerChange {
	return &pb.TimerChange{Name: name, AfterMs: afterMs, Message: &pb.Message{Value: []byte(value)}}
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

// expect ends the program at once, because a worker would recover from a panic.
func expect(actual any, wanted string) {
	if text := fmt.Sprint(actual); text != wanted {
		log.Fatalf("got %s, and wanted %s", text, wanted)
	}
}
