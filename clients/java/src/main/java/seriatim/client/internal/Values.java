package seriatim.client.internal;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Objects;
import seriatim.client.ErrorCode;
import seriatim.client.PostponeException;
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

  /** Never returns null. It throws INVALID_MESSAGE only if the bytes are to blame. */
  public static <T> T decode(Deserializer<T> deserializer, byte[] bytes) {
    // A missing deserializer must not look like a bad message.
    Objects.requireNonNull(deserializer, "deserializer");
    try {
      return Objects.requireNonNull(deserializer.deserialize(bytes), "the value is null");
    } catch (PostponeException | IllegalStateException error) {
      throw error;
    } catch (IOException | RuntimeException error) {
      if (isPassing(error) || isPassing(error.getCause())) {
        throw new IllegalStateException("the deserializer has failed: " + error, error);
      }
      throw new SeriatimException(
          ErrorCode.INVALID_MESSAGE, "the value can't be deserialized: " + error, error);
    }
  }

  /** Tells whether the error comes from the network, and not from the bytes. */
  public static boolean isPassing(Throwable error) {
    return error instanceof SocketException
        || error instanceof UnknownHostException
        || error instanceof InterruptedIOException
        || error instanceof SeriatimException failure && failure.isRetryable();
  }
}
