package seriatim_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"testing"
	"time"

	"seriatim.invalid/seriatim"
	"seriatim.invalid/seriatim/seriatimadmin"
	"seriatim.invalid/seriatim/seriatimtest"
)

// docs/reference/languages.md quotes some of these examples.

type Order struct {
	Status string `json:"status"`
	Cents  int    `json:"cents"`
}

var (
	ctx     = context.Background()
	client  *seriatim.Client
	orders  = seriatim.NewTopic(client, "orders", seriatim.JSON[Order]())
	billing = orders.Subscription("billing")
	totals  = seriatim.NewSteps(orders, "totals", seriatim.JSON[int](), seriatim.JSON[int]())
	history []Order
)

func charge(context.Context, Order) error { return nil }

func ExampleOpen() {
	client, err := seriatim.Open(
		seriatim.Config{Endpoints: []string{"broker.example:7101"}},
		seriatim.WithTLSFiles(seriatim.TLSFiles{CAFile: "authority.pem"}),
		seriatim.WithTokenSource(func(context.Context) (string, error) {
			token, err := os.ReadFile("token")
			return string(token), err
		}),
	)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
}

func ExampleTopic_Send() {
	orders := seriatim.NewTopic(client, "orders", seriatim.Text())
	if _, err := orders.Send(ctx, "order-17", "placed"); err != nil {
		log.Fatal(err)
	}
}

func ExampleTopic_Enqueue() {
	for _, order := range history {
		if _, err := orders.Enqueue(ctx, "order-17", order); err != nil {
			log.Fatal(err)
		}
	}
	if err := orders.Flush(ctx); err != nil {
		log.Fatal(err) // Some messages are not stored.
	}
}

func ExampleTopic_WithTimer() {
	expiry := seriatim.Timer[Order]{After: 15 * time.Minute, Value: Order{Status: "expired"}}
	result, err := orders.Send(ctx, "order-17", Order{Status: "created"},
		seriatim.WithID("create-17"), orders.WithTimer("unpaid", expiry))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Sequence, result.Duplicate)
}

