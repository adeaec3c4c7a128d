package main

import (
	"context"
	"errors"
	"maps"
	"slices"

	"seriatim.invalid/seriatim"
)

type send struct {
	command
	future *seriatim.Future
}

func (d *driver) startProducer(ctx context.Context) (err error) {
	c := d.settings
	config := seriatim.ProducerConfig{
		SendTimeout: milliseconds(c.SendTimeoutMs), BufferBytesMax: c.BufferBytes,
	}
	switch {
	case d.producer != nil:
	case c.ProducerName != "":
		d.producer, err = d.client.NewNamedProducer(ctx, c.ProducerName, config)
	default:
		d.producer, err = d.client.NewProducer(ctx, config)
	}
	return err
}

func (d *driver) send(c command) {
	future, err := d.enqueue(c)
	// Results that were known before this call must come before the line "queued".
	group := [2]string{c.Topic, c.Group}
	d.answerSends(group)
	if err != nil {
		d.answer(c.ID, nil, err)
	} else {
		d.mu.Lock()
		d.sends[group] = append(d.sends[group], send{c, future})
		d.mu.Unlock()
		d.commands.Go(func() {
			<-future.Done()
			d.answerSends(group)
		})
	}
	d.write(object{"event": "queued", "id": c.ID})
}

func (d *driver) enqueue(c command) (*seriatim.Future, error) {
	ctx := context.Background()
	if err := d.startProducer(ctx); err != nil {
		return nil, err
	}
	var messages []seriatim.Message
	for _, value := range c.Values {
		data, err := c.codec().Encode(value)
		if err != nil {
			return nil, err
		}
		messages = append(messages, seriatim.Message{Group: c.Group, Value: data})
	}
	options := d.sendOptions(c)
	if messages == nil && len(c.Timers) > 0 {
		messages, options = []seriatim.Message{{Group: c.Group}}, append(options, seriatim.TimersOnly())
	}
	if c.Wait {
		return d.producer.Enqueue(ctx, c.Topic, messages, options...)
	}
	return d.producer.Send(c.Topic, messages, options...)
}

func (d *driver) sendOptions(c command) []seriatim.SendOption {
	options := []seriatim.SendOption{seriatim.WithHeaders(c.Headers)}
	if c.Traceparent != "" {
		options = append(options, seriatim.WithHeaders(map[string]string{"traceparent": c.Traceparent}))
	}
	if c.ExpectedSequence != nil {
		options = append(options, seriatim.ExpectSequence(*c.ExpectedSequence))
	}
	if c.Independent {
		options = append(options, seriatim.Independent())
	}
	if c.SendID != "" {
		options = append(options, seriatim.WithID(c.SendID))
	}
	for _, t := range c.Timers {
		if t.Cancel {
			options = append(options, seriatim.WithTimerCancel(t.Name))
		} else {
			options = append(options, d.topic(c).WithTimer(t.Name, t.typed()))
		}
	}
	return options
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
		fields, err := first.result()
		d.answer(first.ID, fields, err)
	}
}

func (s send) result() (object, error) {
	results, err := s.future.Results(context.Background())
	if err != nil {
		return nil, err
	}
	var receipts []receipt
	for _, result := range results {
		receipts = append(receipts, receipt(result))
	}
	fields := object{"receipts": receipts}
	cancels, err := s.future.CancelResults(context.Background())
	if len(cancels) == 1 && cancels[0] != seriatim.CancelUnknown {
		fields["cancelled"] = cancels[0] == seriatim.CancelRemoved
	}
	return fields, err
}

// call enqueues the message before the driver reads the next line.
func (d *driver) call(c command) {
	ctx, cancel := c.context()
	var future *seriatim.Future
	var steps *seriatim.Steps[string, string, string]
	err := d.startProducer(ctx)
	if err == nil {
		steps = seriatim.NewSteps(d.topic(c).Via(d.producer), c.Subscription, c.codec(), c.codec())
		future, err = steps.EnqueueCall(ctx, c.Group, c.Value, d.sendOptions(c)...)
	}
	d.inBackground(c, func(context.Context) (object, error) {
		defer cancel()
		if err != nil {
			return nil, err
		}
		results, err := future.Results(ctx)
		if err != nil {
			return nil, err
		}
		reply, err := steps.AwaitReply(ctx, results[0])
		return object{"reply": reply}, err
	})
}

func (d *driver) awaitReply(ctx context.Context, c command) (object, error) {
	reply, err := d.steps(c).AwaitReply(ctx, seriatim.SendResult(c.Receipt))
	return object{"reply": reply}, err
}

func (d *driver) askProducer(c command) {
	if err := d.startProducer(context.Background()); err != nil {
		d.answer(c.ID, nil, err)
		return
	}
	producer := d.producer
	switch c.Op {
	case "resumeGroup":
		producer.ResumeGroup(c.Topic, c.Group)
		d.answer(c.ID, nil, nil)
	case "position":
		d.inBackground(c, func(ctx context.Context) (object, error) {
			progress, err := producer.Progress(ctx, c.Topic, c.Group)
			if err != nil {
				return nil, err
			}
			return object{"count": progress[0].Sent}, nil
		})
	case "flush":
		d.inBackground(c, func(ctx context.Context) (object, error) { return d.loss(producer.Flush(ctx)) })
	case "close":
		d.inBackground(c, func(context.Context) (object, error) { return d.loss(producer.Close()) })
	}
}

// loss gives the answer to `flush` or `close`, which must come after the answers of the sends.
func (d *driver) loss(err error) (object, error) {
	d.mu.Lock()
	groups := slices.Collect(maps.Keys(d.sends))
	d.mu.Unlock()
	for _, group := range groups {
		d.answerSends(group)
	}
	if _, lost := errors.AsType[*seriatim.LossError](err); lost {
		return object{"lost": true}, nil
	}
	return object{"lost": false}, err
}
