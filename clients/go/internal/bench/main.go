// Bench loads a running cluster as the produce phase of `npx seriatim bench` does, with the same
// flags and defaults. It prints the median rate of its rounds.
package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"seriatim.invalid/seriatim"
)

var (
	endpoints  = flag.String("endpoints", "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103", "the nodes")
	messages   = flag.Int("messages", 1_000_000, "messages to produce; a quarter is the warm-up")
	rounds     = flag.Int("rounds", 5, "measured rounds that share the other messages")
	window     = flag.Int("window", 32_768, "most messages without an acknowledgement, up to 48 MiB")
	size       = flag.Int("size", 100, "bytes of each value, at least 12")
	groups     = flag.Int("groups", 10_000, "message groups; each gets one extra message first")
	partitions = flag.Uint("partitions", 8, "partitions of the topic")
	replicas   = flag.Uint("replicas", 3, "replicas of the topic")
)

func main() {
	flag.Parse()
	if min(*messages/2, *window, *groups, *rounds) < 1 || *size < 12 || *rounds > *messages/2 {
		log.Fatal("give positive numbers, a size of at least 12, and two messages for each round")
	}
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	client, err := seriatim.NewClient(seriatim.Config{Endpoints: strings.Split(*endpoints, ",")})
	if err != nil {
		return err
	}
	defer client.Close()
	l := &load{topic: fmt.Sprintf("bench-go-%d", time.Now().UnixMilli()), counts: make([]uint32, *groups)}
	topic := seriatim.NewTopic(client, l.topic, seriatim.Bytes())
	config := seriatim.TopicConfig{Partitions: int(*partitions), Replicas: int(*replicas)}
	if err := topic.Create(ctx, config); err != nil {
		return err
	}
	defer deleteTopic(ctx, topic)
	l.producer, err = client.NewProducer(ctx, seriatim.ProducerConfig{})
	if err != nil {
		return err
	}
	defer l.producer.Close()
	for group := range *groups {
		l.names = append(l.names, fmt.Sprintf("group-%010d", group))
	}

	random := rand.New(rand.NewPCG(1, 2))
	anyGroup := func(int) int { return random.IntN(*groups) }
	if err := l.produce(ctx, *groups, func(n int) int { return n }); err != nil {
		return err
	}
	if err := l.produce(ctx, *messages/4, anyGroup); err != nil {
		return err
	}
	var rates []int
	for range *rounds {
		count, began := (*messages-*messages/4) / *rounds, time.Now()
		if err := l.produce(ctx, count, anyGroup); err != nil {
			return err
		}
		rates = append(rates, int(float64(count)/time.Since(began).Seconds()))
	}
	fmt.Printf("produce: %d messages a second (rounds: %v)\n",
		slices.Sorted(slices.Values(rates))[*rounds/2], rates)
	return nil
}

func deleteTopic(ctx context.Context, topic *seriatim.Topic[[]byte]) {
	if err := topic.Delete(ctx); err != nil {
		log.Printf("the topic %s is not deleted: %v", topic.Name(), err)
	}
}

type load struct {
	producer *seriatim.Producer
	topic    string
	names    []string
	counts   []uint32
}

// produce sends count messages, keeps the window full, and waits for all receipts.
func (l *load) produce(ctx context.Context, count int, groupOf func(n int) int) error {
	window := min(*window, max(1, 48<<20 / *size))
	perCall := min(1024, (window+15)/16)
	results, open := make(chan error, window), 0
	values, batch := bytes.Repeat([]byte{'x'}, perCall**size), make([]seriatim.Message, perCall)
	for sent := 0; sent < count || open > 0; {
		if sent == count || (open+1)*perCall > window {
			if err := <-results; err != nil {
				return err
			}
			open--
			continue
		}
		batch = batch[:min(perCall, count-sent)]
		for at := range batch {
			group, value := groupOf(sent+at), values[at**size:][:*size]
			binary.LittleEndian.PutUint32(value[4:], uint32(group))
			binary.LittleEndian.PutUint32(value[8:], l.counts[group])
			l.counts[group]++
			batch[at] = seriatim.Message{Group: l.names[group], Value: value}
		}
		future, err := l.producer.Send(l.topic, batch)
		if err != nil {
			return err
		}
		sent, open = sent+len(batch), open+1
		go func() {
			_, err := future.Wait(ctx)
			results <- err
		}()
	}
	return nil
}
