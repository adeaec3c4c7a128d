// Package seriatimtest runs a real Seriatim node for a test, with a clock that the test advances.
//
// It starts the program that the variable SERIATIM_BIN names, or else `seriatim` from the PATH.
// Each broker has its own process, data and ports, so tests can run in parallel.
package seriatimtest

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"seriatim.invalid/seriatim"
	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Each method fails its test after this time.
const patience = time.Minute

// Broker is a node that belongs to one test. Its methods fail the test after an error, so call them
// from the test's goroutine.
type Broker struct {
	// Client is connected to the node. It logs to the test's output.
	Client *seriatim.Client

	// Endpoint is the node's host:port, for clients of your own.
	Endpoint string

	t       testing.TB
	control pb.TestingClient
	workers []*seriatim.Worker
}

// Start starts a node. When the test ends, the node stops and its data is deleted. The options are
// for the broker's Client.
func Start(t testing.TB, options ...seriatim.ClientOption) *Broker {
	t.Helper()
	node, err := startProcess()
	if err != nil {
		t.Fatalf("seriatimtest: %v", err)
	}
	t.Cleanup(node.stop)
	b := &Broker{Endpoint: node.endpoint, t: t}

	conn, err := grpc.NewClient("passthrough:///"+b.Endpoint,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	b.check("connect", err)
	t.Cleanup(func() { conn.Close() })
	b.control = pb.NewTestingClient(conn)

	output := &testOutput{t: t}
	t.Cleanup(output.close)
	logger := slog.New(slog.NewTextHandler(output, nil))
	b.Client, err = seriatim.Open(seriatim.Config{Endpoints: []string{b.Endpoint}, Logger: logger},
		options...)
	b.check("connect", err)
	t.Cleanup(func() { _ = b.Client.Close() }) // The client logs each lost send.
	return b
}

// StartWorker starts a worker, and waits until it is connected. So [Broker.Drain] and
// [Broker.Advance] wait for its handlers. The worker stops when the test ends.
func (b *Broker) StartWorker(worker *seriatim.Worker) {
	b.t.Helper()
	b.check("start a worker", worker.Start(context.Background()))
	b.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = worker.Shutdown(ctx) // The worker logs its error.
	})
	ctx, cancel := b.context()
	defer cancel()
	b.check("start a worker", worker.WaitConnected(ctx))
	b.workers = append(b.workers, worker)
}

// Drain waits until the connected workers have handled all that they can get, and their emits are
// stored. Messages that are only enqueued need a [seriatim.Client.Flush] first.
func (b *Broker) Drain() {
	b.t.Helper()
	ctx, cancel := b.context()
	defer cancel()
	_, err := b.control.Drain(ctx, &pb.DrainRequest{})
	b.check("drain", err)
}

// Advance moves the node's clock forward. The clock stops for each timer and retry that becomes
// due, and waits as [Broker.Drain] does. So handlers see the same events as in real time. By
// default, a message that keeps failing is parked within 61 minutes.
func (b *Broker) Advance(d time.Duration) {
	b.t.Helper()
	if d < 0 {
		b.t.Fatalf("seriatimtest: the clock can't go back by %v", -d)
	}
	if d > 0 && d < time.Millisecond {
		b.t.Fatalf("seriatimtest: %v is below 1ms; is its unit missing?", d)
	}
	b.advance(uint64((d + time.Millisecond - 1).Milliseconds()))
}

// Now gives the node's time.
func (b *Broker) Now() time.Time {
	b.t.Helper()
	return b.advance(0)
}

// Restart stops the node, and starts it again with the same data, clock and address. It returns
// when the workers of [Broker.StartWorker] are connected again.
func (b *Broker) Restart() {
	b.t.Helper()
	ctx, cancel := b.context()
	defer cancel()
	began := time.Now()
	_, err := b.control.Restart(ctx, &pb.RestartRequest{})
	b.check("restart", err)
	for _, worker := range b.workers {
		for status := range worker.WatchStatus(ctx) {
			if status.State == seriatim.WorkerConnected && status.Since.After(began) {
				break
			}
		}
		b.check("connect a worker again", ctx.Err())
	}
}

func (b *Broker) advance(milliseconds uint64) time.Time {
	b.t.Helper()
	ctx, cancel := b.context()
	defer cancel()
	response, err := b.control.AdvanceClock(ctx, &pb.AdvanceClockRequest{ByMs: milliseconds})
	b.check("advance the clock", err)
	return time.UnixMilli(int64(response.NowMs))
}

func (b *Broker) context() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), patience)
}

func (b *Broker) check(action string, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatalf("seriatimtest: could not %s: %v", action, err)
	}
}

// testOutput drops what comes after the test's end, because package testing would panic.
type testOutput struct {
	t      testing.TB
	mu     sync.Mutex
	closed bool
}

func (o *testOutput) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return len(line), nil
	}
	return o.t.Output().Write(line)
}

func (o *testOutput) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
}
