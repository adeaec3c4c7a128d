package seriatim.client.serde;

import java.io.IOException;

/**
 * Turns bytes into a value. It must be thread-safe.
 *
 * @param <T> the type of the values
 */
@FunctionalInterface
public interface Deserializer<T> {
  /** Returns the value, which is not null. Any exception means that the bytes are invalid. */
  T deserialize(byte[] bytes) throws IOException;
}
