package seriatim.client;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.FetchRequest;
import seriatim.proto.v1.FetchResponse;

/**
 * The streams of one reader. Other threads only queue events, and the reading thread runs them. A
 * stream gets its next response only when the reader has begun with the last one. A response waits
 * until the reader has given the earlier messages that its groups have in other partitions.
 */
final class ReadStreams {
  private static final long NEW_PARTITIONS_MS = 5_000;
  private static final long REPEAT_MS = 1_000;

  /** One cursor, with the streams that serve it one after the other. */
  private static final class Source {
    final ReadCursor cursor;
    volatile ResponseStream<FetchResponse> stream;

    /** The response that the reader has not begun. Null for none. */
    ReadCursor.Batch batch;

    /** Handles an end of the stream that has come behind the batch. Null for none. */
    Runnable afterBatch;

    /** The reader has given the partition's messages below this offset. */
    long givenOffset;

    /** Of the last response. Null before the first one. */
    String history;

    /** The reader has cancelled the stream, to ask for its last batch again. */
    boolean repeats;

    boolean hasEnded;

    Source(ReadCursor cursor) {
      this.cursor = cursor;
    }
  }

  private final SeriatimClient client;
  private final FetchRequest scope;
  private final ReadListeners listeners;
  private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();

  /** They are all of one response. */
  private final Queue<StoredMessage> messages = new ArrayDeque<>();

  /** For a whole topic, the index is the partition. Otherwise there is only one. */
  private final List<Source> sources = new CopyOnWriteArrayList<>();

  /** The sources with a batch, oldest first. */
  private final Queue<Source> waiting = new ArrayDeque<>();

  private int endedSources;

  /** The history of the queued messages. */
  private String queuedHistory = "";

  /** The last message that the program has got, and its history. Null after a notice. */
  private StoredMessage last;

  private String lastHistory;

  /** The position of the last notice. Null for none. */
  private String noticePosition;

  private RuntimeException failure;
  private volatile boolean closed;

  ReadStreams(SeriatimClient client, FetchRequest scope, ReadListeners listeners) {
    this.client = client;
    this.scope = scope;
    this.listeners = listeners;
  }

  /** Returns when a stream that follows new messages knows its place, so that it can't miss any. */
  void open(ReadFrom from) {
    if (scope.getWholeTopic()) {
      addPartitions(countPartitions(), from);
    } else {
      add(scope, from);
    }
    if (scope.getUntilEnd()) {
      return;
    }
    try {
      while (!sources.stream().allMatch(source -> source.cursor.hasPlace())) {
        runEvent(Long.MAX_VALUE);
      }
    } catch (SeriatimException error) {
      throw fail(error);
    }
    if (scope.getWholeTopic()) {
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
      if (!takeBatch() && !runEvent(Math.max(0, timeoutNanos) - (System.nanoTime() - startNanos))) {
        return false;
      }
    }
    return !hasEnded();
  }

  boolean holdsMessage() {
    return !messages.isEmpty();
  }

  StoredMessage next() {
    last = messages.remove();
    lastHistory = queuedHistory;
    return last;
  }

  Optional<String> position() {
    return Optional.ofNullable(
        last == null ? noticePosition : ReadCursor.positionAfter(scope, last, lastHistory));
  }

  boolean hasEnded() {
    return closed || messages.isEmpty() && endedSources == sources.size();
  }

