package seriatim.client.serde;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * A serializer together with its deserializer. {@link JsonSerde} has those for JSON.
 *
 * @param <T> the type of the values
 */
public interface Serde<T> extends Serializer<T>, Deserializer<T> {
  /** Joins two functions, such as {@code Order::toByteArray} and {@code Order::parseFrom}. */
  static <T> Serde<T> of(Serializer<T> serializer, Deserializer<T> deserializer) {
    Objects.requireNonNull(serializer, "serializer");
    Objects.requireNonNull(deserializer, "deserializer");
    return new Serde<>() {
      @Override
      public byte[] serialize(T value) throws IOException {
        return serializer.serialize(value);
      }

      @Override
      public T deserialize(byte[] bytes) throws IOException {
        return deserializer.deserialize(bytes);
      }
    };
  }

  /** Returns the serde for text. It refuses what is not valid UTF-8. */
  static Serde<String> string() {
    return of(
        Serde::encode,
        bytes -> StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
  }

  /** Returns the serde that leaves bytes as they are. */
  static Serde<byte[]> bytes() {
    return of(bytes -> bytes, bytes -> bytes);
  }

  private static byte[] encode(String text) throws IOException {
    ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
    var bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return bytes;
  }
}
