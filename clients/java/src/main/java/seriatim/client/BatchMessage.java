package seriatim.client;

/**
 * A message of a {@link Batch}.
 *
 * @param <T> the type of the value
 * @param topic the name of the topic
 * @param value the deserialized value; without a {@link Topic}, the {@link Message}
 * @param stored the message with its partition, offset and time stamp
 * @param attempt 1 for the first delivery, and higher after failures
 * @param leaseToken the token of its group's lease
 */
public record BatchMessage<T>(
    String topic, T value, StoredMessage stored, int attempt, LeaseToken leaseToken) {
  /** Returns the message group. It is empty for a message without a group. */
  public String group() {
    return stored.group();
  }

  /** Returns the place in the group, from 1. */
  public long sequence() {
    return stored.sequence();
  }

  /** Returns the {@linkplain StoredMessage#messageId id}. Use it to recognize a repeat. */
  public String messageId() {
    return stored.messageId(topic);
  }
}
