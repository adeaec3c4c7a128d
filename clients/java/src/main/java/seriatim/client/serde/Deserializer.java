package seriatim.client.serde;

import java.io.IOException;

/**
 * Turns bytes into a value. It must be thread-safe.
 *
 * @param <T> the type of the values
 */
@FunctionalInterface
public interface Deserializer<T> {
  /**
   * Returns the value, which is not null. An exception means that the bytes are invalid, so a
   * worker rejects the message or parks the group. If the bytes are not to blame, throw {@link
   * IllegalStateException} or {@link seriatim.client.PostponeException}. The errors of sockets are
   * ordinary failures too.
   */
  T deserialize(byte[] bytes) throws IOException;
}
