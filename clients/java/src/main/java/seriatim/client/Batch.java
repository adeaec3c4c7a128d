package seriatim.client;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.Function;

/**
 * An unmodifiable list of messages of any groups. Those of each group are in order.
 *
 * @param <T> the type of the values
 */
public final class Batch<T> extends AbstractList<BatchMessage<T>> implements RandomAccess {
  private final Task task;
  private final List<BatchMessage<T>> messages;

  /**
   * Handles the batches of {@link Worker.Builder#runBatch}.
   *
   * @param <T> the type of the values
   */
  @FunctionalInterface
  public interface Handler<T> {
    /**
     * Returns when all messages are done. After an exception, it gets each half of the batch. Only
     * a message that fails alone counts a failure, or is rejected. So a handler must be atomic or
     * idempotent.
     */
    void handle(Batch<T> batch) throws Exception;
  }

  Batch(Task task, Function<Message, T> decode) {
    this.task = task;
    this.messages = new ArrayList<>(task.size);
    for (seriatim.proto.v1.Task part : task.parts()) {
      LeaseToken token = Task.tokenOf(part);
      for (int at = 0; at < part.getMessagesCount(); at++) {
        StoredMessage stored = Task.storedOf(part, at);
        T value = decode.apply(stored.message());
        messages.add(new BatchMessage<>(task.topic(), value, stored, part.getAttempt(), token));
      }
    }
  }

  @Override
  public BatchMessage<T> get(int index) {
    return messages.get(index);
  }

  @Override
  public int size() {
    return messages.size();
  }

  /**
   * Tells whether the batch is lost, or its time is over. The worker then also interrupts the
   * handler's thread, and the handler's end settles nothing.
   */
  public boolean isCancelled() {
    return task.isCancelled();
  }
}
