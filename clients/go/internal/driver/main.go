// Driver lets the conformance run in test/conformance control the Go client. It reads one JSON
// command from each line of stdin, and writes answers and events to stdout.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"sync"
	"time"

	"seriatim.invalid/seriatim"
	"seriatim.invalid/seriatim/seriatimpb"
)

type command struct {
	ID, Task, DoneMessages                   int
	Op, Token, CAFile, Topic, Subscription   string
	Group, Traceparent, Outcome, Reason      string
	Endpoints, Values                        []string
	SendTimeoutMs, TaskTimeoutMs, PostponeMs int64
	Partitions, Concurrency, MessagesPerTask uint32
	ExpectedSequence                         *uint64
	Headers                                  map[string]string
	Timers                                   []timer
	State                                    *string
	Emits                                    []emit
}

type emit struct{ Topic, Group, Value string }

type timer struct {
	Name, Value   string
	AfterMs, AtMs uint64
	Cancel        bool
	Headers       map[string]string
}

func (t timer) change(only bool) *seriatimpb.TimerChange {
	change := &seriatimpb.TimerChange{Name: t.Name, AfterMs: t.AfterMs, AtMs: t.AtMs, Cancel: t.Cancel, TimersOnly: only}
	if !t.Cancel {
		change.Message = &seriatimpb.Message{Value: []byte(t.Value)}
		for name, value := range t.Headers {
			change.Message.Headers = append(change.Message.Headers, &seriatimpb.Header{Name: name, Value: []byte(value)})
		}
	}
	return change
}

func (c command) fill(effects *seriatimpb.Effects) {
	if c.State != nil {
		effects.State, effects.ClearsState = []byte(*c.State), *c.State == ""
	}
	for _, e := range c.Emits {
		message := &seriatimpb.Message{MessageGroup: e.Group, Value: []byte(e.Value)}
		effects.Emits = append(effects.Emits, &seriatimpb.Emit{Topic: e.Topic, Message: message})
	}
	for _, t := range c.Timers {
		effects.Timers = append(effects.Timers, t.change(false))
	}
}

type object = map[string]any

type send struct {
	id     int
	future *seriatim.Future
}

type driver struct {
	client   *seriatim.Client
	producer *seriatim.Producer
	stop     context.CancelFunc
	commands sync.WaitGroup

	output   sync.Mutex
	mu       sync.Mutex
	sends    map[[2]string][]send // Without an answer, by topic and group, in the order of the calls.
	handlers map[int]chan command
	tasks    int
}

func main() {
	d := &driver{stop: func() {}, sends: map[[2]string][]send{}, handlers: map[int]chan command{}}
	for input := json.NewDecoder(os.Stdin); ; {
		var c command
		if err := input.Decode(&c); err == io.EOF {
			break
		} else if err != nil {
			log.Fatal(err)
		}
		d.start(c)
	}
	if d.producer != nil {
		d.producer.Close()
		d.client.Close()
	}
	d.commands.Wait()
}

func (d *driver) start(c command) {
	ctx := context.Background()
	switch c.Op {
	case "connect":
		d.answer(c.ID, object{}, d.connect(c))
	case "createTopic":
		topic := &seriatimpb.CreateTopicRequest{Name: c.Topic, Partitions: c.Partitions}
		d.commands.Go(func() { d.answer(c.ID, object{}, d.client.CreateTopic(ctx, topic)) })
	case "createSubscription":
		subscription := &seriatimpb.CreateSubscriptionRequest{Topic: c.Topic, Name: c.Subscription}
		d.commands.Go(func() { d.answer(c.ID, object{}, d.client.CreateSubscription(ctx, subscription)) })
	case "send":
		d.send(c)
	case "resumeGroup":
		d.producer.ResumeGroup(c.Topic, c.Group)
		d.answer(c.ID, object{}, nil)
	case "work":
		ctx, d.stop = context.WithCancel(ctx)
		config := seriatim.WorkerConfig{
			Topic: c.Topic, Subscription: c.Subscription,
			Concurrency: c.Concurrency, MessagesPerTask: c.MessagesPerTask,
			TaskTimeout: time.Duration(c.TaskTimeoutMs) * time.Millisecond,
		}
		d.commands.Go(func() { d.answer(c.ID, object{}, d.client.Work(ctx, config, d.handle)) })
	case "finish":
		if finish := d.takeHandler(c.Task); finish != nil {
			finish <- c
		}
	case "stop":
		d.stop()
	default:
		log.Fatalf("unknown command %q", c.Op)
	}
}

