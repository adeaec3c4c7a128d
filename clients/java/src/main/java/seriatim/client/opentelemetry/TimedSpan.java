package seriatim.client.opentelemetry;

import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.DoubleHistogram;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import java.util.Objects;

/** The span of an operation. It measures the time also when the span is not sampled. */
final class TimedSpan {
  final Span span;

  /** The parent context with this span in it. */
  final Context context;

  /** For metrics. */
  final Attributes attributes;

  private final long startNanos = System.nanoTime();

  TimedSpan(SpanBuilder builder, Attributes attributes, Context parent) {
    this.span = builder.setParent(parent).setAllAttributes(attributes).startSpan();
    this.context = parent.with(span);
    this.attributes = attributes;
  }

  /** The error is null after a success. */
  void end(DoubleHistogram duration, Throwable error) {
    duration.record(
        (System.nanoTime() - startNanos) / 1e9, Conventions.withError(attributes, error));
    if (error != null) {
      span.setAttribute(Conventions.ERROR_TYPE, Conventions.errorType(error));
      span.setStatus(StatusCode.ERROR, Objects.toString(error.getMessage(), ""));
      span.recordException(error);
    }
    span.end();
  }
}