  void close() {
    closed = true;
    sources.forEach(source -> source.stream.cancel());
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

  private void add(FetchRequest part, ReadFrom from) {
    var source = new Source(new ReadCursor(part, from, client.requestTimeoutMs));
    start(source);
    sources.add(source);
    if (closed) {
      source.stream.cancel();
    }
  }

  private void start(Source source) {
    source.stream =
        new ResponseStream<>(
            client.streamLinks,
            new ResponseStream.Observer<FetchResponse>() {
              @Override
              public void onResponse(FetchResponse response) {
                events.add(() -> received(source, response));
              }

              @Override
              public void onEnd(SeriatimException error) {
                events.add(() -> streamEnded(source, error));
              }
            });
    source.stream.start(BrokerGrpc.getFetchMethod(), source.cursor.request());
    if (closed) {
      source.stream.cancel();
    }
  }

  private void received(Source source, FetchResponse response) {
    source.batch = source.cursor.advance(response);
    source.history = source.batch.history();
    waiting.add(source);
    if (!scope.getUntilEnd()) {
      source.batch.after().keySet().forEach(one -> addPartitions(one + 1, ReadFrom.earliest()));
    }
  }

  /** Gives or drops the oldest batch that need not wait. Returns false if there is none. */
  private boolean takeBatch() {
    for (Iterator<Source> candidates = waiting.iterator(); candidates.hasNext(); ) {
      Source source = candidates.next();
      List<Integer> behind = partitionsBehind(source.batch);
      if (behind.isEmpty()) {
        candidates.remove();
        give(source);
        return true;
      }
      if (behind.stream().anyMatch(one -> isInOtherHistory(one, source))) {
        candidates.remove();
        repeat(source);
        return true;
      }
      if (behind.stream().anyMatch(one -> one >= sources.size() || sources.get(one).hasEnded)) {
        // Its messages were stored after the read began.
        candidates.remove();
        end(source);
        return true;
      }
    }
    return false;
  }

  private List<Integer> partitionsBehind(ReadCursor.Batch batch) {
    return batch.after().entrySet().stream()
        .filter(needed -> givenOffset(needed.getKey()) < needed.getValue())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** After a recovery, the offset that a batch waits for may never come. */
  private boolean isInOtherHistory(int partition, Source held) {
    Source other = partition < sources.size() ? sources.get(partition) : null;
    if (other == null || other.history == null || other.history.equals(held.history)) {
      return false;
    }
    if (other.hasEnded) {
      String text = "the topic's history was replaced during the read; read again";
      throw fail(new SeriatimException(ErrorCode.READ_RESET, text));
    }
    return true;
  }

  private void repeat(Source source) {
    source.cursor.dropLastBatch();
    source.repeats = true;
    source.stream.cancel();
    release(source);
  }

  private void release(Source source) {
    source.batch = null;
    if (source.afterBatch != null) {
      events.add(source.afterBatch);
      source.afterBatch = null;
    }
  }

  private long givenOffset(int partition) {
    return partition < sources.size() ? sources.get(partition).givenOffset : 0;
  }

  private void give(Source source) {
    ReadCursor.Batch batch = source.batch;
    release(source);
    source.givenOffset =
        Math.max(batch.reset() == null ? source.givenOffset : 0, batch.nextOffset());
    source.stream.requestNext();
    try {
      listeners.reportBreak(batch);
    } catch (RuntimeException error) {
      // The program has not dealt with the break, so it must not get what follows.
      throw fail(error);
    }
    messages.addAll(batch.messages());
    queuedHistory = batch.history();
    if (!batch.position().isEmpty()) {
      last = null;
      noticePosition = batch.position();
      listeners.onPosition().accept(noticePosition);
    }
  }

  private void streamEnded(Source source, SeriatimException error) {
    if (source.hasEnded) {
      return;
    }
    if (source.batch != null) {
      source.afterBatch = () -> streamEnded(source, error);
      return;
    }
    if (source.repeats) {
      source.repeats = false;
      Threads.after(REPEAT_MS, () -> events.add(() -> start(source)));
      return;
    }
    if (error == null && scope.getUntilEnd()) {
      end(source);
      return;
    }
    long pauseMs =
        source.cursor.pauseAfter(
            error != null
                ? error
                : new SeriatimException(ErrorCode.PEER_UNREACHABLE, "the stream has ended"));
    Threads.after(pauseMs, () -> events.add(() -> start(source)));
  }

  private void end(Source source) {
    source.hasEnded = true;
    source.stream.cancel();
    endedSources++;
  }

  private int countPartitions() {
    return client.admin().describeTopic(scope.getTopic()).topic().partitions();
  }

  private void addPartitions(int count, ReadFrom from) {
    while (sources.size() < count) {
      add(scope.toBuilder().setPartition(sources.size()).build(), from);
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
