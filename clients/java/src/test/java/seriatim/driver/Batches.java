package seriatim.driver;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import seriatim.client.Batch;
import seriatim.client.BatchMessage;
import seriatim.client.Message;

/** The handler of a {@code work} command with {@code batch}. */
final class Batches implements Batch.Handler<Message> {
  private final Queue<Batch<Message>> calls = new ConcurrentLinkedQueue<>();

  @Override
  public void handle(Batch<Message> batch) {
    calls.add(batch);
    if (batch.stream().anyMatch(one -> one.value().text().equals("bad"))) {
      throw new IllegalStateException("a bad message");
    }
  }

  List<?> describe() {
    return calls.stream().map(batch -> batch.stream().map(Batches::describe).toList()).toList();
  }

  private static Map<String, ?> describe(BatchMessage<Message> one) {
    return Map.of(
        "group", one.group(),
        "value", one.value().text(),
        "sequence", one.sequence(),
        "attempt", one.attempt(),
        "messageId", one.messageId());
  }
}
