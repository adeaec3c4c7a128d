// This program takes the turns of Seriatim's Go client; see ../turn.ts. It is built in the module
// of that client.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"seriatim.invalid/seriatim"
)

func main() {
	client := must(seriatim.Open(seriatim.Config{Endpoints: strings.Split(os.Args[1], ",")}))
	producer := must(client.NewProducer(context.Background(), seriatim.ProducerConfig{}))
	serve(func(ctx context.Context, t turn) int {
		switch t.action {
		case "consume":
			return consume(ctx, client, t)
		case "serve":
			check(counter(client, t).Worker(seriatim.WorkerOptions{}, count).Start(context.Background()))
			return 0
		case "call":
			return call(ctx, counter(client, t), t)
		}
		return produce(ctx, producer, t)
	})
}

func consume(ctx context.Context, client *seriatim.Client, t turn) int {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var handled atomic.Int64
	config := seriatim.WorkerConfig{Topic: t.topic, Subscription: t.subscription}
	config.Concurrency = uint32(t.concurrency)
	check(client.Work(ctx, config, func(_ context.Context, task *seriatim.Task) error {
		if handled.Add(int64(len(task.Messages))) >= int64(t.messages) {
			stop()
		}
		return nil
	}))
	return int(handled.Load())
}

func counter(client *seriatim.Client, t turn) *seriatim.Steps[int, int, int] {
	numbers := seriatim.JSON[int]()
	return seriatim.NewSteps(seriatim.NewTopic(client, t.topic, numbers), t.subscription, numbers, numbers)
}

func count(_ context.Context, _ *seriatim.Delivery[int], step *seriatim.Step[int, int, int]) error {
	before, _ := step.State()
	step.SetState(before + 1)
	step.Reply(before + 1)
	return nil
}

func call(ctx context.Context, steps *seriatim.Steps[int, int, int], t turn) int {
	var calls atomic.Int64
	var callers sync.WaitGroup
	for range t.concurrency {
		callers.Go(func() {
			for ctx.Err() == nil && calls.Add(1) <= int64(t.messages) {
				must(steps.Call(context.Background(), "g0", 1))
			}
		})
	}
	callers.Wait()
	return min(int(calls.Load()), t.messages)
}

var ids int

// pool has bytes that no codec can shrink; see bench/support/values.ts.
var pool = func() []byte {
	bytes := make([]byte, 16<<20)
	must(rand.Read(bytes))
	return bytes
}()

func randomValue(number, bytes int) []byte {
	start := number % (len(pool) / bytes) * bytes
	return pool[start : start+bytes]
}

func produce(ctx context.Context, producer *seriatim.Producer, t turn) int {
	pending := make(chan *seriatim.Future, t.concurrency)
	awaitOldest := func() { must((<-pending).Wait(context.Background())) }
	sent := 0
	for ; sent < t.messages && ctx.Err() == nil; sent++ {
		if len(pending) == t.concurrency {
			awaitOldest()
		}
		message := seriatim.Message{Group: "g" + strconv.Itoa(sent%t.groups), Value: randomValue(sent, t.bytes)}
		var options []seriatim.SendOption
		if t.action == "produce-ids" {
			ids++
			options = append(options, seriatim.WithID("id-"+strconv.Itoa(ids)))
		}
		pending <- must(producer.Send(t.topic, []seriatim.Message{message}, options...))
	}
	for len(pending) > 0 {
		awaitOldest()
	}
	return sent
}

type turn struct {
	action, topic, subscription                  string
	leader, messages, concurrency, groups, bytes int
	seconds                                      float64
}

// serve answers each line of standard input with the number of messages of its turn. The context
// of a turn ends when its time is up.
func serve(take func(context.Context, turn) int) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var t turn
		must(fmt.Sscan(lines.Text(), &t.action, &t.topic, &t.subscription,
			&t.leader, &t.messages, &t.seconds, &t.concurrency, &t.groups, &t.bytes))
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(t.seconds*float64(time.Second)))
		fmt.Println(take(ctx, t))
		cancel()
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
