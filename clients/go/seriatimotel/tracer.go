// Package seriatimotel records OpenTelemetry spans and metrics for a Seriatim client, and passes
// the trace context in the headers of its messages. Names and attributes follow the messaging
// conventions, as those of the TypeScript SDK do.
package seriatimotel

import (
	"context"
	"slices"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"seriatim.invalid/seriatim"
)

const scope = "seriatim.invalid/seriatim/seriatimotel"

// Option is an option of [NewTracer].
type Option func(*config)

type config struct {
	tracers    trace.TracerProvider
	meters     metric.MeterProvider
	propagator propagation.TextMapPropagator
}

// WithTracerProvider replaces the global tracer provider.
func WithTracerProvider(provider trace.TracerProvider) Option {
	return func(c *config) { c.tracers = provider }
}

// WithMeterProvider replaces the global meter provider.
func WithMeterProvider(provider metric.MeterProvider) Option {
	return func(c *config) { c.meters = provider }
}

// WithPropagator replaces the global propagator, which passes nothing on until you set one.
func WithPropagator(propagator propagation.TextMapPropagator) Option {
	return func(c *config) { c.propagator = propagator }
}

// NewTracer gives a tracer for [seriatim.WithTracer].
func NewTracer(options ...Option) seriatim.Tracer {
	c := config{otel.GetTracerProvider(), otel.GetMeterProvider(), otel.GetTextMapPropagator()}
	for _, option := range options {
		option(&c)
	}
	return &tracer{c.tracers.Tracer(scope), c.propagator, newInstruments(c.meters.Meter(scope))}
}

type tracer struct {
	spans      trace.Tracer
	propagator propagation.TextMapPropagator
	instruments
}

// StartSend makes its span the creation context of each message that has none.
func (t *tracer) StartSend(
	ctx context.Context, topic string, messages []seriatim.Message,
) func([]seriatim.Receipt) {
	var links []trace.Link
	var untraced []seriatim.Message
	for _, m := range messages {
		if creation := t.creationOf(m.Headers); creation.IsValid() {
			links = append(links, trace.Link{SpanContext: creation})
		} else {
			untraced = append(untraced, m)
		}
	}
	kind := trace.SpanKindProducer
	if len(untraced) == 0 { // The conventions keep that kind for a creation context.
		kind = trace.SpanKindClient
	}
	ctx, op := t.start(ctx, "send", topic, "", trace.WithSpanKind(kind), trace.WithLinks(links...),
		trace.WithAttributes(sendAttributes(messages)...))
	for _, m := range untraced {
		t.propagator.Inject(ctx, propagation.MapCarrier(m.Headers))
	}
	return func(receipts []seriatim.Receipt) { t.endSend(ctx, op, receipts) }
}

func (t *tracer) endSend(ctx context.Context, op *operation, receipts []seriatim.Receipt) {
	var stored []seriatim.Receipt
	var firstErr error
	for _, receipt := range receipts {
		if receipt.Err == nil {
			stored = append(stored, receipt)
			continue
		}
		t.sent.Add(ctx, 1, op.measured(receipt.Err))
		if firstErr == nil {
			firstErr = receipt.Err
		}
	}
	if len(stored) > 0 {
		t.sent.Add(ctx, int64(len(stored)), op.measured(nil))
		first := stored[0]
		isElsewhere := func(r seriatim.Receipt) bool { return r.Partition != first.Partition }
		if !slices.ContainsFunc(stored, isElsewhere) {
			op.span.SetAttributes(partitionAttribute(first.Partition))
		}
		if len(receipts) == 1 && first.Sequence > 0 { // A placeholder has no place.
			op.span.SetAttributes(keyOffset.Int64(int64(first.Offset)),
				keySequence.Int64(int64(first.Sequence)))
		}
	}
	op.end(ctx, t.operationDuration, firstErr)
}

func (t *tracer) StartCall(
	ctx context.Context, name, topic, subscription string,
) (context.Context, func(error)) {
	ctx, op := t.start(ctx, name, topic, subscription, trace.WithSpanKind(trace.SpanKindClient))
	return ctx, func(err error) { op.end(ctx, t.operationDuration, err) }
}

// StartProcess never takes the parent from the worker's context, which would join all messages into
// one endless trace. The messages of a batch belong to different traces, so its span has only
// links.
func (t *tracer) StartProcess(
	ctx context.Context, topic, subscription string, task *seriatim.Task,
) (context.Context, func(error)) {
	ctx = trace.ContextWithSpanContext(ctx, trace.SpanContext{})
	if len(task.Messages) == 1 {
		ctx = t.propagator.Extract(ctx, propagation.MapCarrier(task.Messages[0].Headers))
	}
	var links []trace.Link
	for _, m := range task.Messages {
		if creation := t.creationOf(m.Headers); creation.IsValid() {
			links = append(links, trace.Link{SpanContext: creation})
		}
	}
	ctx, op := t.start(ctx, "process", topic, subscription, trace.WithSpanKind(trace.SpanKindConsumer),
		trace.WithLinks(links...), trace.WithAttributes(taskAttributes(task)...))
	if len(task.Messages) == 1 && op.span.IsRecording() {
		for _, id := range seriatim.MessageIDs(ctx) {
			op.span.SetAttributes(keyID.String(id))
		}
	}
	t.consumed.Add(ctx, int64(len(task.Messages)), op.measured(nil))
	return ctx, func(err error) { op.end(ctx, t.processDuration, err) }
}

func (t *tracer) Inject(ctx context.Context, headers map[string]string) {
	t.propagator.Inject(ctx, propagation.MapCarrier(headers))
}

func (t *tracer) creationOf(headers map[string]string) trace.SpanContext {
	ctx := t.propagator.Extract(context.Background(), propagation.MapCarrier(headers))
	return trace.SpanContextFromContext(ctx)
}

func sendAttributes(messages []seriatim.Message) []attribute.KeyValue {
	var attributes []attribute.KeyValue
	group := messages[0].Group
	if !slices.ContainsFunc(messages, func(m seriatim.Message) bool { return m.Group != group }) {
		attributes = append(attributes, keyGroup.String(group))
	}
	if len(messages) > 1 {
		attributes = append(attributes, keyBatchSize.Int(len(messages)))
	}
	return attributes
}

func taskAttributes(task *seriatim.Task) []attribute.KeyValue {
	if len(task.Parts) > 0 {
		return []attribute.KeyValue{keyBatchSize.Int(len(task.Messages))}
	}
	attributes := []attribute.KeyValue{partitionAttribute(task.Partition)}
	if task.Group != "" {
		attributes = append(attributes, keyGroup.String(task.Group))
	}
	if len(task.Messages) > 1 {
		return append(attributes, keyBatchSize.Int(len(task.Messages)))
	}
	if task.Group != "" {
		attributes = append(attributes, keySequence.Int64(int64(task.Sequences[0])))
	}
	return append(attributes, keyOffset.Int64(int64(task.Offsets[0])), keyAttempt.Int(int(task.Attempt)))
}
