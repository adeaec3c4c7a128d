package seriatim.client;

import java.util.Objects;
import seriatim.client.serde.Serde;

/**
 * The name of a topic, with the type of its values. Keep it in a constant, so that the compiler
 * checks what you send, emit, handle and read.
 *
 * @param <T> the type of the values
 * @param name the topic's name
 * @param serde converts the values
 */
public record Topic<T>(String name, Serde<T> serde) {
  /** Refuses null, and an empty name. */
  public Topic {
    Checks.name("topic", name);
    Objects.requireNonNull(serde, "serde");
  }

  /** Creates a message with this value. */
  public Message message(T value) {
    return Message.of(serde, value);
  }
}