func (d *driver) connect(c command) (err error) {
	config := seriatim.Config{Endpoints: c.Endpoints, Token: c.Token}
	if c.CAFile != "" {
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		if pem, err := os.ReadFile(c.CAFile); !config.TLS.RootCAs.AppendCertsFromPEM(pem) {
			log.Fatalf("no certificate in %s: %v", c.CAFile, err)
		}
	}
	if d.client, err = seriatim.NewClient(config); err == nil {
		timeout := time.Duration(c.SendTimeoutMs) * time.Millisecond
		d.producer, err = d.client.NewProducer(context.Background(), seriatim.ProducerConfig{SendTimeout: timeout})
	}
	return err
}

func (d *driver) send(c command) {
	headers := map[string]string{}
	maps.Copy(headers, c.Headers)
	if c.Traceparent != "" {
		headers["traceparent"] = c.Traceparent
	}
	var messages []seriatim.Message
	for _, value := range c.Values {
		messages = append(messages, seriatim.Message{Group: c.Group, Value: []byte(value), Headers: headers})
	}
	var options []seriatim.SendOption
	if c.ExpectedSequence != nil {
		options = append(options, seriatim.ExpectSequence(*c.ExpectedSequence))
	}
	for _, t := range c.Timers {
		options = append(options, seriatim.Timers(t.change(messages == nil)))
	}
	if messages == nil && len(c.Timers) > 0 {
		messages = []seriatim.Message{{Group: c.Group}}
	}
	future, err := d.producer.Send(c.Topic, messages, options...)
	// Results that were known before this call must come before the line "queued".
	group := [2]string{c.Topic, c.Group}
	d.answerSends(group)
	if err != nil {
		d.answer(c.ID, object{}, err)
	} else {
		d.mu.Lock()
		d.sends[group] = append(d.sends[group], send{c.ID, future})
		d.mu.Unlock()
		d.commands.Go(func() {
			<-future.Done()
			d.answerSends(group)
		})
	}
	d.write(object{"event": "queued", "id": c.ID})
}

// answerSends writes the results that a group's sends have. Goroutines would mix up their order.
func (d *driver) answerSends(group [2]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for ; len(d.sends[group]) > 0; d.sends[group] = d.sends[group][1:] {
		first := d.sends[group][0]
		select {
		case <-first.future.Done():
		default:
			return
		}
		receipts, err := first.future.Wait(context.Background())
		var places []object
		for _, r := range receipts {
			places = append(places, object{"partition": r.Partition, "offset": r.Offset, "sequence": r.Sequence})
		}
		d.answer(first.id, object{"receipts": places}, err)
	}
}

func (d *driver) handle(ctx context.Context, task *seriatim.Task) error {
	var messages []object
	for at, m := range task.Messages {
		message := object{"value": string(m.Value), "sequence": task.Sequences[at], "headers": m.Headers}
		if traceparent, ok := m.Headers["traceparent"]; ok {
			message["traceparent"] = traceparent
		}
		if name, ok := m.Headers["seriatim-timer"]; ok {
			message["timer"] = object{"name": name, "dueMs": json.Number(m.Headers["seriatim-timer-due"])}
		}
		messages = append(messages, message)
	}
	finish := make(chan command, 1)
	d.mu.Lock()
	d.tasks++
	id := d.tasks
	d.handlers[id] = finish
	d.mu.Unlock()
	d.write(object{
		"event": "task", "task": id, "group": task.Group, "state": string(task.State),
		"attempt": task.Attempt, "token": task.Token, "messages": messages,
	})
	select {
	case <-ctx.Done():
		d.takeHandler(id)
		d.write(object{"event": "cancelled", "task": id})
		return ctx.Err()
	case c := <-finish:
		task.Done = c.DoneMessages
		c.fill(task.Effects)
		switch c.Outcome {
		case "done":
			return nil
		case "postpone":
			return fmt.Errorf("%s: %w", c.Reason, seriatim.Postpone(time.Duration(c.PostponeMs)*time.Millisecond))
		case "reject":
			return seriatim.Reject(errors.New(c.Reason))
		}
		return errors.New(c.Reason)
	}
}

func (d *driver) takeHandler(task int) chan command {
	d.mu.Lock()
	defer d.mu.Unlock()
	finish := d.handlers[task]
	delete(d.handlers, task)
	return finish
}

func (d *driver) answer(id int, fields object, err error) {
	if failure := (*seriatim.Error)(nil); errors.As(err, &failure) {
		fields = object{"code": failure.Code, "outcome": failure.Outcome, "message": failure.Message}
	}
	fields["id"], fields["ok"] = id, err == nil
	d.write(fields)
}

func (d *driver) write(line object) {
	d.output.Lock()
	defer d.output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}
