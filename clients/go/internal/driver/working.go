package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"seriatim.invalid/seriatim"
)

type (
	batch = seriatim.Batch[string]
	step  = seriatim.Step[string, string, string]
)

func (d *driver) work(c command) {
	options := seriatim.WorkerOptions{
		Concurrency: c.Concurrency,
		TaskTimeout: milliseconds(c.TaskTimeoutMs),
		StopTimeout: milliseconds(c.StopTimeoutMs),
	}
	subscription, fast := d.topic(c).Subscription(c.Subscription), &fastHandler{}
	switch {
	case c.Batch > 0:
		d.worker = subscription.MultiGroupWorker(c.Batch, options, fast.handleBatch)
	case c.Fast:
		d.worker = subscription.Worker(options, fast.handle)
	case c.Steps:
		handle := func(ctx context.Context, b *batch, s *step) error { return d.handle(ctx, c, b, s) }
		d.worker = d.steps(c).BatchWorker(c.MessagesPerTask, options, handle)
	default:
		handle := func(ctx context.Context, b *batch) error { return d.handle(ctx, c, b, nil) }
		d.worker = subscription.BatchWorker(c.MessagesPerTask, options, handle)
	}
	ctx, stop := context.WithCancel(context.Background())
	worker := d.worker
	d.stop = stop
	d.commands.Go(func() {
		err := worker.Run(ctx)
		d.answer(c.ID, object{"handled": fast.handled, "batches": fast.describeBatches(d.topic(c))}, err)
	})
}

type fastHandler struct {
	mu      sync.Mutex
	handled []object
	batches [][]seriatim.Delivery[string]
}

func (h *fastHandler) handleBatch(_ context.Context, messages []seriatim.Delivery[string]) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.batches = append(h.batches, messages)
	for _, m := range messages {
		if m.Value == "bad" {
			return errors.New("a bad message")
		}
	}
	return nil
}

func (h *fastHandler) describeBatches(topic *seriatim.Topic[string]) [][]object {
	batches := make([][]object, len(h.batches))
	for at, messages := range h.batches {
		for _, m := range messages {
			batches[at] = append(batches[at], object{
				"group": m.Group, "value": m.Value, "sequence": m.Sequence, "attempt": m.Attempt,
				"messageId": topic.MessageID(m.Record),
			})
		}
	}
	return batches
}

func (h *fastHandler) handle(_ context.Context, m *seriatim.Delivery[string]) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.handled = append(h.handled, object{
		"group": m.Group, "value": m.Value, "sequence": m.Sequence, "attempt": m.Attempt,
	})
	if strings.HasPrefix(m.Value, "fail") && m.Attempt == 1 {
		return errors.New("the first attempt fails")
	}
	return nil
}

// handle reports a task, and waits for its `finish`. Without steps, s is nil.
func (d *driver) handle(ctx context.Context, work command, b *batch, s *step) error {
	id, finish := d.addHandler()
	event := object{
		"event": "task", "task": id, "group": b.Group, "attempt": b.Attempt, "token": [4]uint64(b.Token),
		"messages": describe(d.topic(work), b.Messages),
	}
	if s != nil {
		if state, ok := s.State(); ok {
			event["state"] = state
		}
	}
	d.write(event)
	var c command
	select {
	case c = <-finish:
	case <-ctx.Done():
		if !work.IgnoresCancel {
			d.takeHandler(id)
		}
		isMessageCancelled := errors.Is(context.Cause(ctx), seriatim.ErrMessageCanceled)
		d.write(object{"event": "cancelled", "task": id, "isMessageCancelled": isMessageCancelled})
		if !work.IgnoresCancel {
			return ctx.Err()
		}
		c = <-finish
	}
	if c.CallGroup != "" {
		if _, err := d.steps(work).Call(ctx, c.CallGroup, "inner"); err != nil {
			return err
		}
	}
	if c.CallAddress != "" {
		callOtherService(ctx, c.CallAddress)
	}
	b.Done = c.DoneMessages
	if s != nil {
		d.recordEffects(c, s)
	}
	return c.handlerError()
}

func describe(topic *seriatim.Topic[string], records []seriatim.Record[string]) []object {
	var messages []object
	for _, m := range records {
		message := object{
			"value": m.Value, "sequence": m.Sequence, "headers": m.Headers, "messageId": topic.MessageID(m),
		}
		if m.Timer != nil {
			message["timer"] = object{"name": m.Timer.Name, "dueMs": m.Timer.Due.UnixMilli()}
		}
		messages = append(messages, message)
	}
	return messages
}

func (d *driver) recordEffects(c command, s *step) {
	if c.State != nil && *c.State == "" {
		s.ClearState()
	} else if c.State != nil && c.Replaces {
		s.ReplaceState(*c.State)
	} else if c.State != nil {
		s.SetState(*c.State)
	}
	for _, e := range c.Emits {
		seriatim.NewTopic(d.client, e.Topic, seriatim.Text()).Emit(s, e.Group, e.Value)
	}
	for _, t := range c.Timers {
		if t.Cancel {
			s.CancelTimer(t.Name)
		} else if t.Shared {
			s.SetSharedTimer(t.Name, t.typed())
		} else {
			s.SetTimer(t.Name, t.typed())
		}
	}
	if c.Reply != nil {
		s.Reply(*c.Reply)
	}
}

func (c command) handlerError() error {
	err := errors.New(c.Reason)
	switch c.Outcome {
	case "done":
		return nil
	case "postpone":
		err = fmt.Errorf("%s: %w", c.Reason, seriatim.Postpone(milliseconds(c.PostponeMs)))
	case "reject":
		err = seriatim.Reject(err)
	}
	if c.Wrapped {
		return errors.Join(fmt.Errorf("wrapped: %w", err))
	}
	return err
}

func callOtherService(ctx context.Context, address string) {
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	_, _ = grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
}

func (d *driver) addHandler() (int, chan command) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tasks++
	d.handlers[d.tasks] = make(chan command, 1)
	return d.tasks, d.handlers[d.tasks]
}

func (d *driver) takeHandler(task int) chan command {
	d.mu.Lock()
	defer d.mu.Unlock()
	finish := d.handlers[task]
	delete(d.handlers, task)
	return finish
}

// endHandlers fails the handlers that still wait for `finish`.
func (d *driver) endHandlers() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, finish := range d.handlers {
		close(finish)
	}
	clear(d.handlers)
}
