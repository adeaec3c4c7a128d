package seriatim.client;

import java.time.Instant;
import java.util.Optional;
import seriatim.client.serde.Deserializer;

/**
 * A message with what the broker knows of it.
 *
 * @param group the message group; empty for a message without a group
 * @param partition the partition, from 0
 * @param offset the place in the partition, from 0
 * @param sequence the place in the group, from 1
 * @param routeEpoch rises when the group moves, or ends and begins again
 * @param timestamp when the broker stored the message; count a handler's deadlines from it
 * @param message the key, value and headers, as the producer sent them
 */
public record StoredMessage(
    String group,
    int partition,
    long offset,
    long sequence,
    long routeEpoch,
    Instant timestamp,
    Message message) {
  private static final int DUE_DIGITS_MAX = 16;

  /** Reads the value as UTF-8. */
  public String text() {
    return message.text();
  }

  /** Returns a copy of the value. */
  public byte[] bytes() {
    return message.bytes();
  }

  /** Does what {@link Message#header} does. */
  public Optional<String> header(String name) {
    return message.header(name);
  }

  /** Does what {@link Message#decode} does. */
  public <T> T decode(Deserializer<T> deserializer) {
    return message.decode(deserializer);
  }

  /**
   * Returns 32 hexadecimal digits that identify the message, also among topics. They are the same
   * at each delivery, after a rewind and after a restore. Use them to recognize a repeat.
   *
   * @param topic the name of the message's topic; {@link Task#messageId()} fills it in
   */
  public String messageId(String topic) {
    return MessageId.of(Checks.name("topic", topic), this);
  }

  /** Returns the position after which a later reader can continue. */
  public GroupPosition position() {
    return new GroupPosition(routeEpoch, sequence);
  }

  /** Returns the timer that has sent this message, if one has. */
  public Optional<FiredTimer> firedTimer() {
    return TimerHeaders.of(message, DUE_DIGITS_MAX)
        .map(
            timer ->
                new FiredTimer(timer.name().toStringUtf8(), Instant.ofEpochMilli(timer.dueMs())));
  }
}
