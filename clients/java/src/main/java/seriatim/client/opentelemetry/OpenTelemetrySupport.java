package seriatim.client.opentelemetry;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.metrics.DoubleHistogram;
import io.opentelemetry.api.metrics.LongCounter;
import io.opentelemetry.api.metrics.Meter;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import seriatim.client.Message;
import seriatim.client.PostponeException;
import seriatim.client.Receipt;
import seriatim.client.SendRequest;
import seriatim.client.StoredMessage;
import seriatim.client.Task;
import seriatim.client.Telemetry;
import seriatim.client.Worker;

/**
 * Creates spans and metrics for sends, calls and handlers, and carries the trace in the headers of
 * messages. The names follow OpenTelemetry's messaging conventions.
 *
 * <pre>{@code
 * SeriatimClient.builder(endpoint).telemetry(OpenTelemetrySupport.create(openTelemetry)).build();
 * }</pre>
 */
public final class OpenTelemetrySupport implements Telemetry {
  private static final String SCOPE = "seriatim.client";

  /** The buckets that the conventions advise, in seconds. */
  private static final List<Double> BOUNDARIES =
      List.of(0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1.0, 2.5, 5.0, 7.5, 10.0);

  private static final TextMapGetter<Message> HEADERS =
      new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(Message message) {
          return message.headerNames();
        }

