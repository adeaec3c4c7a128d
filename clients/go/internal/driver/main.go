// Driver lets the conformance run in test/conformance control the Go client. It reads one JSON
// command from each line of stdin, and writes answers and events to stdout.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"seriatim.invalid/seriatim"
)

// A `connect` does not wait for a node. If none answers this soon, the first send tries again.
const connectWait = 2 * time.Second

type driver struct {
	settings command // The last `connect`.
	client   *seriatim.Client
	producer *seriatim.Producer // Nil until a node has answered.
	worker   *seriatim.Worker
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
	d.disconnect()
	d.endHandlers()
	d.commands.Wait()
}

func (d *driver) start(c command) {
	switch c.Op {
	case "connect":
		d.disconnect()
		d.answer(c.ID, nil, d.connect(c))
	case "send":
		d.send(c)
	case "call":
		d.call(c)
	case "resumeGroup", "flush", "close", "position":
		d.askProducer(c)
	case "work":
		d.work(c)
	case "finish":
		if finish := d.takeHandler(c.Task); finish != nil {
			finish <- c
		}
	case "stop":
		d.stop()
	case "status":
		status := d.worker.Status()
		d.answer(c.ID, object{"state": status.State, "missingPartitions": status.MissingPartitions}, nil)
	case "reply":
		d.inBackground(c, func(ctx context.Context) (object, error) { return d.awaitReply(ctx, c) })
	case "writeValue", "readValue", "deposit":
		d.inBackground(c, func(ctx context.Context) (object, error) { return d.useValues(ctx, c) })
	case "read":
		d.inBackground(c, func(ctx context.Context) (object, error) { return nil, d.read(ctx, c) })
	default:
		d.inBackground(c, func(ctx context.Context) (object, error) { return d.administer(ctx, c) })
	}
}

func open(c command) (*seriatim.Client, error) {
	var options []seriatim.ClientOption
	if c.CAFile != "" {
		options = append(options, seriatim.WithTLSFiles(seriatim.TLSFiles{CAFile: c.CAFile}))
	}
	if c.TokenFile != "" {
		options = append(options, seriatim.WithTokenSource(func(context.Context) (string, error) {
			token, err := os.ReadFile(c.TokenFile)
			return string(token), err
		}))
	}
	return seriatim.Open(seriatim.Config{Endpoints: c.Endpoints, Token: c.Token}, options...)
}

func (d *driver) connect(c command) error {
	var err error
	d.settings = c
	d.client, err = open(c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), connectWait)
	defer cancel()
	_ = d.startProducer(ctx) // The next command that needs the producer gets the error.
	return nil
}

func (d *driver) disconnect() {
	if d.client != nil {
		d.client.Close()
	}
	d.producer = nil
}

func (d *driver) topic(c command) *seriatim.Topic[string] {
	return seriatim.NewTopic(d.client, c.Topic, c.codec())
}

func (d *driver) steps(c command) *seriatim.Steps[string, string, string] {
	return seriatim.NewSteps(d.topic(c), c.Subscription, c.codec(), c.codec())
}

// inBackground answers a command later, so that the driver can read further lines.
func (d *driver) inBackground(c command, run func(context.Context) (object, error)) {
	d.commands.Go(func() {
		ctx, cancel := c.context()
		defer cancel()
		fields, err := run(ctx)
		d.answer(c.ID, fields, err)
	})
}

func (d *driver) answer(id int, fields object, err error) {
	if failure, ok := errors.AsType[*seriatim.Error](err); ok {
		fields = object{"code": failure.Code, "outcome": failure.Outcome, "message": err.Error()}
		if failure.FirstReceipt != nil {
			fields["firstReceipt"] = receipt(*failure.FirstReceipt)
		}
	} else if fields == nil {
		fields = object{}
	}
	if failure, ok := errors.AsType[*seriatim.ReplyError](err); ok {
		fields["receipt"] = receipt(failure.Stored)
		fields["reason"], fields["stepOutcome"] = failure.Reason(), failure.StepOutcome()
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
