package seriatim.client;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import seriatim.client.serde.Deserializer;

/**
 * The settings of a worker whose handler gets the values of a topic.
 *
 * @param <T> the type of the topic's values
 */
public final class TypedWorkerBuilder<T> {
  private final Worker.Builder settings;
  private final Deserializer<T> deserializer;

  /**
   * A {@link Worker.Handler} that also gets the value.
   *
   * @param <T> the type of the topic's values
   */
  @FunctionalInterface
  public interface Handler<T> {
    /** Returns when the task is done. A message with invalid bytes is rejected before this call. */
    void handle(Task task, T value) throws Exception;
  }

  TypedWorkerBuilder(Worker.Builder settings, Deserializer<T> deserializer) {
    this.settings = settings;
    this.deserializer = deserializer;
  }

  /** See {@link Worker.Builder#name}. */
  public TypedWorkerBuilder<T> name(String value) {
    settings.name(value);
    return this;
  }

  /** See {@link Worker.Builder#concurrency}. */
  public TypedWorkerBuilder<T> concurrency(int value) {
    settings.concurrency(value);
    return this;
  }

  /** See {@link Worker.Builder#taskTimeout}. */
  public TypedWorkerBuilder<T> taskTimeout(Duration value) {
    settings.taskTimeout(value);
    return this;
  }

  /** See {@link Worker.Builder#executor}. */
  public TypedWorkerBuilder<T> executor(Executor value) {
    settings.executor(value);
    return this;
  }

  /** See {@link Worker.Builder#onStatus}. */
  public TypedWorkerBuilder<T> onStatus(Consumer<WorkerStatus> value) {
    settings.onStatus(value);
    return this;
  }

  /** See {@link Worker.Builder#start}. */
  public Worker start(Handler<? super T> handler) {
    Objects.requireNonNull(handler);
    return settings.start(task -> handler.handle(task, task.value(deserializer)));
  }

  /** Calls {@link #runBatch(int, Batch.Handler)} with a size of 1,000. */
  public Worker runBatch(Batch.Handler<T> handler) {
    return runBatch(Worker.BATCH_SIZE_DEFAULT, handler);
  }

  /**
   * See {@link Worker.Builder#runBatch(int, Batch.Handler)}. A message with invalid bytes is
   * rejected alone, and the handler never gets it.
   */
  public Worker runBatch(int size, Batch.Handler<T> handler) {
    return settings.startBatches(size, message -> Task.decode(message, deserializer), handler);
  }
}
