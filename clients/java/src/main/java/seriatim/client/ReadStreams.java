package seriatim.client;

import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.FetchRequest;
import seriatim.proto.v1.FetchResponse;

/**
 * The streams of one reader. Other threads only queue events, and the reading thread runs them. A
 * stream gets its next response only when the reader has begun with the last one.
 */
final class ReadStreams {
  private static final long NEW_PARTITIONS_MS = 5_000;

  private final SeriatimClient client;
  private final FetchRequest scope;
  private final ReadListeners listeners;
  private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
  private final Queue<StoredMessage> messages = new ArrayDeque<>();

  /** What the reader has got while it was opening. Running these events gives the messages. */
  private final Queue<Runnable> held = new ArrayDeque<>();

  /** The newest stream of each cursor that has not reached its end. */
  private final Map<ReadCursor, ResponseStream<FetchResponse>> streams = new ConcurrentHashMap<>();

  /** The history of the queued messages, which are all of one response. */
  private String history = "";

  /** The position after the last message or notice that the program has got. Null for none. */
  private String position;

  private int partitions;
  private RuntimeException failure;
  private volatile boolean closed;

  ReadStreams(SeriatimClient client, FetchRequest scope, ReadListeners listeners) {
    this.client = client;
    this.scope = scope;
    this.listeners = listeners;
  }

  /** Returns when a stream that follows new messages knows its place, so that it can't miss any. */
  void open(ReadFrom from, boolean allPartitions) {
    if (allPartitions) {
      addPartitions(countPartitions(), from);
    } else {
      start(new ReadCursor(scope, from, client.requestTimeoutMs));
    }
    try {
      while (!scope.getUntilEnd() && !streams.keySet().stream().allMatch(ReadCursor::hasPlace)) {
        runEvent(Long.MAX_VALUE);
      }
    } catch (SeriatimException error) {
      throw fail(error);
    }
    if (allPartitions && !scope.getUntilEnd()) {
      Threads.after(NEW_PARTITIONS_MS, this::findNewPartitions);
    }
  }

  /** Returns false after the timeout, and at the end. */
  boolean awaitMessage(long timeoutNanos) {
    if (failure != null) {
      throw failure;
    }
    long startNanos = System.nanoTime();
    while (messages.isEmpty() && !hasEnded()) {
      if (!held.isEmpty()) {
        held.remove().run();
      } else if (!runEvent(Math.max(0, timeoutNanos) - (System.nanoTime() - startNanos))) {
        return false;
      }
    }
    return !hasEnded();
  }

  boolean holdsMessage() {
    return !messages.isEmpty();
  }

  StoredMessage next() {
    StoredMessage message = messages.remove();
    if (scope.getNotices()) {
      position = ReadCursor.positionAfter(scope, message, history);
    }
    return message;
  }

  Optional<String> position() {
    if (!scope.getNotices()) {
      throw new IllegalStateException("only a reader with onReset has a position");
    }
    return Optional.ofNullable(position);
  }

  boolean hasEnded() {
    return closed || messages.isEmpty() && held.isEmpty() && streams.isEmpty();
  }

  void close() {
    closed = true;
    streams.values().forEach(ResponseStream::cancel);
    events.add(() -> {}); // Wakes the reading thread.
  }

  /** Returns false after the timeout. */
  private boolean runEvent(long timeoutNanos) {
    try {
      Runnable event = events.poll(timeoutNanos, TimeUnit.NANOSECONDS);
      if (event != null && !closed) {
        event.run();
      }
      return event != null;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw WireErrors.interrupted(false);
    } catch (SeriatimException error) {
      throw fail(error);
    }
  }

  private RuntimeException fail(RuntimeException error) {
    failure = error;
    close();
    return error;
  }

  private void start(ReadCursor cursor) {
    var stream =
        new ResponseStream<>(
            client.streamLinks,
            new ResponseStream.Observer<FetchResponse>() {
              @Override
              public void onResponse(FetchResponse response) {
                events.add(() -> received(cursor, response));
              }

              @Override
              public void onEnd(SeriatimException error) {
                events.add(() -> ended(cursor, error));
              }
            });
    streams.put(cursor, stream);
    stream.start(BrokerGrpc.getFetchMethod(), cursor.request());
    if (closed) {
      stream.cancel();
    }
  }

  private void received(ReadCursor cursor, FetchResponse response) {
    ResponseStream<FetchResponse> stream = streams.get(cursor);
    ReadCursor.Batch batch = cursor.advance(response);
    if (cursor.canTurnToNotices()) {
      stream.cancel(); // Its end starts the next stream.
    }
    held.add(
        () -> {
          stream.requestNext();
          give(batch);
        });
  }

  private void give(ReadCursor.Batch batch) {
    messages.addAll(batch.messages());
    history = batch.history();
    if (batch.reset() != null) {
      try {
        listeners.onReset().accept(batch.reset());
      } catch (RuntimeException error) {
        // The program may still have the old history, so it must not get the new one.
        throw fail(error);
      }
    }
    if (batch.removed() > 0) {
      listeners.onRemoved().accept(batch.removed());
    }
    if (!batch.position().isEmpty()) {
      position = batch.position();
      listeners.onPosition().accept(position);
    }
  }

  private void ended(ReadCursor cursor, SeriatimException error) {
    if (error == null && scope.getUntilEnd()) {
      streams.remove(cursor);
      return;
    }
    long pauseMs =
        cursor.pauseAfter(
            error != null
                ? error
                : new SeriatimException(ErrorCode.PEER_UNREACHABLE, "the stream has ended"));
    Threads.after(pauseMs, () -> events.add(() -> start(cursor)));
  }

  private int countPartitions() {
    return client.admin().describeTopic(scope.getTopic()).topic().partitions();
  }

  private void addPartitions(int count, ReadFrom from) {
    while (partitions < count) {
      start(
          new ReadCursor(
              scope.toBuilder().setPartition(partitions++).build(), from, client.requestTimeoutMs));
    }
  }

  private void findNewPartitions() {
    if (closed) {
      return;
    }
    try {
      int count = countPartitions();
      events.add(() -> addPartitions(count, ReadFrom.earliest()));
    } catch (SeriatimException error) {
      // The streams meet the same error, and report it.
      if (error.is(ErrorCode.CLOSED)) {
        return;
      }
    }
    Threads.after(NEW_PARTITIONS_MS, this::findNewPartitions);
  }
}
