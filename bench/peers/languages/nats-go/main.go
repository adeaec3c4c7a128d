// This program takes the turns of nats.go; see ../turn.ts.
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
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const pulledMessagesMax = 2000

func main() {
	var servers []jetstream.JetStream
	for endpoint := range strings.SplitSeq(os.Args[1], ",") {
		servers = append(servers, must(jetstream.New(must(nats.Connect(endpoint)))))
	}
	serve(func(ctx context.Context, t turn) int {
		if t.action == "consume" {
			return consume(ctx, servers[t.leader], t)
		}
		return produce(ctx, servers[t.leader], t)
	})
}

func consume(ctx context.Context, server jetstream.JetStream, t turn) int {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var handled atomic.Int64
	consumer := must(server.Consumer(ctx, t.topic, t.subscription))
	running := must(consumer.Consume(func(message jetstream.Msg) {
		check(message.Ack())
		if handled.Add(1) >= int64(t.messages) {
			stop()
		}
	}, jetstream.PullMaxMessages(pulledMessagesMax)))
	<-ctx.Done()
	running.Stop()
	check(server.Conn().Flush())
	must(consumer.Info(context.Background()))
	return int(handled.Load())
}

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

func produce(ctx context.Context, server jetstream.JetStream, t turn) int {
	pending := make(chan jetstream.PubAckFuture, t.concurrency)
	awaitOldest := func() {
		oldest := <-pending
		select {
		case <-oldest.Ok():
		case err := <-oldest.Err():
			log.Fatal(err)
		}
	}
	sent := 0
	for ; sent < t.messages && ctx.Err() == nil; sent++ {
		if len(pending) == t.concurrency {
			awaitOldest()
		}
		pending <- must(server.PublishAsync(t.topic+".g"+strconv.Itoa(sent%t.groups), randomValue(sent, t.bytes)))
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
