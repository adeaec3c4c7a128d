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
	Name  string `json:"name"`
	Email string `json:"email"`
}

type account struct {
	Cents  int64            `json:"cents"`
	Owner  owner            `json:"owner"`
	Limits map[string]int64 `json:"limits"`
	Tags   []string         `json:"tags"`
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
			// The other clone's client may lack this method.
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
		state, ok := step.State()
		if !ok {
			state = account{0, owner{"Ann", "ann@example.com"}, map[string]int64{"day": 500}, []string{"new", "web"}}
		}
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
