package seriatim.client.internal;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Objects;
import seriatim.client.ErrorCode;
import seriatim.client.SeriatimException;
import seriatim.client.serde.Deserializer;
import seriatim.client.serde.Serializer;

/** Runs serializers and deserializers, and translates their failures to INVALID_MESSAGE. */
public final class Values {
  private Values() {}

  /** Returns a copy of the serializer's bytes. */
  public static <T> ByteString encode(Serializer<? super T> serializer, T value) {
    try {
      return ByteString.copyFrom(serializer.serialize(Objects.requireNonNull(value, "value")));
    } catch (IOException | RuntimeException error) {
      throw new SeriatimException(
          ErrorCode.INVALID_MESSAGE, "the value can't be serialized: " + error, error);
    }
  }

  /** Never returns null. */
  public static <T> T decode(Deserializer<T> deserializer, byte[] bytes) {
    try {
      return Objects.requireNonNull(deserializer.deserialize(bytes), "the value is null");
    } catch (IOException | RuntimeException error) {
      throw new SeriatimException(
          ErrorCode.INVALID_MESSAGE, "the value can't be deserialized: " + error, error);
    }
  }
}
