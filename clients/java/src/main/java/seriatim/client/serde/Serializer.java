package seriatim.client.serde;

import java.io.IOException;

/**
 * Turns a value into bytes. It must be thread-safe.
 *
 * @param <T> the type of the values
 */
@FunctionalInterface
public interface Serializer<T> {
  /** Returns the bytes of a value. Equal values must give equal bytes if a send has an id. */
  byte[] serialize(T value) throws IOException;
}
