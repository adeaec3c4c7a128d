// This program takes the turns of Seriatim's Go client; see ../turn.ts. It is built in the module
// of that client.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"seriatim.invalid/seriatim"
)

func main() {
	client := must(seriatim.NewClient(seriatim.Config{Endpoints: strings.Split(os.Args[1], ",")}))
	producer := must(client.NewProducer(context.Background(), seriatim.ProducerConfig{}))
	serve(func(ctx context.Context, t turn) int {
		if t.action == "consume" {
			return consume(ctx, client, t)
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

func produce(ctx context.Context, producer *seriatim.Producer, t turn) int {
	value := make([]byte, t.bytes)
	pending := make(chan *seriatim.Future, t.concurrency)
	awaitOldest := func() { must((<-pending).Wait(context.Background())) }
	sent := 0
	for ; sent < t.messages && ctx.Err() == nil; sent++ {
		if len(pending) == t.concurrency {
			awaitOldest()
		}
		message := seriatim.Message{Group: "g" + strconv.Itoa(sent%t.groups), Value: value}
		pending <- must(producer.Send(t.topic, []seriatim.Message{message}))
	}
	for len(pending) > 0 {
		awaitOldest()
	}
	return sent
}

type turn struct {
	action, topic, subscription                           string
	leader, messages, seconds, concurrency, groups, bytes int
}

// serve answers each line of standard input with the number of messages of its turn. The context
// of a turn ends when its time is up.
func serve(take func(context.Context, turn) int) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var t turn
		must(fmt.Sscan(lines.Text(), &t.action, &t.topic, &t.subscription,
			&t.leader, &t.messages, &t.seconds, &t.concurrency, &t.groups, &t.bytes))
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(t.seconds)*time.Second)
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
