// This program runs typed steps with the Go client; see ../run-main.ts. It is built in the module
// of each clone's client.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"time"

	"seriatim.invalid/seriatim"
)

type deposit struct {
	Cents int64  `json:"cents"`
	By    string `json:"by"`
}

type owner struct {
	Name string `json:"name"`
}

type line struct {
	ID    string `json:"id"`
	Item  string `json:"item"`
	Cents int64  `json:"cents"`
}

type account struct {
	Cents  int64            `json:"cents"`
	Owner  owner            `json:"owner"`
	Limits map[string]int64 `json:"limits"`
	Lines  []line           `json:"lines"`
}

type ledger = seriatim.Steps[deposit, account, struct{}]

func main() {
	client, err := seriatim.Open(seriatim.Config{Endpoints: os.Args[1:2]})
	check(err)
	topic := seriatim.NewTopic(client, "accounts", seriatim.JSON[deposit]())
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var subscription string
		var milliseconds, concurrency int
		_, err := fmt.Sscan(lines.Text(), &subscription, &milliseconds, &concurrency)
		check(err)
		steps := seriatim.NewSteps(topic, subscription, seriatim.JSON[account](), seriatim.None())
		if os.Args[2] == "keep" {
			// Only the other clone's client needs this method, and it may lack it.
			steps = any(steps).(interface{ KeepUnknownFields() *ledger }).KeepUnknownFields()
		}
		fmt.Println(work(steps, time.Duration(milliseconds)*time.Millisecond, concurrency))
	}
}

func work(steps *ledger, duration time.Duration, concurrency int) int64 {
	ctx, stop := context.WithCancel(context.Background())
	time.AfterFunc(duration, stop)
	var handled atomic.Int64
	handle := func(_ context.Context, m *seriatim.Delivery[deposit], step *seriatim.Step[deposit, account, struct{}]) error {
		state, _ := step.State()
		state.Cents += m.Value.Cents
		step.SetState(state)
		handled.Add(1)
		return nil
	}
	check(steps.Worker(seriatim.WorkerOptions{Concurrency: concurrency}, handle).Run(ctx))
	return handled.Load()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