        @Override
        public String get(Message message, String name) {
          return message == null ? null : message.header(name).orElse(null);
        }
      };

  private final Tracer tracer;
  private final TextMapPropagator propagator;
  private final LongCounter sent;
  private final LongCounter consumed;
  private final DoubleHistogram operationDuration;
  private final DoubleHistogram processDuration;

  private OpenTelemetrySupport(OpenTelemetry openTelemetry) {
    tracer = openTelemetry.getTracer(SCOPE);
    propagator = openTelemetry.getPropagators().getTextMapPropagator();
    Meter meter = openTelemetry.getMeter(SCOPE);
    sent =
        counter(
            meter, "messaging.client.sent.messages", "Messages that the application tried to send");
    consumed =
        counter(meter, "messaging.client.consumed.messages", "Messages that the application got");
    operationDuration =
        histogram(meter, "messaging.client.operation.duration", "Time of a send or a call");
    processDuration = histogram(meter, "messaging.process.duration", "Time of a handler");
  }

  /** Uses the tracer, the meter and the propagator of this instance. */
  public static OpenTelemetrySupport create(OpenTelemetry openTelemetry) {
    return new OpenTelemetrySupport(openTelemetry);
  }

  /** Returns the context in which a message was created, or the root context. */
  public Context contextOf(Message message) {
    return propagator.extract(Context.root(), message, HEADERS);
  }

  @Override
  public SendObservation startSend(SendRequest request) {
    List<Message> messages = request.messages();
    SpanBuilder builder =
        tracer
            .spanBuilder("send " + request.topic())
            .setAttribute(Conventions.GROUP, request.group());
    if (messages.size() > 1) {
      builder.setAttribute(Conventions.BATCH_SIZE, messages.size());
    }
    // The conventions call a span PRODUCER only if it is the creation context of a message.
    builder.setSpanKind(
        addLinks(builder, messages) < messages.size() ? SpanKind.PRODUCER : SpanKind.CLIENT);
    var timed =
        new TimedSpan(
            builder, Conventions.ofOperation("send", request.topic(), null), Context.current());
    return new SendObservation(
        messages.stream().map(message -> withContext(message, timed.context)).toList(),
        result -> {
          sent.add(messages.size(), timed.attributes);
          addPlace(timed.span, result.receipts().get(0), messages.size() == 1, true);
          timed.end(operationDuration, null);
        },
        error -> {
          sent.add(messages.size(), Conventions.withError(timed.attributes, error));
          timed.end(operationDuration, error);
        });
  }

  @Override
  public <R> CompletableFuture<R> call(
      String operation, String topic, String subscription, Supplier<CompletableFuture<R>> start) {
    SpanBuilder builder = tracer.spanBuilder(operation + " " + topic).setSpanKind(SpanKind.CLIENT);
    var timed =
        new TimedSpan(
            builder, Conventions.ofOperation(operation, topic, subscription), Context.current());
    Scope scope = timed.context.makeCurrent();
    try (scope) {
      CompletableFuture<R> future = start.get();
      future.whenComplete((reply, error) -> timed.end(operationDuration, error));
      return future;
    } catch (RuntimeException refusal) {
      timed.end(operationDuration, refusal);
      throw refusal;
    }
  }

  @Override
  public void process(Task task, Worker.Handler handler) throws Exception {
    TimedSpan timed = startProcess(task);
    consumed.add(task.messages().size(), timed.attributes);
    Scope scope = timed.context.makeCurrent();
    try (scope) {
      handler.handle(task);
    } catch (Exception | Error thrown) {
      timed.end(processDuration, thrown instanceof PostponeException ? null : thrown);
      throw thrown;
    }
    timed.end(processDuration, null);
  }

  @Override
  public Message emit(Message message) {
    return withContext(message, Context.current());
  }

  /** Several messages belong to different traces. So their span has links, and no parent. */
  private TimedSpan startProcess(Task task) {
    List<StoredMessage> stored = task.messages();
    List<Message> messages = stored.stream().map(StoredMessage::message).toList();
    boolean isSingle = messages.size() == 1;
    SpanBuilder builder =
        tracer.spanBuilder("process " + task.topic()).setSpanKind(SpanKind.CONSUMER);
    addLinks(builder, messages);
    if (!task.group().isEmpty()) {
      builder.setAttribute(Conventions.GROUP, task.group());
    }
    builder.setAttribute(
        isSingle ? Conventions.ATTEMPT : Conventions.BATCH_SIZE,
        isSingle ? task.attempt() : messages.size());
    if (isSingle) {
      builder.setAttribute(Conventions.MESSAGE_ID, task.messageId());
    }
    Context parent = isSingle ? contextOf(messages.get(0)) : Context.root();
    var timed =
        new TimedSpan(
            builder, Conventions.ofOperation("process", task.topic(), task.subscription()), parent);
    StoredMessage first = stored.get(0);
    var place = new Receipt(first.partition(), first.offset(), first.sequence());
    if (stored.stream().allMatch(one -> one.partition() == first.partition())) {
      addPlace(timed.span, place, isSingle, !task.group().isEmpty());
    }
    return timed;
  }

  private static void addPlace(Span span, Receipt first, boolean isSingle, boolean hasGroup) {
    span.setAttribute(Conventions.PARTITION, Integer.toString(first.partition()));
    if (isSingle) {
      span.setAttribute(Conventions.OFFSET, first.offset());
    }
    if (isSingle && hasGroup) {
      span.setAttribute(Conventions.SEQUENCE, first.sequence());
    }
  }

  /** Returns the number of links. */
  private int addLinks(SpanBuilder builder, List<Message> messages) {
    List<SpanContext> links =
        messages.stream().map(this::creatorOf).filter(SpanContext::isValid).toList();
    links.forEach(builder::addLink);
    return links.size();
  }

  private SpanContext creatorOf(Message message) {
    return Span.fromContext(contextOf(message)).getSpanContext();
  }

  /** A message that has a context keeps it. */
  private Message withContext(Message message, Context context) {
    if (creatorOf(message).isValid()) {
      return message;
    }
    var headers = new LinkedHashMap<String, String>();
    propagator.inject(context, headers, Map::put);
    Message traced = message;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      traced = traced.withHeader(header.getKey(), header.getValue());
    }
    return traced;
  }

  private static LongCounter counter(Meter meter, String name, String description) {
    return meter.counterBuilder(name).setDescription(description).setUnit("{message}").build();
  }

  private static DoubleHistogram histogram(Meter meter, String name, String description) {
    return meter
        .histogramBuilder(name)
        .setDescription(description)
        .setUnit("s")
        .setExplicitBucketBoundariesAdvice(BOUNDARIES)
        .build();
  }
}