func ExampleWithTimerCancel() {
	_, err := orders.Send(ctx, "order-17", Order{Status: "paid"}, seriatim.WithTimerCancel("unpaid"))
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_NewNamedProducer() {
	producer, err := client.NewNamedProducer(ctx, "import", seriatim.ProducerConfig{})
	if err != nil {
		log.Fatal(err)
	}
	progress, err := producer.Progress(ctx, orders.Name(), "order-17")
	if err != nil {
		log.Fatal(err)
	}
	for _, order := range history[progress[0].Sent:] {
		if _, err := orders.Via(producer).Enqueue(ctx, "order-17", order); err != nil {
			log.Fatal(err)
		}
	}
	if err := producer.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
}

func ExampleSubscription_Worker() {
	options := seriatim.WorkerOptions{Concurrency: 64, StopTimeout: 20 * time.Second}
	worker := billing.Worker(options, func(ctx context.Context, m *seriatim.Delivery[Order]) error {
		if m.Value.Cents < 0 {
			return seriatim.Reject(errors.New("the amount is negative"))
		}
		return charge(ctx, m.Value)
	})
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := worker.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

func ExampleWorker_Run() {
	orders := seriatim.NewTopic(client, "orders", seriatim.Text())
	handle := func(_ context.Context, m *seriatim.Delivery[string]) error {
		fmt.Println(m.Group, m.Value)
		return nil
	}
	err := orders.Subscription("billing").Worker(seriatim.WorkerOptions{}, handle).Run(ctx)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleSubscription_RunBatch() {
	orders := seriatim.NewTopic(client, "orders", seriatim.Text())
	handle := func(_ context.Context, messages []seriatim.Delivery[string]) error {
		fmt.Println(len(messages), messages[0].Group, messages[0].Value)
		return nil
	}
	err := orders.Subscription("report").RunBatch(ctx, 1000, seriatim.WorkerOptions{}, handle)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleNewSteps() {
	// The state of a group is an int, and so is a reply.
	totals := seriatim.NewSteps(orders, "totals", seriatim.JSON[int](), seriatim.JSON[int]())
	mails := seriatim.NewTopic(client, "mails", seriatim.Text())
	if err := totals.Create(ctx, seriatim.SubscriptionConfig{EmitsTo: []string{"mails"}}); err != nil {
		log.Fatal(err)
	}
	worker := totals.Worker(seriatim.WorkerOptions{},
		func(_ context.Context, m *seriatim.Delivery[Order], step *seriatim.Step[Order, int, int]) error {
			total, _ := step.State()
			total += m.Value.Cents
			step.SetState(total)
			mails.Emit(step, m.Group, "Your order is "+m.Value.Status)
			step.Reply(total)
			return nil
		})
	if err := worker.Start(ctx); err != nil {
		log.Fatal(err)
	}
}

func ExampleStep() {
	mails := seriatim.NewTopic(client, "mails", seriatim.Text())
	events := seriatim.NewTopic(client, "events", seriatim.Text())
	shop := seriatim.NewSteps(events, "shop", seriatim.Text(), seriatim.None())
	type shopStep = seriatim.Step[string, string, struct{}]
	handle := func(_ context.Context, m *seriatim.Delivery[string], step *shopStep) error {
		if _, isOpen := step.State(); !isOpen {
			step.SetState("open")
			mails.Emit(step, m.Group, "please pay")
			step.SetTimer("unpaid", seriatim.Timer[string]{After: 15 * time.Minute, Value: "expired"})
		} else {
			step.ClearState()
			step.CancelTimer("unpaid")
		}
		return nil
	}
	log.Print(shop.Worker(seriatim.WorkerOptions{}, handle).Run(ctx))
}

func ExampleSteps_Worker() {
	orders := seriatim.NewTopic(client, "orders", seriatim.Text())
	type Step = seriatim.Step[string, string, string]
	handle := func(_ context.Context, m *seriatim.Delivery[string], step *Step) error {
		step.SetState(m.Value)
		step.Reply("thank you")
		return nil
	}
	checkout := seriatim.NewSteps(orders, "checkout", seriatim.Text(), seriatim.Text())
	err := checkout.Worker(seriatim.WorkerOptions{}, handle).Run(ctx)
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleSteps_Call() {
	payment := Order{Status: "paid", Cents: 900}
	brief, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	total, err := totals.Call(brief, "order-17", payment, seriatim.WithID("pay-17"))
	failure, isStored := errors.AsType[*seriatim.ReplyError](err)
	if isStored && errors.Is(err, seriatim.ErrDeadline) {
		// The message is stored, so only wait again.
		total, err = totals.AwaitReply(ctx, failure.Stored)
	}
	fmt.Println(total, err)
}

func ExampleTopic_Follow() {
	options := seriatim.ReadOptions{Group: "order-17", From: seriatim.FromLast(10)}
	for record, err := range orders.Follow(ctx, options) {
		switch {
		case err == nil:
			fmt.Println(record.Position(), record.Timestamp, record.Value.Status)
		case errors.Is(err, seriatim.ErrDecode):
			log.Print(err) // One message can't be decoded, and the read goes on.
		case ctx.Err() == nil: // The end of the context comes as an error too.
			log.Fatal(err)
		}
	}
}

func ExampleSubscription_Resolve() {
	for parked, err := range billing.ParkedGroups(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		retry := seriatim.Resolution[Order]{Action: seriatim.ResolveRetry}
		if _, err := billing.Resolve(ctx, parked.Group, retry); err != nil {
			log.Fatal(err)
		}
	}
}

func ExampleClient_Admin() {
	request := seriatimadmin.PauseSubscriptionRequest{Topic: "orders", Name: "billing", AllGroups: true}
	if _, err := client.Admin().PauseSubscription(ctx, request); err != nil {
		log.Fatal(err)
	}
}

func ExampleError() {
	_, err := orders.Send(ctx, "order-17", Order{Status: "created"}, seriatim.ExpectSequence(0))
	var failure *seriatim.Error
	if errors.Is(err, seriatim.ErrSequenceConflict) && errors.As(err, &failure) {
		fmt.Println("the group has", failure.CurrentSequence, "messages")
	}
}

func ExampleParsePosition() {
	position, err := seriatim.ParsePosition("5:17")
	fmt.Println(position.RouteEpoch, position.Sequence, err)
	_, err = seriatim.ParsePosition("17")
	fmt.Println(errors.Is(err, seriatim.ErrInvalidArgument))
	// Output:
	// 5 17 <nil>
	// true
}

func Example_test() {
	_ = func(t *testing.T) {
		broker := seriatimtest.Start(t)
		reminders := seriatim.NewTopic(broker.Client, "reminders", seriatim.Text())
		if err := reminders.Create(t.Context(), seriatim.TopicConfig{}); err != nil {
			t.Fatal(err)
		}
		timer := seriatim.Timer[string]{After: 24 * time.Hour, Value: "water the plants"}
		if err := reminders.Schedule(t.Context(), "ann", "daily", timer); err != nil {
			t.Fatal(err)
		}
		broker.Advance(24 * time.Hour) // The timer has fired when this returns.
	}
}

func ExampleWithRetryFor() {
	webhooks := orders.Subscription("webhooks")
	threeDays := seriatim.WithRetryFor(72 * time.Hour)
	if err := webhooks.CreateWith(ctx, seriatim.SubscriptionConfig{}, threeDays); err != nil {
		log.Fatal(err)
	}
}

func ExampleTopic_MessageID() {
	var partner interface {
		IsRateLimited() bool
		Charge(ctx context.Context, idempotencyKey string, cents int) error
	}
	handle := func(ctx context.Context, m *seriatim.Delivery[Order]) error {
		if partner.IsRateLimited() {
			return seriatim.Postpone(5 * time.Second)
		}
		return partner.Charge(ctx, orders.MessageID(m.Record), m.Value.Cents)
	}
	if err := billing.Worker(seriatim.WorkerOptions{}, handle).Run(ctx); err != nil {
		log.Fatal(err)
	}
}
