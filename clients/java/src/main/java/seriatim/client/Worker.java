package seriatim.client;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import seriatim.proto.v1.WorkOpen;

/**
 * Runs a handler for the tasks of a subscription, and reconnects by itself. A message can come
 * again after it was handled, so a handler must be idempotent, or record its work as a step.
 */
public final class Worker implements AutoCloseable {
  static final int BATCH_SIZE_DEFAULT = 1_000;

  private static final int BATCH_SIZE_MAX = 10_000;
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(30);

  private final WorkerState state;
  private final WorkerLoop loop;

  /** Handles tasks of different groups on several threads at once. */
  @FunctionalInterface
  public interface Handler {
    /**
     * Returns when the task is done. After an exception, the message comes again after a back-off,
     * and its group waits. {@link RejectException} and {@link PostponeException} change that. The
     * worker sees no value of a lambda, so throw them, and wait for each future.
     */
    void handle(Task task) throws Exception;
  }

  private Worker(SeriatimClient client, WorkerSettings settings, Consumer<WorkerStatus> listener) {
    state = new WorkerState(listener);
    loop = new WorkerLoop(client.connections, settings, state);
    client.workers.add(loop);
    loop.ended.whenComplete((none, error) -> client.workers.remove(loop));
    new Thread(loop, "seriatim-worker").start();
  }

  /** Tells whether the worker can get tasks now. */
  public WorkerStatus status() {
    return state.status();
  }

  /**
   * Waits until the worker can get tasks from all partitions.
   *
   * @throws SeriatimException with {@link ErrorCode#DEADLINE} after the timeout, or the error that
   *     has ended the worker
   */
  public void awaitConnected(Duration timeout) {
    try {
      if (state.awaitConnected(Checks.millis(timeout))) {
        return;
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw WireErrors.interrupted(false);
    }
    Checks.require(
        loop.ended.isDone(),
        ErrorCode.DEADLINE,
        "the worker is not connected after %s: %s",
        timeout,
        status());
    awaitEnd();
    throw new SeriatimException(ErrorCode.CLOSED, "the worker has stopped");
  }

  /**
   * Begins a graceful stop, and returns at once. After the limit, it cancels the handlers. Their
   * messages come again, and count no failure.
   */
  public void stop(Duration limit) {
    state.stop(limit.isZero() ? 0 : Checks.millis(limit));
  }

  /** Returns a future of the worker's end. It fails if a new stream can't fix an error. */
  public CompletableFuture<Void> ended() {
    return loop.ended.copy();
  }

  /** Stops within 30 s, as {@link #closeWithin} does. */
  @Override
  public void close() {
    closeWithin(CLOSE_LIMIT);
  }

  /**
   * Stops within the limit, and waits for the end. An interrupt does not end the wait. In one of
   * the worker's handlers, it only begins the stop.
   *
   * @throws SeriatimException if an error has ended the worker
   */
  public void closeWithin(Duration limit) {
    stop(limit);
    if (!loop.handlers.isInHandler()) {
      awaitEnd();
    }
  }

  private void awaitEnd() {
    Throwable error = loop.ended.handle((none, thrown) -> thrown).join();
    if (error != null) {
      throw SeriatimException.from(error);
    }
  }

  /** The settings of a worker. */
  public static final class Builder {
    private final SeriatimClient client;
    private final WorkOpen.Builder open = WorkOpen.newBuilder().setAnswersHeartbeats(true);
    private Executor executor;
    private long stuckAfterMs = 5_000;
    private Consumer<WorkerStatus> listener = status -> {};

    Builder(SeriatimClient client, String topic, String subscription) {
      this.client = client;
      open.setTopic(Checks.name("topic", topic));
      open.setSubscription(Checks.name("subscription", subscription));
    }

    /**
     * Sets the name that operators see: up to 128 of {@code [A-Za-z0-9._-]}. The default is random.
     */
    public Builder name(String name) {
      Checks.requireArgument(
          name.matches("[A-Za-z0-9._-]{1,128}"), "%s is no name of a worker", name);
      open.setWorker(name);
      return this;
    }

    /** Sets how many handlers run at once, each for another group: 1 to 1,024. The default is 1. */
    public Builder concurrency(int count) {
      open.setConcurrency(checked("concurrency", count));
      return this;
    }

    /** Sets how many messages a task has at most, 1 to 1,024. The default is 1. */
    public Builder messagesPerTask(int count) {
      open.setMessagesPerTask(checked("messagesPerTask", count));
      return this;
    }

    /**
     * Sets the time after which a task fails and is cancelled. The default is no limit. A handler
     * that ignores the interrupt holds its slot and its group until it returns.
     */
    public Builder taskTimeout(Duration time) {
      open.setTaskTimeoutMs(Checks.millis(time));
      return this;
    }

    /**
     * Runs the handlers on your executor, for example on virtual threads. It should have as many
     * threads as the concurrency. Close the worker before you shut the executor down. By default,
     * the worker starts threads as it needs them.
     */
    public Builder executor(Executor value) {
      executor = Objects.requireNonNull(value);
      return this;
    }

    /** Reports each change of the status, in order, on a thread of the library. */
    public Builder onStatus(Consumer<WorkerStatus> value) {
      listener = Objects.requireNonNull(value);
      return this;
    }

    /** Starts the worker. Its thread keeps the JVM alive, unless the caller is a daemon thread. */
    public Worker start(Handler handler) {
      return start(open.build(), handler);
    }

    /** Calls {@link #runBatch(int, Batch.Handler)} with a size of 1,000. */
    public Worker runBatch(Batch.Handler<Message> handler) {
      return runBatch(BATCH_SIZE_DEFAULT, handler);
    }

    /**
     * Starts a worker whose handler gets up to {@code size} messages of any groups, 1 to 10,000. It
     * takes what has arrived, and never waits to fill a batch. The concurrency counts batches. The
     * worker ends with an error if the subscription has steps.
     */
    public Worker runBatch(int size, Batch.Handler<Message> handler) {
      return startBatches(size, message -> message, handler);
    }

    <T> Worker startBatches(int size, Function<Message, T> decode, Batch.Handler<T> handler) {
      Objects.requireNonNull(handler);
      Checks.requireArgument(
          size >= 1 && size <= BATCH_SIZE_MAX, "the size of a batch is %d, not 1 to 10,000", size);
      Checks.requireArgument(
          open.getMessagesPerTask() <= 1, "runBatch has a size, so leave out messagesPerTask");
      return start(
          open.clone().setBatch(size).build(), task -> handler.handle(new Batch<>(task, decode)));
    }

    private Worker start(WorkOpen opening, Handler handler) {
      var settings =
          new WorkerSettings(
              opening,
              Objects.requireNonNull(handler),
              executor,
              client.telemetry,
              stuckAfterMs,
              client.transport,
              new Log());
      return new Worker(client, settings, listener);
    }

    Builder stuckAfterMs(long timeMs) {
      stuckAfterMs = timeMs;
      return this;
    }

    private static int checked(String setting, int count) {
      Checks.requireArgument(
          count >= 1 && count <= 1_024, "%s is %d, not 1 to 1,024", setting, count);
      return count;
    }
  }
}
