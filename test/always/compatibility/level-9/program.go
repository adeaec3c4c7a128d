// Written for commit 18fd2396.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"seriatim.invalid/seriatim"
	"seriatim.invalid/seriatim/seriatimadmin"
)

type deposit struct {
	Cents int `json:"cents"`
}

func main() {
	ctx := context.Background()
	client := must(seriatim.Open(seriatim.Config{Endpoints: strings.Split(os.Getenv("SERIATIM_ENDPOINTS"), ",")}))
	useOrders(ctx, client)
	useAccounts(ctx, client)
	check(client.Shutdown(ctx))
	fmt.Println("done")
}

func useOrders(ctx context.Context, client *seriatim.Client) {
	orders := seriatim.NewTopic(client, "go-9-orders", seriatim.Text())
	check(orders.Create(ctx, seriatim.TopicConfig{Partitions: 1, IDWindow: time.Hour}))
	id := seriatim.WithID("create")
	first := must(orders.Send(ctx, "a", "created", id))
	repeat := must(orders.Send(ctx, "a", "created", id))
	expect([]any{repeat.Duplicate, repeat.Position() == first.Position()}, "[true true]")
	_, err := orders.Send(ctx, "a", "other", id)
	expect(errors.Is(err, seriatim.ErrIDReused), "true")

	must(orders.Enqueue(ctx, "a", "paid"))
	must(orders.Enqueue(ctx, "a", "shipped", orders.WithTimer("review", seriatim.Timer[string]{After: time.Hour, Value: "ask"})))
	check(orders.Flush(ctx))
	timers := must(client.Admin().ListTimers(ctx, seriatimadmin.ListTimersRequest{Topic: orders.Name()}))
	expect(timers.Timers[0].Name, "review")

	read := func(from seriatim.StartPosition) (values []string) {
		for record, err := range orders.Read(ctx, seriatim.ReadOptions{Group: "a", From: from}) {
			values = append(values, must(record, err).Value)
		}
		return values
	}
	expect(read(seriatim.FromAfter(must(seriatim.ParsePosition(first.Position().String())))), "[paid shipped]")
	expect(read(seriatim.FromLast(1)), "[shipped]")

	deletion := must(orders.DeleteGroup(ctx, "a", seriatim.Audit{Why: "request 9"}))
	expect([]any{deletion.Existed, deletion.LastSequence}, "[true 3]")
	expect(read(seriatim.FromStart()), "[]")
	expect(must(orders.Send(ctx, "a", "created", id)).Sequence, "4")
}

func useAccounts(ctx context.Context, client *seriatim.Client) {
	accounts := seriatim.NewTopic(client, "go-9-accounts", seriatim.JSON[deposit]())
	balances := seriatim.NewTopic(client, "go-9-balances", seriatim.JSON[int]())
	ledger := seriatim.NewSteps(accounts, "ledger", seriatim.JSON[int](), seriatim.JSON[int]())
	check(accounts.Create(ctx, seriatim.TopicConfig{Partitions: 1}))
	check(balances.Create(ctx, seriatim.TopicConfig{Partitions: 1}))
	check(ledger.Create(ctx, seriatim.SubscriptionConfig{TimersInOrder: true, EmitsTo: []string{balances.Name()}}))
	book := func(_ context.Context, m *seriatim.Delivery[deposit], step *seriatim.Step[deposit, int, int]) error {
		if m.Value.Cents == 0 {
			step.SetTimer("interest", seriatim.Timer[deposit]{After: 50 * time.Millisecond, Value: deposit{3}})
			return nil
		}
		balance, _ := step.State()
		balance += m.Value.Cents
		step.SetState(balance)
		balances.Emit(step, m.Group, balance)
		step.Reply(balance)
		return nil
	}

	stored := must(accounts.Send(ctx, "ann", deposit{100}, seriatim.WithID("first")))
	worker := ledger.Worker(seriatim.WorkerOptions{Concurrency: 2}, book)
	check(worker.Start(ctx))
	expect(must(ledger.AwaitReply(ctx, stored)), "100")
	expect(must(ledger.Call(ctx, "ann", deposit{20})), "120")
	expect(must(ledger.Call(ctx, "ann", deposit{100}, seriatim.WithID("first"))), "100")
	_, err := ledger.Call(ctx, "ann", deposit{0})
	failure, isStored := errors.AsType[*seriatim.ReplyError](err)
	expect(isStored && errors.Is(err, seriatim.ErrNoReply), "true")
	expect(failure.Stored.Sequence, "3")

	var emitted []int
	for record, err := range balances.Follow(ctx, seriatim.ReadOptions{Group: "ann"}) {
		emitted = append(emitted, must(record, err).Value)
		if len(emitted) == 3 {
			break
		}
	}
	expect(emitted, "[100 120 123]")
	check(worker.Shutdown(ctx))

	check(ledger.CorrectState(ctx, "ann", seriatim.StateCorrection[int]{State: 7}))
	states := map[string]int{}
	for entry, err := range ledger.States(ctx, "a") {
		check(err)
		states[entry.Group] = entry.State
	}
	expect(states, "map[ann:7]")
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func expect(actual any, wanted string) {
	if text := fmt.Sprint(actual); text != wanted {
		log.Panicf("got %s, and wanted %s", text, wanted)
	}
}
