package seriatim.client;

import io.grpc.MethodDescriptor;
import java.util.Spliterators;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/** The responses of an admin call that streams. It retries only until the first response. */
final class ResponseSpliterator<Q, R> extends Spliterators.AbstractSpliterator<R> {
  /** Without a response, the stream has ended. */
  private record Event<R>(R response, SeriatimException error) {}

  private final StreamLinks links;
  private final MethodDescriptor<Q, R> method;
  private final Q request;
  private final long timeoutMs;
  private final BlockingQueue<Event<R>> events = new LinkedBlockingQueue<>();
  private volatile ResponseStream<R> stream;
  private volatile boolean closed;

  ResponseSpliterator(StreamLinks links, MethodDescriptor<Q, R> method, Q request, long timeoutMs) {
    super(Long.MAX_VALUE, ORDERED | NONNULL);
    this.links = links;
    this.method = method;
    this.request = request;
    this.timeoutMs = timeoutMs;
  }

  @Override
  public boolean tryAdvance(Consumer<? super R> action) {
    if (closed) {
      return false;
    }
    Event<R> event;
    try {
      event = stream == null ? first() : events.take();
    } catch (InterruptedException interrupted) {
      close();
      Thread.currentThread().interrupt();
      throw WireErrors.interrupted(false);
    }
    if (event.response() != null) {
      stream.requestNext();
      action.accept(event.response());
      return true;
    }
    boolean wasClosed = closed;
    close();
    if (event.error() != null && !wasClosed) {
      throw event.error().withUnknown(false);
    }
    return false;
  }

  void close() {
    closed = true;
    if (stream != null) {
      stream.cancel();
    }
    events.add(new Event<>(null, null));
  }

  private Event<R> first() throws InterruptedException {
    long endMs = Timing.nowMs() + timeoutMs;
    for (int failures = 0; ; failures++) {
      start();
      Event<R> event = events.take();
      SeriatimException error = event.error();
      if (error == null || !error.isRetryable() || closed || Timing.nowMs() >= endMs) {
        return event;
      }
      Thread.sleep(Timing.pauseMs(failures, error));
    }
  }

  private void start() {
    stream =
        new ResponseStream<>(
            links,
            new ResponseStream.Observer<>() {
              @Override
              public void onResponse(R response) {
                events.add(new Event<>(response, null));
              }

              @Override
              public void onEnd(SeriatimException error) {
                events.add(new Event<>(null, error));
              }
            });
    stream.start(method, request);
    if (closed) {
      stream.cancel();
    }
  }
}
