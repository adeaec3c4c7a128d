package seriatim.client;

import java.time.Instant;
import java.util.Optional;
import seriatim.client.serde.Deserializer;
import seriatim.proto.v1.Header;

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

  /** Returns the position after which a later reader can continue. */
  public GroupPosition position() {
    return new GroupPosition(routeEpoch, sequence);
  }

  /** Returns the timer that has sent this message, if one has. */
  public Optional<FiredTimer> firedTimer() {
    String name = null;
    String due = "";
    // The broker appends its two headers, so the last ones count.
    for (Header header : message.headers()) {
      if (header.getName().equals("seriatim-timer")) {
        name = header.getValue().toStringUtf8();
      } else if (header.getName().equals("seriatim-timer-due")) {
        due = header.getValue().toStringUtf8();
      }
    }
    if (name == null || !due.matches("\\d{1,16}")) {
      return Optional.empty();
    }
    return Optional.of(new FiredTimer(name, Instant.ofEpochMilli(Long.parseLong(due))));
  }
}
